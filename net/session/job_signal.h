/* Sends a signal within a job, for `witan job signal`. */
#ifndef NET_SESSION_JOB_SIGNAL_H
#define NET_SESSION_JOB_SIGNAL_H

#include <sys/types.h>

/* `argv` is the signal's name and, for every process instead of the job's command, a further word.
 * Returns an exit code, and prints a failure. */
int job_signal_send(pid_t leader, char **argv);

#endif
