/* Kills the processes below this one, so that none of them sees another end first. */
#ifndef SCHED_ARCHIVE_DESCENDANTS_H
#define SCHED_ARCHIVE_DESCENDANTS_H

#include <sys/types.h>

/* This process must be a subreaper. `child` is killed even if /proc lists no children. */
void descendants_kill(pid_t child);

#endif
