/* Starts and replaces the agent in the background. */
#include "cli/setup/background_agent.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cli/base/agent_dir.h"
#include "cli/base/agent_socket.h"
#include "cli/base/clock.h"
#include "cli/base/fail.h"
#include "cli/setup/install.h"
#include "core/os/fd.h"
#include "core/os/process.h"
#include "core/proto/rpc.h"

#define POLL_US       10000
#define START_WAIT_MS 3000
/* Longer than the timeouts of all steps of a stop together. */
#define STOP_WAIT_MS 30000

/* The data directory itself is locked for writing its keys. */
static int open_lock(const char *data_dir)
{
	char path[PATH_MAX + sizeof("/node")];

	snprintf(path, sizeof(path), "%s/node", data_dir);
	return open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
}

bool background_agent_runs(const char *data_dir)
{
	AUTO_FD fd = open_lock(data_dir);

	return fd >= 0 && flock(fd, LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK;
}

/* A pipeline such as `witan agent 2>&1 | tee` ends only when nobody holds its pipe. */
static void detach(const char *log_path)
{
	const int null_fd = open("/dev/null", O_RDWR | O_CLOEXEC);
	const int log_fd =
		open(log_path, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0600);

	(void)setsid();
	(void)dup2(null_fd, STDIN_FILENO);
	(void)dup2(log_fd >= 0 ? log_fd : null_fd, STDOUT_FILENO);
	(void)dup2(STDOUT_FILENO, STDERR_FILENO);
	fd_close(null_fd);
	fd_close(log_fd);
}

/* Returns false if it has failed. One that loads a large store may take longer than this waits. */
static bool await_start(pid_t child, const struct config *c)
{
	const int64_t deadline_ms = monotonic_ms() + START_WAIT_MS;
	char error[CONFIG_ERROR_MAX];
	int status;

	while (install_poll_status(c, NULL, NULL, 0, error) != EXIT_OK &&
	       monotonic_ms() < deadline_ms) {
		if (waitpid(child, &status, WNOHANG) == child)
			return WIFEXITED(status) && WEXITSTATUS(status) == EXIT_OK;
		usleep(POLL_US);
	}
	return true;
}

static void report_failure(struct unfinished_jobs jobs, const char *cause)
{
	print_warning("cannot go on in the background: %s. Start `witan agent` again, or its %u "
		      "job(s) count as lost",
		      cause, unfinished_jobs_count(jobs));
}

static void report_jobs(struct unfinished_jobs jobs, const char *flags)
{
	if (jobs.moving > 0)
		fprintf(stderr,
			"%u %s with --always %s here, and %s again where there is a worker.\n",
			jobs.moving, jobs.moving == 1 ? "job" : "jobs",
			jobs.moving == 1 ? "ends" : "end", jobs.moving == 1 ? "starts" : "start");
	if (jobs.staying > 0)
		fprintf(stderr,
			"%u %s on in the background, and then the agent stops. To end %s now: "
			"witan node stop --deadline=0s%s\n",
			jobs.staying, jobs.staying == 1 ? "job goes" : "jobs go",
			jobs.staying == 1 ? "it" : "them", flags);
}

bool background_agent_fork(const struct config *c, const char *root, struct unfinished_jobs jobs,
			   const char *flags)
{
	char log_path[PATH_MAX + sizeof("/" BACKGROUND_LOG_FILE)], cause[sizeof(log_path) + 8];

	snprintf(log_path, sizeof(log_path), "%s/" BACKGROUND_LOG_FILE, root);
	snprintf(cause, sizeof(cause), "see %s", log_path);
	fflush(NULL);
	const int lock_fd = open_lock(root); /* it stays open in the child */
	const pid_t child = lock_fd >= 0 && flock(lock_fd, LOCK_EX) == 0
				    ? process_fork((struct fork_options){0})
				    : -1;

	if (child == 0) {
		detach(log_path);
		return true;
	}
	fd_close(lock_fd);
	if (child < 0)
		report_failure(jobs, strerror(errno));
	else if (!await_start(child, c))
		report_failure(jobs, cause);
	else
		report_jobs(jobs, flags);
	return false;
}

int background_agent_replace(const char *data_dir, const char *socket)
{
	const int64_t deadline_ms = monotonic_ms() + STOP_WAIT_MS;
	bool is_signalled = false;

	while (background_agent_runs(data_dir)) {
		const pid_t pid = is_signalled ? 0 : agent_socket_owner(socket);

		if (pid > 0) {
			fputs("Taking over from the agent in the background.\n", stderr);
			is_signalled = kill(pid, SIGTERM) == 0;
		}
		if (monotonic_ms() >= deadline_ms)
			return fail(
				EXIT_ERROR,
				"the agent that finishes the jobs of %s in the background does not "
				"stop; see " BACKGROUND_LOG_FILE " there",
				data_dir);
		usleep(POLL_US);
	}
	return EXIT_OK;
}
