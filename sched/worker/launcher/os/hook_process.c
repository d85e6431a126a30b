/* Starts, watches and kills the processes of a hook. */
#include "sched/worker/launcher/os/hook_process.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include "core/base/minmax.h"
#include "core/base/text.h"
#include "core/os/clock.h"
#include "core/os/fd.h"
#include "core/os/process.h"
#include "sched/worker/launcher/host/root_command.h"
#include "sched/worker/os/process_tree.h"

#define VARIABLES_MAX 32u
#define LOCK_FD       10 /* beyond what a shell can redirect */
#define KILL_TRIES    100u
#define KILL_RETRY_MS 10

struct output {
	int fd; /* -1 at its end */
	char start[4096];
	size_t len;
};

enum outcome { RUNNING, EXITED, TIMED_OUT, INTERRUPTED };

[[noreturn]] static void execute(const struct hook_process *process, int output_fd)
{
	const char *environment[VARIABLES_MAX + 1] = {("PATH=" ROOT_PATH), ("HOME=" ROOT_HOME),
						      "LANG=C.UTF-8"};
	char *rest = process->variables;
	uint32_t count = 3;

	while (count < VARIABLES_MAX && rest != NULL && rest[0] != '\0')
		environment[count++] = strsep(&rest, "\n");
	if (chdir("/") != 0 || dup2(process->null_fd, STDIN_FILENO) < 0 ||
	    dup2(output_fd, STDOUT_FILENO) < 0 || dup2(output_fd, STDERR_FILENO) < 0)
		_exit(127);
	(void)fcntl(process->lock_fd, F_DUPFD, LOCK_FD);
	execle("/bin/sh", "sh", "-c", process->command, (char *)NULL, environment);
	_exit(127);
}

/* Keeps the start, and discards the rest. */
static void read_output(struct output *output)
{
	char chunk[sizeof(output->start)];
	const ssize_t len = output->fd < 0 ? -1 : read(output->fd, chunk, sizeof(chunk));

	if (len == 0)
		output->fd = -1;
	for (ssize_t i = 0; i < len && output->len < sizeof(output->start) - 1; i++)
		output->start[output->len++] = chunk[i] == '\0' ? '?' : chunk[i];
}

static bool has_exited(pid_t pid)
{
	siginfo_t info = {0};

	return waitid(P_PID, (id_t)pid, &info, WEXITED | WNOHANG | WNOWAIT) == 0 &&
	       info.si_pid == pid;
}

static enum outcome wait_for_event(const struct hook_process *process, pid_t pid,
				   struct output *output, uint64_t deadline_us)
{
	struct pollfd fds[] = {{.fd = process->connection, .events = POLLIN},
			       {.fd = process->signal_fd, .events = POLLIN},
			       {.fd = output->fd, .events = POLLIN}};
	struct signalfd_siginfo info = {0};
	const uint64_t now_us = clock_now_us();

	if (now_us >= deadline_us)
		return TIMED_OUT;
	(void)poll(fds, 3, (int)((deadline_us - now_us) / 1000) + 1);
	(void)!read(process->signal_fd, &info, sizeof(info));
	read_output(output);
	if (has_exited(pid))
		return EXITED;
	return fds[0].revents != 0 || info.ssi_signo == SIGTERM ? INTERRUPTED : RUNNING;
}

/* Each round adopts the children of those that it has killed. */
static void kill_descendants(void)
{
	for (uint32_t i = 0; i < KILL_TRIES; i++) {
		pid_t pid;

		process_kill_children();
		poll(NULL, 0, KILL_RETRY_MS);
		while ((pid = waitpid(-1, NULL, WNOHANG | __WALL)) > 0)
			;
		if (pid < 0)
			return;
	}
}

static void describe_exit(const struct output *output, int status, char failure[HOOK_FAILURE_SIZE])
{
	const char *line = output->start + strspn(output->start, " \t\r\n");

	if (line[0] != '\0')
		snprintf(failure, HOOK_FAILURE_SIZE, "%.*s",
			 (int)min_u64(strcspn(line, "\n"), HOOK_FAILURE_SIZE - 1), line);
	else
		snprintf(failure, HOOK_FAILURE_SIZE, "ended with code %d",
			 process_exit_code(status));
	text_sanitize(failure, false);
}

static bool supervise(const struct hook_process *process, pid_t pid, int output_fd,
		      char failure[HOOK_FAILURE_SIZE])
{
	const uint64_t deadline_us = clock_now_us() + process->timeout_s * SECOND_US;
	struct output output = {.fd = output_fd};
	enum outcome outcome = RUNNING;
	int status = 0;

	while (outcome == RUNNING)
		outcome = wait_for_event(process, pid, &output, deadline_us);
	kill(-pid, SIGKILL); /* before it is reaped, while the group's id cannot be reused */
	if (outcome == EXITED) {
		(void)waitpid(pid, &status, 0);
		(void)flock(process->lock_fd,
			    LOCK_UN); /* a daemon that it has started would keep it */
		read_output(&output);
		describe_exit(&output, status, failure);
		return status == 0;
	}
	kill_descendants();
	if (outcome == TIMED_OUT)
		snprintf(failure, HOOK_FAILURE_SIZE, "did not end within %u ms",
			 process->timeout_s * 1000);
	else
		snprintf(failure, HOOK_FAILURE_SIZE, "killed, because the launcher was stopped");
	return false;
}

static bool fail_to_start(char failure[HOOK_FAILURE_SIZE])
{
	snprintf(failure, HOOK_FAILURE_SIZE, "cannot start the command: %s", strerror(errno));
	return false;
}

bool hook_process_run(const struct hook_process *process, char failure[HOOK_FAILURE_SIZE])
{
	int ends[2];

	if (pipe2(ends, O_CLOEXEC) != 0)
		return fail_to_start(failure);
	AUTO_FD output_fd = ends[0];
	const pid_t pid = process_fork((struct fork_options){
		.death_signal = SIGKILL, .group = PROCESS_OWN_SESSION, .unblocks_signals = true});

	if (pid == 0)
		execute(process, ends[1]);
	fd_close(ends[1]);
	if (pid < 0)
		return fail_to_start(failure);
	(void)fcntl(output_fd, F_SETFL, O_NONBLOCK);
	return supervise(process, pid, output_fd, failure);
}
