/* Ties a job's end to the command of a session. */
#include "cli/slurm/runtime/attached.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cli/base/retry.h"
#include "cli/slurm/commands.h"
#include "cli/slurm/runtime/process.h"
#include "core/os/process.h"
#include "net/session/slurm_context.h"

#define FIFO_SUFFIX   ".end"
#define CLIENT_WAIT_S 120

struct ending {
	int code;
	pid_t helper;
};

static void block_signals_except(int number)
{
	sigset_t blocked;

	sigfillset(&blocked);
	sigdelset(&blocked, number);
	sigprocmask(SIG_BLOCK, &blocked, NULL);
}

int slurm_await_run(void)
{
	const char *path = slurm_printf("%s" FIFO_SUFFIX, getenv(SLURM_ALLOCATION_VARIABLE));
	struct ending ending;

	alarm(CLIENT_WAIT_S); /* it may have died while the job waited */
	const int fd = mkfifo(path, 0600) == 0 ? open(path, O_RDONLY | O_CLOEXEC) : -1;

	if (fd < 0)
		return slurm_fail("cannot create %s: %s", path, strerror(errno));
	block_signals_except(SIGTERM); /* the alarm, and those for the job's script */
	const ssize_t len = read(fd, &ending, sizeof(ending));

	close(fd);
	if (len != sizeof(ending))
		return 128 + SIGHUP;
	while (kill(ending.helper, 0) == 0) /* it still has output for the client */
		retry_pause(RETRY_LOCAL);
	return ending.code;
}

/* A shell ignores SIGTERM, so its user must be told. */
static bool wait_for_command(pid_t pid, int *status)
{
	sigset_t awaited;
	pid_t ended;

	sigemptyset(&awaited);
	sigaddset(&awaited, SIGCHLD);
	sigaddset(&awaited, SIGTERM);
	while ((ended = waitpid(pid, status, WNOHANG)) == 0)
		if (sigwaitinfo(&awaited, NULL) == SIGTERM && isatty(STDERR_FILENO))
			fputs("\r\nThe job was cancelled or is out of time. Save your work "
			      "now.\r\n",
			      stderr);
	return ended == pid;
}

int slurm_enter_run(const struct words *command)
{
	struct ending ending = {.helper = getppid()};
	struct slurm_payload payload;
	int fd, status;

	if (!slurm_payload_read(&payload))
		return slurm_fail("cannot decode the job");
	umask(payload.umask);
	while ((fd = open(SLURM_ALLOCATION_FILE FIFO_SUFFIX, O_WRONLY | O_CLOEXEC)) < 0) {
		if (errno != ENOENT)
			return slurm_fail("cannot reach the job's supervisor: %s", strerror(errno));
		retry_pause(RETRY_LOCAL);
	}
	slurm_context_enter("");
	block_signals_except(SIGHUP); /* the command gets them too, as one of the process group */
	const pid_t pid = process_fork((struct fork_options){0});

	if (pid == 0)
		slurm_exec(command, &payload.rlimits);
	if (pid < 0 || !wait_for_command(pid, &status))
		ending.code = slurm_fail("cannot start the command: %s", strerror(errno));
	else
		ending.code = process_exit_code(status);
	(void)!write(fd, &ending, sizeof(ending));
	close(fd);
	return ending.code;
}
