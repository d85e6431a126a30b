/* Translates a script's #PBS and #BSUB lines into options of sbatch, as Slurm does. */
#pragma once

#include "cli/slurm/options/options.h"

/* Sets the options in `options`, which has those of the #SBATCH lines. A queue applies only if
 * `is_partition` accepts its name. Returns what has no effect, such as `#PBS -l pmem=1gb`. That is
 * no error, because the manual lists these lines as accepted. */
struct words slurm_foreign_directives_apply(struct bytes script, struct slurm_options *options,
					    bool (*is_partition)(const char *name));
