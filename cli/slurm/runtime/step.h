/* srun inside a job: starts tasks through the supervisors and follows them. */
#pragma once

#include "cli/slurm/options/request.h"

/* Returns the highest exit code of a task, with 128 added to a signal. */
int slurm_step_run(const struct slurm_options *options, const struct slurm_request *request);
