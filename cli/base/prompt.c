/* Interactive prompts. */
#include "cli/base/prompt.h"

#include <poll.h>
#include <stdio.h>
#include <unistd.h>

#include "cli/base/fail.h"
#include "core/proto/rpc.h"

int prompt_confirm(const char *warning)
{
	char reply[16] = "";

	if (!isatty(STDIN_FILENO))
		return fail(EXIT_USAGE, "%s Use --yes to confirm.", warning);
	fprintf(stderr, "%s Continue? [y/n] ", warning);
	if (fgets(reply, sizeof(reply), stdin) && (reply[0] == 'y' || reply[0] == 'Y'))
		return EXIT_OK;
	return fail(EXIT_ERROR, "nothing was done");
}

static volatile sig_atomic_t interrupted;

static void on_interrupt(int signal_number)
{
	interrupted = signal_number;
}

volatile sig_atomic_t *prompt_catch_interrupts(void)
{
	struct sigaction action = {.sa_handler = on_interrupt};

	sigaction(SIGINT, &action, NULL);
	sigaction(SIGTERM, &action, NULL);
	return &interrupted;
}

bool prompt_cancel(const char *question)
{
	char reply[16] = "";
	struct pollfd input = {.fd = STDIN_FILENO, .events = POLLIN};

	bool from_keyboard = interrupted == SIGINT;

	interrupted = 0;
	if (!from_keyboard || !isatty(STDIN_FILENO))
		return true;
	fprintf(stderr, "\nwitan: %s [y: cancel, n: keep running] ", question);
	if (poll(&input, 1, -1) <= 0 || !fgets(reply, sizeof(reply), stdin))
		return false;
	return reply[0] == 'y' || reply[0] == 'Y';
}
