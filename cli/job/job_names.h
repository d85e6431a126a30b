/* Replaces the names of jobs on a command line with their ids.
 *
 * This happens once, before the command runs. So a command that waits, follows or repeats a request never
 * moves on to another job, and one ambiguous name stops a command before it has changed any job. */
#pragma once

#include "cli/base/options.h"
#include "cli/client/local.h"
#include "sched/shared/api/job_names.h"

/* `line` then borrows from `*storage`, which the caller frees in either case. Makes no request if the
 * line has no name. Prints any error and returns the exit code. `*skipped_code` is that for
 * the names that were only removed from `line`; see skips_bad_names. */
int job_names_resolve(struct command_line *line, const struct client *c,
		      struct job_find_response **storage, int *skipped_code);
