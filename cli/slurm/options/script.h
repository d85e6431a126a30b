/* Reads a batch script and its #SBATCH lines. */
#pragma once

#include "cli/slurm/options/options.h"

/* Remove a byte order mark. If the first line ends with CRLF, turn every CRLF into LF. */
struct bytes slurm_script_normalize(struct bytes text);
/* Whether the line is neither blank nor a comment. The first such line ends the directives. */
bool slurm_script_is_command(struct bytes line);
/* Add the words that follow a directive's prefix to `out`. Returns NULL or an error message. */
const char *slurm_script_split_directive(const char *line, struct words *out);
/* These take a normalized script, and return NULL or an error message. */
const char *slurm_script_check(struct bytes script);
/* Add the directives to `options`. */
const char *slurm_script_parse(struct bytes script, struct slurm_options *options);
