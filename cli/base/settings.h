/* Loads the configuration from the file, the environment and the flags, in rising precedence. */
#pragma once

#include "cli/base/command.h"
#include "core/config/config.h"

#define CONFIG_FILE_MAX (1u << 20)

struct word_list {
	char **words; /* borrowed from argv */
	int count;
};

/* Load the configuration as the top-level `command` specifies, and leave the words that are not
 * settings in `rest`. Returns the exit code, with a message in `error` on failure. The caller frees
 * rest->words in either case. */
int settings_load(struct config *c, const struct command *command, int argc, char **argv,
		  struct word_list *rest, char error[CONFIG_ERROR_MAX]);

/* For a running node: load again from the original arguments, and run config_check(). Returns false
 * with a message in `error`. */
bool settings_reload(struct config *c, const struct command *command, int argc, char **argv,
		     char error[CONFIG_ERROR_MAX]);
/* After `command` has failed with EXIT_CONFIG: if it found no node's files, say how to name them. */
void settings_advise_if_missing(const struct config *c, const struct command *command);
