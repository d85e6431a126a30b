/* Reads the table of --each-row and --each. */
#pragma once

#include "cli/job/sweep/line_file.h"

/* Make `spec` an array over each combination of a row of `path` with a value from each of `lists`,
 * which holds NUL-terminated NAME=A,B,... texts. `path` is `-` for stdin, or NULL for no file. Prints
 * any error and returns the exit code. */
int table_input_read(struct line_file *out, const char *path, struct bytes lists,
		     struct job_spec *spec);
