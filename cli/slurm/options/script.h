/* Reads a batch script and its #SBATCH lines. */
#pragma once

#include "cli/slurm/options/options.h"

/* Remove a byte order mark. If the first line ends with CRLF, turn every CRLF into LF. */
struct bytes slurm_script_normalize(struct bytes text);
/* These take a normalized script, and return NULL or an error message. */
const char *slurm_script_check(struct bytes script);
/* Add the directives to `options`. */
const char *slurm_script_parse(struct bytes script, struct slurm_options *options);
