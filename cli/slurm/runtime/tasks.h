/* Runs the tasks of one step on this node, for the srun at the other end of a connection. */
#pragma once

#include <sys/types.h>

#include "cli/slurm/runtime/connection.h"

/* Call in a child of the supervisor. Returns when the tasks have ended. If srun goes away, they are
 * killed. `signal_fd` is from slurm_catch_signals(). `script` is 0 if none runs on this node.
 * `is_log_shown` if the submitter sees the job's log as its standard error. */
void slurm_tasks_serve(struct slurm_connection *srun, int signal_fd, pid_t script,
		       bool is_log_shown);
