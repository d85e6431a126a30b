#include "cli/base/prompt.h"

#include <poll.h>
#include <stdio.h>
#include <unistd.h>

#include "cli/base/command.h"
#include "core/proto/rpc.h"

int ask_first(const char *what)
{
	char answer[16] = "";

	if (!isatty(STDIN_FILENO))
		return fail(EXIT_USAGE, "%s Say --yes to mean it.", what);
	fprintf(stderr, "%s Go on? [y/n] ", what);
	if (fgets(answer, sizeof(answer), stdin) && (answer[0] == 'y' || answer[0] == 'Y'))
		return EXIT_GOOD;
	return fail(EXIT_OTHER, "nothing was done");
}

static volatile sig_atomic_t interrupted;

static void on_interrupt(int number)
{
	interrupted = number;
}

volatile sig_atomic_t *ask_interrupted(void)
{
	struct sigaction catch = {.sa_handler = on_interrupt};

	sigaction(SIGINT, &catch, NULL);
	sigaction(SIGTERM, &catch, NULL);
	return &interrupted;
}

bool ask_cancel(const char *what)
{
	char answer[16] = "";
	struct pollfd p = {.fd = STDIN_FILENO, .events = POLLIN};

	bool typed = interrupted == SIGINT;

	interrupted = 0;
	if (!typed || !isatty(STDIN_FILENO))
		return true;
	fprintf(stderr, "\nwitan: %s [y: cancel, n: let it run on] ", what);
	if (poll(&p, 1, -1) <= 0 || !fgets(answer, sizeof(answer), stdin))
		return false;
	return answer[0] == 'y' || answer[0] == 'Y';
}
