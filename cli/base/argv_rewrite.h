/* Keeps an option's value from being taken for a global option, as in `run --name --address`.
 * Global options are removed in passes that do not know the command's own. */
#ifndef CLI_BASE_ARGV_REWRITE_H
#define CLI_BASE_ARGV_REWRITE_H

#include "cli/base/command.h"

/* Rewrite `--name -value` as `--name=-value` in the program's arguments. The new words live until
 * the program exits. */
void argv_attach_values(const struct command_topic *topics, int *argc, char **argv);

#endif
