/* The rows of a finished results directory as the table of the next stage. */
#pragma once

#include <limits.h>

#include "sched/shared/job/arrays/input_table.h"
#include "sched/shared/job/spec/spec.h"

/* The table of `--each-row DIRECTORY`: each row's inputs, the column `directory`, and the metrics that
 * `spec` or `other_uses` (table_input.h) names; a row that lacks one counts as failed. If the job gets a
 * directory of its own, `upload` becomes the local path of that directory, with the column in it. Prints
 * any error and returns the exit code. */
int results_rows_read(const char *path, const struct job_spec *spec, struct bytes other_uses,
		      struct input_table *table, char upload[PATH_MAX]);
