/* Child processes, by posix_spawn() and fork(). */
#include "core/os/process.h"

#include <errno.h>
#include <libgen.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "core/base/minmax.h"
#include "core/base/must.h"
#include "core/os/clock.h"
#include "core/os/linux_compat.h"

#define EXIT_POLL_MAX_MS 50u

void helper_find(const char *name, char path[PATH_MAX])
{
	char self[PATH_MAX - NAME_MAX] = "/";

	(void)!readlink("/proc/self/exe", self, sizeof(self) - 1);
	snprintf(path, PATH_MAX, "%s/%s", dirname(self), name);
}

const char *process_getenv(const char *name)
{
	return getenv(name);
}

int process_spawn(const struct process_options *options, pid_t *pid)
{
	posix_spawn_file_actions_t actions;
	posix_spawnattr_t attributes;
	sigset_t blocked;

	posix_spawn_file_actions_init(&actions);
	for (uint32_t i = 0; i < options->fd_count; i++)
		posix_spawn_file_actions_adddup2(&actions, options->fds[i].from,
						 options->fds[i].to);
	sigemptyset(&blocked);
	sigaddset(&blocked, SIGINT);
	posix_spawnattr_init(&attributes);
	posix_spawnattr_setsigmask(&attributes, &blocked);
	posix_spawnattr_setflags(&attributes,
				 (short)((options->own_process_group ? POSIX_SPAWN_SETPGROUP : 0) |
					 (options->block_sigint ? POSIX_SPAWN_SETSIGMASK : 0)));
	const int errnum = (options->search_path ? posix_spawnp : posix_spawn)(
		pid, options->program ? options->program : options->argv[0], &actions, &attributes,
		options->argv, options->environment ? options->environment : environ);

	posix_spawnattr_destroy(&attributes);
	posix_spawn_file_actions_destroy(&actions);
	return errnum;
}

int process_spawn_connected(struct process_options options, pid_t *pid)
{
	int fds[2];

	must(options.fd_count < PROCESS_FDS_MAX);
	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, fds) != 0)
		return -errno;
	/* This one goes first: if a standard descriptor was closed, the socket has its number. */
	memmove(options.fds + 1, options.fds, options.fd_count++ * sizeof(*options.fds));
	options.fds[0] = (struct process_fd){fds[1], STDIN_FILENO};
	const int errnum = process_spawn(&options, pid);

	close(fds[1]);
	if (errnum == 0)
		return fds[0];
	close(fds[0]);
	return -errnum;
}

static void unblock_signals(void)
{
	sigset_t none;

	sigemptyset(&none);
	sigprocmask(SIG_SETMASK, &none, NULL);
}

pid_t process_fork(struct fork_options options)
{
	const pid_t parent = getpid();
	const pid_t pid = fork();

	/* Both set the group, because either may be the first to rely on it. */
	if (pid >= 0 && options.group == PROCESS_OWN_GROUP)
		(void)setpgid(pid, pid);
	if (pid != 0)
		return pid;
	if (options.group == PROCESS_OWN_SESSION)
		(void)setsid(); /* it fails only in the leader of a group */
	if (options.death_signal != 0 &&
	    (prctl(PR_SET_PDEATHSIG, options.death_signal) != 0 || getppid() != parent))
		_exit(127);
	if (options.unblocks_signals)
		unblock_signals();
	return 0;
}

static bool has_exited(pid_t pid)
{
	siginfo_t info = {0};

	return waitid(P_PID, (id_t)pid, &info, WEXITED | WNOHANG | WNOWAIT) != 0 ||
	       info.si_pid != 0;
}

bool process_exits_within(pid_t pid, uint32_t timeout_ms)
{
	const uint64_t start_us = clock_now_us();

	must(pid > 0);
	while (!has_exited(pid)) {
		const uint64_t waited_ms = (clock_now_us() - start_us) / 1000;

		if (waited_ms >= timeout_ms)
			return false;
		(void)poll(NULL, 0, (int)min_u64(1 + waited_ms / 8, EXIT_POLL_MAX_MS));
	}
	return true;
}

int process_wait(pid_t pid)
{
	int status = 0;

	must(pid > 0);
	while (waitpid(pid, &status, 0) < 0 && errno == EINTR)
		continue;
	return status;
}

int process_kill(pid_t pid)
{
	must(pid > 0);
	kill(pid, SIGKILL);
	return process_wait(pid);
}

int process_terminate_group(pid_t pid, uint32_t grace_ms)
{
	must(pid > 0);
	kill(-pid, SIGTERM);
	(void)process_exits_within(pid, grace_ms);
	kill(-pid, SIGKILL);
	return process_kill(pid); /* it may have left the group */
}

int process_exit_code(int status)
{
	return WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status);
}

void process_become_helper(const char *name)
{
	(void)syscall(SYS_close_range, STDERR_FILENO + 1u, ~0u, 0u);
	unblock_signals();
	prctl(PR_SET_NAME, name);
}
