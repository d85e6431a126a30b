/* Translates a script's #PBS and #BSUB lines into options of sbatch, as Slurm does. */
#pragma once

#include "cli/slurm/options/options.h"

/* A line that names a queue or a host applies only if the cluster has it. */
struct slurm_known_names {
	bool (*is_partition)(const char *name);
	bool (*is_node)(const char *name);
};

/* What the translation leaves undone. */
struct slurm_untranslated {
	/* Such as `#PBS -l pmem=1gb`. That is no error, because the manual lists these lines as accepted. */
	struct words lines;
	/* A variable of PBS or LSF that the script seems to need, or NULL. That of an index comes first. */
	const char *variable;
	bool is_index;
};

/* Sets the options in `options`, which has those of the #SBATCH lines. */
struct slurm_untranslated slurm_foreign_directives_apply(struct bytes script,
							 struct slurm_options *options,
							 const struct slurm_known_names *known);
