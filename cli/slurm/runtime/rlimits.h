/* Passes the soft resource limits of sbatch and srun on to the script and the tasks. */
#pragma once

#include "cli/slurm/runtime/protocol.h"

/* Read this process's limits that --propagate names. `propagate` is NULL without that option.
 * Returns NULL or an error message. */
const char *slurm_rlimits_read(const char *propagate, struct slurm_rlimits *out);
/* Set them, within this process's hard limits. Without --propagate they are only raised, because a
 * login node's limits are meant to keep large work off that machine. */
void slurm_rlimits_apply(const struct slurm_rlimits *limits);
