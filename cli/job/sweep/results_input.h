/* Checks the results directories among the paths that a job reads (finished_results.h). Functions print
 * their errors and return the exit code. */
#pragma once

#include "cli/base/options.h"
#include "cli/job/submit/submission.h"

/* For an upload that is not that of a submission. `paths` holds NUL-terminated strings, relative to
 * `directory`. */
int results_input_check_upload(const char *directory, struct bytes paths);
/* Checks the results directories that the uploads, the table and --each-file lie in, and that the job does
 * not read its own. Warns of those that an upload leaves out. */
int results_input_check(const struct command_line *line, const struct line_file *rows,
			const struct upload_origin *uploads);
