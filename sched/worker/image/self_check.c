/* Creates a trial container without privileges. */
#include "sched/worker/image/self_check.h"

#include <grp.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "core/proto/rpc.h"
#include "sched/worker/image/container.h"

#define NOBODY          65534
#define CHECK_TIMEOUT_S 5

void self_check_exit(void)
{
	alarm(CHECK_TIMEOUT_S);
	/* A system can allow root what it denies the accounts of jobs. */
	if (geteuid() == 0 && setgroups(0, NULL) == 0 && setgid(NOBODY) == 0 && setuid(NOBODY) == 0)
		prctl(PR_SET_DUMPABLE, 1); /* or its files in /proc would stay root's */
	_exit(container_check() ? EXIT_OK : EXIT_ERROR);
}
