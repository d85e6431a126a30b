/* The messages for command lines that cannot be parsed. Each names the cause and what to type
 * instead. The usage_fail functions print it, and return EXIT_USAGE. */
#pragma once

#include "cli/base/options.h"

/* `next` is the word that follows, or "". */
int usage_fail_command(const struct command_topic *topics, const char *word, const char *next);
/* `word` is NULL if the subcommand is missing. */
int usage_fail_subcommand(const struct command_line *line, const char *word);
int usage_fail_option(const struct command_line *line, const char *word);
/* For a word that no argument takes, or a JOB argument that is neither a job file nor a service. */
int usage_fail_argument(const struct command_line *line, const char *word);
int usage_fail_missing_argument(const struct command_line *line,
				const struct command_argument *argument);
int usage_fail_missing_option(const struct command_line *line, const struct command_option *option);

/* After a command has failed: print what to write instead of values in another tool's syntax. */
void usage_advise_on_values(const struct command_line *line);
