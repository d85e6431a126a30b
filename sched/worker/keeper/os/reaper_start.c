/* Puts a reaper above the keeper. */
#include "sched/worker/keeper/os/reaper_start.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "core/os/process.h"
#include "sched/shared/proto/exec/job_image.h"
#include "sched/worker/os/reaper_protocol.h"

[[noreturn]] static void become_reaper(pid_t keeper)
{
	char program[PATH_MAX], pid[16];
	sigset_t all;

	sigfillset(&all);
	sigprocmask(SIG_SETMASK, &all, NULL);
	helper_find(IMAGE_HELPER, program);
	snprintf(pid, sizeof(pid), "%d", (int)keeper);
	execve(program, (char *[]){(char *)REAPER_NAME, (char *)REAPER_MODE, pid, NULL},
	       (char *[]){NULL});
	fprintf(stderr, "witan keeper: cannot execute %s: %s\n", program, strerror(errno));
	_exit(EXIT_FAILURE);
}

bool reaper_start(void)
{
	signal(SIGCHLD, SIG_DFL); /* if it is ignored, the keeper's status is discarded */
	prctl(PR_SET_CHILD_SUBREAPER, 1);
	const pid_t keeper = process_fork((struct fork_options){.group = PROCESS_OWN_SESSION});

	if (keeper > 0)
		become_reaper(keeper);
	return keeper == 0;
}
