/* Spawns the witan-files next to this executable. */
#include "cli/job/files/files_child.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cli/base/fail.h"
#include "core/base/must.h"
#include "core/os/fd.h"
#include "core/os/process.h"
#include "sched/shared/api/files.h"

/* Returns an errno value. */
static int spawn(struct files_child *child, const char **argv, int child_fd)
{
	int fds[2];

	unsetenv(FILES_VARIABLE);
	if (child_fd == FILES_CHILD_SOCKET) {
		child->fd = process_spawn_connected(
			(struct process_options){.argv = (char *const *)argv, .block_sigint = true},
			&child->pid);
		return child->fd < 0 ? -child->fd : 0;
	}
	if (pipe2(fds, O_CLOEXEC) != 0)
		return errno;
	(void)fcntl(fds[0], F_SETPIPE_SZ, FILES_PIPE_BYTES);
	/* After Ctrl-C it finds the pipe closed, and removes a half-written file. */
	const struct process_options options = {.argv = (char *const *)argv,
						.fds = {{fds[child_fd], child_fd}},
						.fd_count = 1,
						.block_sigint = true};
	const int result = process_spawn(&options, &child->pid);

	close(fds[child_fd]);
	child->fd = fds[1 - child_fd];
	if (result != 0)
		close(child->fd);
	return result;
}

bool files_child_start(struct files_child *child, const char *verb, const char *directory,
		       struct bytes arguments, int child_fd)
{
	const char **argv = must_calloc(arguments.len + 4, sizeof(*argv));
	char path[PATH_MAX];

	helper_find(FILES_HELPER, path);
	argv[0] = path;
	argv[1] = verb;
	argv[2] = directory;
	for (size_t i = 3; arguments.len > 0; i++)
		argv[i] = (const char *)bytes_split(arguments, '\0', &arguments).data;
	const int errnum = spawn(child, argv, child_fd);

	free(argv);
	if (errnum == 0)
		return true;
	child->pid = 0;
	fail(EXIT_ERROR, "cannot start %s: %s; file transfer needs it next to witan", path,
	     strerror(errnum));
	return false;
}

void files_child_send(const struct files_child *child, struct bytes list)
{
	uint8_t length[sizeof(uint32_t)];

	put_u32(length, (uint32_t)list.len);
	if (fd_send_all(child->fd, bytes_of(length, sizeof(length))))
		(void)!fd_send_all(child->fd, list);
}

static int reap(struct files_child *child)
{
	if (child->pid == 0)
		return 0;
	close(child->fd);
	const int status = process_wait(child->pid);

	child->pid = 0;
	return status;
}

bool files_child_finish(struct files_child *child)
{
	const int status = reap(child);

	if (WIFSIGNALED(status))
		fail(EXIT_ERROR, FILES_HELPER " was ended by signal %d", WTERMSIG(status));
	return status == 0;
}

/* The child has SIGINT blocked, and looks for it when its input ends early. */
void files_child_abandon(struct files_child *child)
{
	if (child->pid != 0)
		kill(child->pid, SIGINT);
	(void)files_child_finish(child);
}

void files_child_kill(struct files_child *child)
{
	if (child->pid != 0)
		kill(child->pid, SIGKILL);
	(void)reap(child);
}
