/* Waits for the keeper, and kills what it leaves behind. */
#include "sched/worker/supervisor/reaper.h"

#include <signal.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "core/os/linux_compat.h"
#include "core/os/process.h"
#include "core/proto/rpc.h"
#include "sched/worker/os/reaper_protocol.h"
#include "sched/worker/supervisor/descendants.h"

int reaper_main(const char *keeper_pid)
{
	prctl(PR_SET_NAME, REAPER_NAME);
	/* A keeper exits by itself only once its jobs have ended. */
	if (process_wait((pid_t)strtol(keeper_pid, NULL, 10)) == 0)
		return EXIT_OK;
	descendants_signal(SIGKILL);
	/* Closes the listener. A process that hangs in the kernel must not delay the next keeper. */
	(void)syscall(SYS_close_range, STDERR_FILENO + 1u, ~0u, 0u);
	descendants_kill();
	return EXIT_OK;
}
