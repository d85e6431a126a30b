/* Gives a Slurm job its token, on a worker that has a job key (sched/shared/proto/exec/job_token.h). */
#pragma once

#include "sched/worker/spawn/launch_plan.h"

/* Fills plan->job_login, or returns false if this process gets none. */
bool job_login_prepare(struct launch_plan *plan);
