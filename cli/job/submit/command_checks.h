/* Finds commands that are valid, but would not do what their submitter means. */
#pragma once

#include "cli/base/options.h"

/* Refuses syntax that belongs to a shell, to GNU parallel or to Slurm. Prints any error and returns
 * the exit code. */
int command_check_syntax(const struct command_line *line);
/* Whether `word` names a local file that the job does not get. */
bool command_lacks_file(const struct command_line *line, const char *word);
/* For a command that names such a file; or else for `input_file`, one that a sweep's inputs name, or
 * "". The word may just as well name an output, so `witan run` warns only once the job has failed. */
void command_warn_of_local_file(const struct command_line *line, const char *input_file);
