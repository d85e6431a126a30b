/* The options that `run`, `submit` and `plan` share, and the request that they describe. Functions
 * print their errors and return the exit code. */
#pragma once

#include "cli/base/options.h"
#include "cli/job/submit/submission.h"

/* Options that define the job, built from the attribute table. A job file or a service has keys for
 * these instead. */
extern struct command_option job_spec_options[];
/* Options that are also valid with a job file or a service. */
extern const struct command_option submit_options[];

#define JOB_SOURCE_HELP                                                                            \
	"Instead of a command: a job file named *.job, - for a job file on stdin, or service:NAME"

/* Build the request for the command line's command, job file or service. Call submission_fini() in
 * either case. */
int submit_options_encode(const struct command_line *line, struct submission *out);
/* Only validate the command line's job file, and print a summary. */
int submit_options_check_file(const struct command_line *line);
