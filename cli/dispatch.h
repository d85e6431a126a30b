/* The list of all commands, and the path from argv to one of them. */
#pragma once

#include "cli/base/command.h"

extern const struct command_topic command_topics[];

/* Run the command that the process's arguments name, and return its exit code. */
int dispatch_run(int argc, char **argv);
