/* Gives a Slurm job its token, on a worker that has a job key (sched/proto/job_token.h). */
#ifndef SCHED_KEEPER_OS_JOB_LOGIN_H
#define SCHED_KEEPER_OS_JOB_LOGIN_H

#include "sched/keeper/os/launch_plan.h"

/* Fills plan->job_login, or returns false if this process gets none. */
bool job_login_prepare(struct launch_plan *plan);

#endif
