/* Warnings about a job that is valid, but is unlikely to do what its submitter means. They change
 * neither the job nor the exit code. */
#pragma once

#include "cli/base/options.h"

/* For syntax that belongs to a shell, to GNU parallel or to Slurm. */
void command_warn_of_syntax(const struct command_line *line);
/* Whether `word` names a local file that the job does not get. */
bool command_lacks_file(const struct command_line *line, const char *word);
/* For a command that names such a file; or else for `input_file`, one that a sweep's inputs name, or
 * "". The word may just as well name an output, so `witan run` warns only once the job has failed. */
void command_warn_of_local_file(const struct command_line *line, const char *input_file);
