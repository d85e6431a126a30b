/* Interactive prompts. */
#include "cli/base/prompt.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <termios.h>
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

/* Reads byte by byte, so that no copy of a secret stays in a stdio buffer. */
int prompt_line(const char *label, char *out, size_t size)
{
	size_t len = 0;
	char c;

	if (isatty(STDIN_FILENO))
		fprintf(stderr, "%s: ", label);
	while (!interrupted && read(STDIN_FILENO, &c, 1) == 1 && c != '\n') {
		if (c == '\0')
			return fail(EXIT_USAGE, "%s: the input contains a NUL byte", label);
		if (len + 1 == size)
			return fail(EXIT_USAGE, "%s: the input is longer than %zu bytes", label,
				    len);
		out[len++] = c;
		/* Windows tools start a file or a pipe with a byte order mark. */
		if (bytes_equal(bytes_of(out, len), BYTES("\xef\xbb\xbf")))
			len = 0;
	}
	len -= len > 0 && out[len - 1] == '\r';
	out[len] = '\0';
	if (interrupted)
		return EXIT_INTERRUPTED;
	return len > 0 ? EXIT_OK : fail(EXIT_USAGE, "%s: the input is empty", label);
}

int prompt_secret(const char *label, char *out, size_t size)
{
	const struct sigaction action = {.sa_handler = on_interrupt};
	struct sigaction saved_int, saved_term;
	struct termios saved, hidden;

	if (tcgetattr(STDIN_FILENO, &saved) != 0)
		return prompt_line(label, out, size);
	/* Ctrl-C must not leave the terminal without echo. */
	sigaction(SIGINT, &action, &saved_int);
	sigaction(SIGTERM, &action, &saved_term);
	hidden = saved;
	hidden.c_lflag = (saved.c_lflag & ~(tcflag_t)ECHO) | ECHONL;
	tcsetattr(STDIN_FILENO, TCSANOW, &hidden);
	int code = prompt_line(label, out, size);
	/* Keep the rest of a rejected line from the shell. */
	tcsetattr(STDIN_FILENO, code == EXIT_OK ? TCSANOW : TCSAFLUSH, &saved);
	sigaction(SIGINT, &saved_int, NULL);
	sigaction(SIGTERM, &saved_term, NULL);
	return code;
}

static void on_request_to_stop(int signal_number, siginfo_t *info, void *context)
{
	static volatile sig_atomic_t last_signal;

	(void)context;
	if (info->si_code == SI_KERNEL || signal_number != last_signal)
		interrupted = signal_number;
	last_signal = signal_number;
}

volatile sig_atomic_t *prompt_catch_interrupts(void)
{
	struct sigaction action = {.sa_sigaction = on_request_to_stop, .sa_flags = SA_SIGINFO};

	sigaction(SIGINT, &action, NULL);
	sigaction(SIGTERM, &action, NULL);
	return &interrupted;
}

void prompt_release_interrupts(void)
{
	const struct sigaction action = {.sa_handler = SIG_DFL};

	sigaction(SIGINT, &action, NULL);
	sigaction(SIGTERM, &action, NULL);
	if (interrupted)
		raise(interrupted);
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
	while (poll(&input, 1, -1) < 0)
		if (errno != EINTR || interrupted)
			return false;
	if (!fgets(reply, sizeof(reply), stdin))
		return false;
	return reply[0] == 'y' || reply[0] == 'Y';
}
