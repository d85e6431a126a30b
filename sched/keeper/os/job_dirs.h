/* Creates an attempt's directory in the spool and its workdir. */
#ifndef SCHED_KEEPER_OS_JOB_DIRS_H
#define SCHED_KEEPER_OS_JOB_DIRS_H

#include "sched/keeper/os/launch_plan.h"

/* Length of DATA in the path `DATA/spool/ATTEMPT/out`. */
size_t job_dirs_data_length(const char *out);
/* Whether the workdir of earlier steps was removed. The step must not run in an empty one. */
bool job_dirs_workdir_is_missing(const struct spawn_request *spawn);
/* On failure, sets errno and plan->error. */
bool job_dirs_prepare(struct launch_plan *plan);

#endif
