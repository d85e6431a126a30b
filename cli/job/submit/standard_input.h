/* The CLI's standard input as a job's input. */
#pragma once

#include "cli/base/options.h"
#include "cli/client/local.h"
#include "sched/proto/files/job_files.h"

/* Read it to its end, into an unnamed file, so that an upload can start over. Sets the size and
 * hash of what was read. Prints any error and returns the exit code. */
int standard_input_save(const struct command_line *line, struct client *c, int *fd,
			struct blob_id *id);
/* Warn, once, if data is waiting that no option uses. Reads none of it. */
void standard_input_warn_if_unread(const struct command_line *line);
