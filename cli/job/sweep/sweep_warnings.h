/* Warnings about how a sweep on the command line uses its inputs. They change neither the job nor
 * the exit code. */
#pragma once

#include <limits.h>

#include "cli/base/options.h"
#include "cli/job/sweep/line_file.h"

/* For a list that was meant to be expanded, a placeholder in an option, and unused inputs. */
void sweep_warn(const struct command_line *line, const struct line_file *inputs);
/* A local file that the first element names but does not get, or "". */
void sweep_find_unsent_file(const struct command_line *line, const struct line_file *inputs,
			    char path[PATH_MAX]);
