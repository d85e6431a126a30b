/* Estimates the time left, and words the progress line. */
#include "cli/job/sweep/sweep_counts.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "core/base/text.h"

#define LEFT_MS_MAX 1e13 /* centuries; keeps the conversion to an integer defined */

static uint64_t count_ended(struct sweep_counts counts)
{
	return counts.done + counts.failed + counts.cancelled;
}

void time_estimate_add(struct time_estimate *estimate, struct sweep_counts counts, int64_t now_ms)
{
	/* A cancellation says nothing about the rate. */
	const uint64_t finished = counts.done + counts.failed;
	const uint64_t before = estimate->last.done + estimate->last.failed;

	/* Whoever joins a sweep under way, or sees a retry, measures from the next end. */
	if (!estimate->has_sample || finished < before) {
		*estimate =
			(struct time_estimate){.has_sample = true, .has_baseline = finished == 0};
	} else if (!estimate->has_baseline) {
		estimate->has_baseline = finished > before;
	} else if (finished > before) {
		estimate->ended += finished - before;
		estimate->busy_ms += estimate->recent_ms + (now_ms - estimate->last_ms);
		estimate->recent_ms = 0;
	} else if (counts.running > 0) {
		estimate->recent_ms += now_ms - estimate->last_ms;
	}
	estimate->last = counts;
	estimate->last_ms = now_ms;
}

int64_t time_estimate_left_ms(const struct time_estimate *estimate)
{
	if (estimate->ended == 0 || estimate->last.running == 0)
		return TIME_LEFT_UNKNOWN;
	const double remaining = (double)(estimate->last.running + estimate->last.waiting);
	const double left_ms = remaining * (double)estimate->busy_ms / (double)estimate->ended -
			       (double)estimate->recent_ms;

	return left_ms > 0 && left_ms < LEFT_MS_MAX ? (int64_t)left_ms : TIME_LEFT_UNKNOWN;
}

/* Rounded up: 40s, 3m, 2h05m, 3d. */
static struct text_short format_left(int64_t left_ms)
{
	const int64_t seconds = (left_ms + 999) / 1000, minutes = (seconds + 59) / 60;
	struct text_short text;

	if (left_ms == TIME_LEFT_UNKNOWN)
		snprintf(text.s, sizeof(text.s), "?");
	else if (seconds < 100)
		snprintf(text.s, sizeof(text.s), "%" PRId64 "s", seconds);
	else if (minutes < 60)
		snprintf(text.s, sizeof(text.s), "%" PRId64 "m", minutes);
	else if (minutes < 48 * 60)
		snprintf(text.s, sizeof(text.s), "%" PRId64 "h%02" PRId64 "m", minutes / 60,
			 minutes % 60);
	else
		snprintf(text.s, sizeof(text.s), "%" PRId64 "d", (minutes + 1439) / 1440);
	return text;
}

static struct sweep_text full_text(struct sweep_counts counts, int64_t left_ms, bool has_reason)
{
	struct sweep_text text;

	snprintf(text.s, sizeof(text.s), "witan: %" PRIu64 " done, %" PRIu64 " failed, ",
		 counts.done, counts.failed);
	if (counts.cancelled > 0)
		text_append(text.s, sizeof(text.s), "%" PRIu64 " cancelled, ", counts.cancelled);
	text_append(text.s, sizeof(text.s), "%" PRIu64 " running, %" PRIu64 " waiting",
		    counts.running, counts.waiting);
	if (has_reason)
		return text;
	if (left_ms == TIME_LEFT_UNKNOWN)
		text_append(text.s, sizeof(text.s), "; time left unknown");
	else
		text_append(text.s, sizeof(text.s), "; about %s left", format_left(left_ms).s);
	return text;
}

struct sweep_text sweep_counts_text(struct sweep_counts counts, int64_t left_ms,
				    const char *wait_reason, uint32_t width)
{
	struct sweep_text text = full_text(counts, left_ms, wait_reason[0] != '\0');

	if (strlen(text.s) <= width) {
		if (wait_reason[0])
			text_append(text.s, sizeof(text.s), ": %s", wait_reason);
		return text;
	}
	snprintf(text.s, sizeof(text.s),
		 "%" PRIu64 " done %" PRIu64 " failed %" PRIu64 " run %" PRIu64 " wait, %s left",
		 counts.done, counts.failed, counts.running, counts.waiting,
		 format_left(left_ms).s);
	if (strlen(text.s) <= width)
		return text;
	snprintf(text.s, sizeof(text.s), "%" PRIu64 "/%" PRIu64 ", %" PRIu64 " failed",
		 count_ended(counts), count_ended(counts) + counts.running + counts.waiting,
		 counts.failed);
	if (left_ms != TIME_LEFT_UNKNOWN &&
	    strlen(text.s) + strlen(", ") + strlen(format_left(left_ms).s) <= width)
		text_append(text.s, sizeof(text.s), ", %s", format_left(left_ms).s);
	return text;
}
