/* The options that select members: --on, --state and --role. */
#pragma once

#include "cli/base/options.h"
#include "sched/shared/api/member_filter.h"

extern const struct command_option member_filter_options[];

/* The filter borrows from the command line. Prints any error and returns the exit code. */
int member_options_parse(const struct command_line *line, struct member_filter *out);
