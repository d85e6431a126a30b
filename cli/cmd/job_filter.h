/* The options that select jobs, for `witan jobs` and the actions of `witan job`. */
#pragma once

#include "cli/cmd/listing.h"

#define STATE_NAMES                                                                                \
	"pending, scheduled, queued, executing, stopping, stopped, failing, failed, aborting, "    \
	"aborted, executed, done, cancelling, cancelled"

/* Two options for listings, followed by the filters. */
extern const struct command_option job_list_options[];
#define JOB_FILTER_OPTIONS (job_list_options + 2)

/* Apply these and history_filter_options. Prints any error and returns the exit code. */
int job_filter_parse(struct command_context *ctx, struct pages *pages);
