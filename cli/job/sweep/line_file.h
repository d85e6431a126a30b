/* Reads the file of --each-line. */
#pragma once

#include <limits.h>

#include "sched/shared/job/arrays/columns.h"

/* Starts zeroed. */
struct line_file {
	struct buffer text;
	struct buffer columns; /* if the lines are the rows of a table */
	struct job_lines lines;
	char path[PATH_MAX];       /* of the file that they came from, or "" */
	char own_upload[PATH_MAX]; /* each row's file: a path with a column, or "" */
	bool has_selections; /* each row now selects its files (sched/shared/job/arrays/row_files.h) */
	struct row_storage job; /* what the job's spec borrows */
};

/* Standard input has none. */
void line_file_set_path(struct line_file *file, const char *path);
/* Take over `text`, which has `count` lines, and give it to the array `spec`. */
void line_file_replace(struct line_file *file, struct buffer *text, uint32_t count,
		       struct job_spec *spec);

/* Read `path`, or stdin for `-`, and make `spec` an array over its lines. Prints any error and
 * returns the exit code. */
int line_file_read(struct line_file *file, const char *path, struct job_spec *spec);
void line_file_fini(struct line_file *file);
