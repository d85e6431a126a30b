/* Prepares the options of sbatch, srun and salloc, once they are complete. */
#pragma once

#include "cli/slurm/options/request.h"

/* Replace files of nodes with their content, and rewrite values to the forms that every release's
 * supervisor reads. Then read the request, and warn of what has no effect. Prints any error and
 * returns the exit code. */
int slurm_prepare_options(struct slurm_options *options, struct slurm_request *out);
