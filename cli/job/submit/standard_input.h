/* The CLI's standard input as a job's input. */
#pragma once

#include "cli/base/options.h"
#include "cli/client/local.h"
#include "sched/job/spec/job_stdin.h"
#include "sched/proto/files/job_files.h"

/* Read it to its end, into an unnamed file, so that an upload can start over. Sets the size and
 * hash of what was read. Prints any error and returns the exit code. */
int standard_input_save(const struct command_line *line, struct client *c, int *fd,
			struct blob_id *id);
/* An unnamed file for a copy of it, in TMPDIR. Returns -1 with errno set on failure. */
int standard_input_create_copy(void);
/* What becomes of it for a job that does not store it: it is served through `session` or, with id_none,
 * withheld. Unset if an option uses it, if it is a terminal, or if it is known to be empty. Reads none. */
struct job_stdin standard_input_for_job(const struct command_line *line, struct id session);
/* After the failure of a job from which it was withheld: advise --stdin, if data is waiting. */
void standard_input_advise(void);
/* UPGRADE_FROM(0.6.0): a cluster below SCHEMA_STANDARD_INPUT gives the job empty input. This warns, once,
 * if data is waiting. Delete it, and its callers' second submission. */
void standard_input_warn_if_unread(void);
