/* The table of --each-file: a row for each file, with the columns `path`, `name` and `stem`. A pattern with
 * `**` adds `dir`, the file's directory below the one that the pattern starts in. */
#pragma once

#include <limits.h>

#include "sched/shared/job/arrays/columns.h"
#include "sched/shared/job/arrays/input_table.h"

/* `pattern` is a directory, for the files in it that are not hidden, or else a shell's pattern. If the
 * job `is_uploaded` to, `path` is where it finds the file, and `upload` becomes the local path with a
 * column in it. Prints any error and returns the exit code. */
int file_rows_read(const char *pattern, bool is_uploaded, struct input_table *table,
		   char upload[PATH_MAX]);
/* Whether a table has the first three columns, in any order. */
bool file_rows_have_columns(const struct columns *columns);
/* The value of `path` in a row of such a table. */
struct bytes file_rows_path(const struct columns *row);
