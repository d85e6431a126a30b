/* Entry point of the witan binary, which contains the CLI, the agent and the keeper. */
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sodium.h>
#include <stdio.h>
#include <unistd.h>

#include "cli/base/fail.h"
#include "cli/dispatch.h"

/* Turn success into failure if cannot write to stdout. */
static int flush_stdout(int code)
{
	struct pollfd reader = {.fd = STDOUT_FILENO};

	if ((fflush(stdout) == 0 && !ferror(stdout)) || code != EXIT_OK)
		return code;
	if (poll(&reader, 1, 0) > 0) /* a closed pipe, as with `| head`, needs no message */
		return EXIT_ERROR;
	return fail(EXIT_ERROR, "cannot write to stdout");
}

/* Occupy closed standard descriptors, or output would go to whichever file is opened next. They are
 * opened in the wrong direction so that using them still fails. */
static void reserve_standard_fds(void)
{
	for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; fd++)
		if (fcntl(fd, F_GETFD) < 0)
			(void)!open("/dev/null", fd == STDIN_FILENO ? O_WRONLY : O_RDONLY);
}

int main(int argc, char **argv)
{
	reserve_standard_fds();
	signal(SIGPIPE, SIG_IGN);
	if (sodium_init() < 0)
		return fail(EXIT_ERROR, "cannot initialize libsodium");
	return flush_stdout(dispatch_run(argc, argv));
}
