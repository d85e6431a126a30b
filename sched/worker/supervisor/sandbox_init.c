/* Creates the namespaces of a sandbox, and is its process 1. */
#include "sched/worker/supervisor/sandbox_init.h"

#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "core/os/fd.h"
#include "core/os/process.h"
#include "core/proto/rpc.h"
#include "sched/worker/image/overlay.h"
#include "sched/worker/image/sandbox_root.h"
#include "sched/worker/os/isolated_view.h"
#include "sched/worker/os/sandbox_protocol.h"
#include "sched/worker/report/report.h"

static const char *const namespace_paths[SANDBOX_NAMESPACE_COUNT] = {
	[SANDBOX_USER] = "/proc/self/ns/user",
	[SANDBOX_PID] = "/proc/self/ns/pid",
	[SANDBOX_IPC] = "/proc/self/ns/ipc",
	[SANDBOX_MOUNT] = "/proc/self/ns/mnt",
};

/* As the keeper sees it. Call while /proc is still the machine's. */
static int32_t outer_pid(void)
{
	char text[16] = "";

	(void)!readlink("/proc/self", text, sizeof(text) - 1);
	return (int32_t)strtol(text, NULL, 10);
}

static bool send_namespaces(int32_t pid)
{
	struct iovec part = {&pid, sizeof(pid)};
	int fds[SANDBOX_NAMESPACE_COUNT];

	for (uint32_t i = 0; i < SANDBOX_NAMESPACE_COUNT; i++) {
		fds[i] = open(namespace_paths[i], O_RDONLY | O_CLOEXEC);
		if (fds[i] < 0)
			return report_errno("open ", namespace_paths[i]);
	}
	/* Its root has the whole spool, so no job may reach that through /proc/1. */
	prctl(PR_SET_DUMPABLE, 0);
	return fd_send(STDIN_FILENO, (struct msghdr){.msg_iov = &part, .msg_iovlen = 1}, fds,
		       SANDBOX_NAMESPACE_COUNT, 0) > 0;
}

[[noreturn]] static void run_init(const char *data_dir, char *const *private_paths)
{
	const int32_t pid = outer_pid();
	char byte;

	prctl(PR_SET_NAME, SANDBOX_INIT_NAME);
	signal(SIGCHLD, SIG_IGN); /* the kernel then reaps the orphans */
	if (!sandbox_root_create(data_dir, private_paths) || !send_namespaces(pid))
		_exit(EXIT_ERROR);
	while (read(STDIN_FILENO, &byte, 1) < 0 && errno == EINTR)
		;
	_exit(EXIT_OK);
}

void sandbox_init_main(const char *data_dir, char *const *private_paths)
{
	if (!overlay_unshare(false, geteuid(), getegid()))
		_exit(EXIT_ERROR);
	const pid_t pid = unshare(CLONE_NEWPID | CLONE_NEWIPC) == 0
				  ? process_fork((struct fork_options){0})
				  : -1;

	if (pid == 0)
		run_init(data_dir, private_paths);
	if (pid < 0)
		report_errno("create a PID namespace", "");
	_exit(pid < 0 ? EXIT_ERROR : EXIT_OK);
}
