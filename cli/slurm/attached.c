/* Ties a job's end to the command of a session. */
#include "cli/slurm/attached.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cli/slurm/process.h"
#include "net/session/slurm_context.h"

#define FIFO_SUFFIX   ".end"
#define CLIENT_WAIT_S 120
#define POLL_MS       2

struct ending {
	int code;
	pid_t helper;
};

int slurm_hold_run(void)
{
	const char *path = slurm_printf("%s" FIFO_SUFFIX, getenv(SLURM_ALLOCATION_VARIABLE));
	struct ending ending;

	alarm(CLIENT_WAIT_S); /* it may have died while the job waited */
	const int fd = mkfifo(path, 0600) == 0 ? open(path, O_RDONLY | O_CLOEXEC) : -1;

	if (fd < 0)
		return slurm_fail("cannot create %s: %s", path, strerror(errno));
	alarm(0);
	const ssize_t len = read(fd, &ending, sizeof(ending));

	close(fd);
	if (len != sizeof(ending))
		return 128 + SIGHUP;
	while (kill(ending.helper, 0) == 0) /* it still has output for the client */
		poll(NULL, 0, POLL_MS);
	return ending.code;
}

int slurm_enter_run(const struct words *command)
{
	struct ending ending = {.helper = getppid()};
	sigset_t blocked;
	int fd, status;

	while ((fd = open(SLURM_ALLOCATION_FILE FIFO_SUFFIX, O_WRONLY | O_CLOEXEC)) < 0) {
		if (errno != ENOENT)
			return slurm_fail("cannot reach the job's supervisor: %s", strerror(errno));
		poll(NULL, 0, POLL_MS);
	}
	slurm_context_enter("");
	sigfillset(&blocked); /* the command gets them too, as one of the process group */
	sigdelset(&blocked, SIGHUP);
	sigprocmask(SIG_BLOCK, &blocked, NULL);
	const pid_t pid = fork();

	if (pid == 0)
		slurm_exec(command, &(struct slurm_rlimits){0});
	if (pid < 0 || waitpid(pid, &status, 0) < 0)
		ending.code = slurm_fail("cannot start the command: %s", strerror(errno));
	else
		ending.code = WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
	(void)!write(fd, &ending, sizeof(ending));
	close(fd);
	return ending.code;
}
