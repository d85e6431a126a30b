/* Finds mistakes in how a sweep on the command line uses its inputs. Functions that return an exit code
 * print any error. */
#pragma once

#include <limits.h>

#include "cli/base/options.h"
#include "cli/job/sweep/line_file.h"

/* Refuses a second input, a column in an option that takes none, and inputs that are not used. */
int sweep_check(const struct command_line *line, const struct line_file *inputs);
/* Refuses a download path with columns that is the same for two rows, unless --results keeps them
 * apart. `request` has all download paths. */
int sweep_check_downloads(const struct command_line *line, const struct line_file *inputs,
			  struct bytes request);
/* A local file that the first element names but does not get, or "". */
void sweep_find_unsent_file(const struct command_line *line, const struct line_file *inputs,
			    char path[PATH_MAX]);
