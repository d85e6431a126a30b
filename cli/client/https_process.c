/* Spawns the witan-fetch next to this executable. */
#include "cli/client/https_process.h"

#include <errno.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "net/rpc/remote_protocol.h"

#define PROGRAM_NAME "witan-fetch"

/* Returns an errno value. */
static int spawn(char *path, int fd, pid_t *pid)
{
	char mode[] = HTTPS_CLIENT_ARGUMENT;
	char *const argv[] = {path, mode, NULL};
	posix_spawn_file_actions_t actions;
	posix_spawnattr_t attributes;

	posix_spawn_file_actions_init(&actions);
	posix_spawn_file_actions_adddup2(&actions, fd, STDIN_FILENO);
	posix_spawn_file_actions_adddup2(&actions, STDERR_FILENO, STDOUT_FILENO);
	/* Its own process group keeps Ctrl-C away: the HTTPS client still has to carry the cancellation. */
	posix_spawnattr_init(&attributes);
	posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETPGROUP);
	int result = posix_spawn(pid, path, &actions, &attributes, argv, environ);
	posix_spawnattr_destroy(&attributes);
	posix_spawn_file_actions_destroy(&actions);
	return result;
}

int https_process_start(pid_t *pid, char error[RPC_ERROR_MAX])
{
	char path[PATH_MAX];
	int fds[2];
	ssize_t len = readlink("/proc/self/exe", path, sizeof(path) - sizeof(PROGRAM_NAME));
	char *slash = len > 0 ? memrchr(path, '/', (size_t)len) : NULL;

	if (!slash || socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, fds) != 0) {
		snprintf(error, RPC_ERROR_MAX, "cannot start " PROGRAM_NAME ": %s",
			 strerror(errno));
		return -1;
	}
	memcpy(slash + 1, PROGRAM_NAME, sizeof(PROGRAM_NAME));
	int result = spawn(path, fds[1], pid);
	close(fds[1]);
	if (result == 0)
		return fds[0];
	close(fds[0]);
	*pid = 0;
	snprintf(error, RPC_ERROR_MAX,
		 "cannot start %.800s: %s; remote commands need it next to witan", path,
		 strerror(result));
	return -1;
}

void https_process_stop(pid_t *pid)
{
	if (*pid <= 0)
		return;
	kill(*pid, SIGKILL);
	while (waitpid(*pid, NULL, 0) < 0 && errno == EINTR)
		continue;
	*pid = 0;
}
