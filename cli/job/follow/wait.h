/* Waits for jobs to end, without their output. */
#pragma once

#include "cli/client/local.h"
#include "cli/format/render.h"

/* `c` must be connected, and a `timeout_ms` of 0 means none. Reports progress and failures on stderr,
 * and with a JSON format all results on stdout. Returns the exit code of the first job in the list
 * that did not succeed, as `witan run` would. cli/job/sweep/failed_elements.h has the summary. */
int wait_for_jobs(struct client *c, const char *const *jobs, uint32_t count, uint64_t timeout_ms,
		  enum output_format format, bool summarize_arrays);
