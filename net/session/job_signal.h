/* Sends a signal within a job, for `witan job signal`. */
#pragma once

#include <sys/types.h>

/* `argv` is the signal's name and, for every process instead of the job's command, a further word.
 * Returns an exit code, and prints a failure. */
int job_signal_send(pid_t leader, char **argv);
