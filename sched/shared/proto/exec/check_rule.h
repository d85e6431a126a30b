/* When a job's health check runs, and which of its failures end the attempt.
 *
 * Three counted failures in a row do. So that a slow starter survives, a run counts only if an earlier
 * one has passed, or if it began after the command's first minute. */
#pragma once

#include <stdint.h>

#include "core/base/bytes.h"

#define CHECK_INTERVAL_MS  2000u /* from one run's start to the next's; runs never overlap */
#define CHECK_TIMEOUT_MS   5000u
#define CHECK_STARTUP_MS   60000u
#define CHECK_FAILURES_MAX 3u
#define CHECK_LINE_MAX     200u

struct check_tally {
	uint32_t failures; /* counted, and in a row */
	bool has_passed;
};

/* `began_ms` counts from the command's start. Returns whether the attempt has to end. */
bool check_tally_add(struct check_tally *tally, bool has_passed, uint64_t began_ms);

/* The beginning of the last line of a run's output that is not blank. It starts as zero. */
struct check_line {
	char text[CHECK_LINE_MAX + 1];
	uint32_t len;
	bool is_open; /* its newline has yet to come */
};

void check_line_feed(struct check_line *line, struct bytes output);
