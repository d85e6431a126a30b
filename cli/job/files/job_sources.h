/* Remembers the job file and the table that a job was submitted from. `witan job rerun` reads neither
 * again, so it is refused when one has changed. */
#pragma once

#include "cli/job/sweep/line_file.h"

/* `job_file` may be NULL. */
void job_sources_save(struct id job, const char *job_file, const struct line_file *inputs);
/* Whether the job is known to have files for each row, which a rerun cannot replace. */
bool job_sources_have_row_uploads(struct id job);
/* Prints any error and returns the exit code. */
int job_sources_check_unchanged(struct id job);
