/* Spawns the witan-fetch next to this executable. */
#include "cli/client/https_process.h"

#include <errno.h>
#include <stdio.h>
#include <unistd.h>

#include "core/os/process.h"
#include "net/rpc/remote_protocol.h"

#define PROGRAM_NAME "witan-fetch"

int https_process_start(pid_t *pid, char error[RPC_ERROR_MAX])
{
	char path[PATH_MAX];
	char mode[] = HTTPS_CLIENT_ARGUMENT;
	/* Its own process group keeps Ctrl-C away: the HTTPS client still has to carry the cancellation. */
	const struct process_options options = {.argv = (char *[]){path, mode, NULL},
						.fds = {{STDERR_FILENO, STDOUT_FILENO}},
						.fd_count = 1,
						.own_process_group = true};
	ssize_t len = readlink("/proc/self/exe", path, sizeof(path) - sizeof(PROGRAM_NAME));
	char *slash = len > 0 ? memrchr(path, '/', (size_t)len) : NULL;

	if (!slash) {
		snprintf(error, RPC_ERROR_MAX, "cannot start " PROGRAM_NAME ": %s",
			 strerror(errno));
		return -1;
	}
	memcpy(slash + 1, PROGRAM_NAME, sizeof(PROGRAM_NAME));
	const int fd = process_spawn_connected(options, pid);

	if (fd >= 0)
		return fd;
	*pid = 0;
	snprintf(error, RPC_ERROR_MAX,
		 "cannot start %.800s: %s; remote commands need it next to witan", path,
		 strerror(-fd));
	return -1;
}

void https_process_stop(pid_t *pid)
{
	if (*pid > 0)
		process_kill(*pid);
	*pid = 0;
}
