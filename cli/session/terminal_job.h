/* The options of `witan run --pty`. */
#pragma once

#include "cli/base/options.h"
#include "cli/job/submit/submission.h"

extern const struct command_option terminal_job_options[];

/* Have the job run on the terminal of `session`. Prints any error and returns the exit code. */
int terminal_job_apply(const struct command_line *line, struct id session,
		       struct submission *submission);
