/* The counts of a sweep or of several jobs, the time left, and the text that shows them. No I/O. */
#pragma once

#include <stdint.h>

struct sweep_counts {
	uint64_t done, failed, cancelled, running, waiting;
};

/* Assumes that jobs keep ending at the rate seen so far. Time in which none runs does not count.
 * Starts zeroed. */
struct time_estimate {
	bool has_sample, has_baseline;
	struct sweep_counts last;
	int64_t last_ms;
	uint64_t ended;    /* since the baseline */
	int64_t busy_ms;   /* from the baseline to the latest end */
	int64_t recent_ms; /* since the latest end */
};

#define TIME_LEFT_UNKNOWN (-1)

void time_estimate_add(struct time_estimate *estimate, struct sweep_counts counts, int64_t now_ms);
/* Unknown before the first end, while nothing runs, and once the estimate has passed. */
int64_t time_estimate_left_ms(const struct time_estimate *estimate);

struct sweep_text {
	char s[256];
};

/* The fullest wording that fits `width` bytes, or else the shortest. A `wait_reason` that is not
 * empty takes the place of the time, and may not fit. */
struct sweep_text sweep_counts_text(struct sweep_counts counts, int64_t left_ms,
				    const char *wait_reason, uint32_t width);
