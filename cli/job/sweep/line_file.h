/* Reads the file of --each-line. */
#pragma once

#include "sched/job/spec/spec.h"

/* Starts zeroed. The owner frees the buffers. */
struct line_file {
	struct buffer text;
	struct buffer columns; /* if the lines are the rows of a table */
	struct job_lines lines;
};

/* Read `path`, or stdin for `-`, and make `spec` an array over its lines. Prints any error and
 * returns the exit code. */
int line_file_read(struct line_file *file, const char *path, struct job_spec *spec);
