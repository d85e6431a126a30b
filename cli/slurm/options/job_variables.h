/* The input variables of sbatch, srun and salloc. */
#pragma once

#include "cli/slurm/options/options.h"

/* Set in a job whose commands refuse the variables that would change what runs, or where. */
#define SLURM_STRICT_VARIABLE "SLURM_WITAN_STRICT"

/* Give `line` the options that it lacks and the variables have, and warn of ignored variables.
 * Returns NULL or an error message. */
const char *slurm_apply_variables(struct slurm_options *line);
/* Append NAME=VALUE for each variable that sets an option of srun. */
void slurm_list_srun_variables(struct words *out);
