/* The limits on the output of running attempts. */
#include "sched/worker/keeper/output_limit.h"

#include <stddef.h>

#include "core/base/limits.h"
#include "core/base/minmax.h"

#define HOLE_ALIGNMENT UINT64_C(4096)
/* A running stream may exceed its limit by an eighth, so that its writer rarely waits for a check. */
#define SLACK_DIVISOR  8u
#define WINDOW_DIVISOR 8u /* of spool_max */

void output_limit_init(struct output_limit *limit, uint64_t max_output, uint64_t now_us)
{
	*limit = (struct output_limit){.max_output = max_output,
				       .first_reader_until_us = now_us + OUTPUT_FIRST_READER_US};
}

void output_limit_make_log(struct output_limit *limit)
{
	for (uint32_t i = 0; i < STREAM_COUNT; i++)
		limit->streams[i].is_log = true;
}

/* --- Readers --- */

/* The reader's own entry, or else one that has lapsed, or NULL. */
static struct reader_position *find_entry(struct output_limit *limit, uint64_t reader,
					  uint64_t now_us)
{
	struct reader_position *lapsed = NULL;

	for (uint32_t i = 0; i < OUTPUT_ATTEMPT_HOLDS_MAX; i++) {
		struct reader_position *entry = &limit->readers[i];

		if (entry->until_us <= now_us)
			lapsed = entry;
		else if (entry->reader == reader)
			return entry;
	}
	if (lapsed != NULL)
		*lapsed = (struct reader_position){.reader = reader};
	return lapsed;
}

void output_limit_hold(struct output_limit *limit, const struct output_hold *hold, uint64_t now_us)
{
	const bool follows = hold->position[STREAM_OUT] != POSITION_NOT_FOLLOWED ||
			     hold->position[STREAM_ERR] != POSITION_NOT_FOLLOWED;
	struct reader_position *entry = find_entry(limit, hold->reader, now_us);

	if (entry == NULL)
		return;
	entry->until_us = follows ? now_us + output_hold_duration_us(hold) : 0;
	/* A reader's requests can overtake each other. */
	for (uint32_t i = 0; i < STREAM_COUNT; i++)
		entry->position[i] = max_u64(entry->position[i], hold->position[i]);
	if (follows)
		limit->first_reader_until_us = 0;
}

/* The first byte of the stream that a reader still needs, or UINT64_MAX. */
static uint64_t held_from(const struct output_limit *limit, uint32_t stream, uint64_t now_us)
{
	if (limit->streams[stream].is_log)
		return UINT64_MAX;
	uint64_t position = now_us < limit->first_reader_until_us ? 0 : UINT64_MAX;

	for (uint32_t i = 0; i < OUTPUT_ATTEMPT_HOLDS_MAX; i++)
		if (now_us < limit->readers[i].until_us)
			position = min_u64(position, limit->readers[i].position[stream]);
	return position;
}

/* --- One stream --- */

static uint64_t stored_bytes(const struct limited_stream *s)
{
	return s->size - (s->gap.to - s->gap.from);
}

static uint64_t tail_share(const struct limited_stream *s, uint64_t kept)
{
	return s->is_log ? kept : kept / 2;
}

/* The stream's gap, or if it has none, an empty one after the head's share of `kept`. */
static struct output_gap gap_or_start(const struct limited_stream *s, uint64_t kept)
{
	const uint64_t share = s->is_log ? 0 : kept / 2;
	const uint64_t head = (share + HOLE_ALIGNMENT - 1) / HOLE_ALIGNMENT * HOLE_ALIGNMENT;

	return s->gap.to > 0 ? s->gap : (struct output_gap){head, head};
}

/* Extend the gap until the tail has its share of `kept`, but not beyond `end`. The job's record needs the
 * last OUTPUT_TAIL_MAX bytes. */
static struct output_gap extend_gap(const struct limited_stream *s, uint64_t kept, uint64_t end)
{
	const uint64_t tail = min_u64(s->size, max_u64(tail_share(s, kept), OUTPUT_TAIL_MAX));
	const struct output_gap gap = gap_or_start(s, kept);
	const uint64_t to = min_u64(s->size - tail, end) / HOLE_ALIGNMENT * HOLE_ALIGNMENT;

	return to > gap.to ? (struct output_gap){gap.from, to} : s->gap;
}

static bool exceeds_max_output(const struct limited_stream *s, uint64_t max_output, bool has_ended)
{
	const uint64_t slack = 2 * HOLE_ALIGNMENT + (has_ended ? 0 : max_output / SLACK_DIVISOR);
	const uint64_t stored = stored_bytes(s);

	return max_output > 0 && stored > max_output && stored - max_output > slack;
}

struct output_gap output_limit_next_gap(const struct output_limit *limit, uint32_t stream,
					bool has_ended, uint64_t now_us)
{
	const struct limited_stream *s = &limit->streams[stream];

	if (s->window == 0 && exceeds_max_output(s, limit->max_output, has_ended))
		return extend_gap(s, limit->max_output, UINT64_MAX);
	if (s->window == 0)
		return s->gap;
	const uint64_t step_end = gap_or_start(s, s->window).to + OUTPUT_DROP_STEP_MAX;

	return extend_gap(s, s->window, min_u64(step_end, held_from(limit, stream, now_us)));
}

uint64_t output_limit_allowed_size(const struct output_limit *limit, uint32_t stream)
{
	const struct limited_stream *s = &limit->streams[stream];

	if (s->window == 0)
		return UINT64_MAX;
	return gap_or_start(s, s->window).to + tail_share(s, s->window) + s->window / SLACK_DIVISOR;
}

/* --- All running attempts --- */

static uint64_t window_size(uint64_t spool_max)
{
	return max_u64(OUTPUT_WINDOW_MIN, min_u64(spool_max / WINDOW_DIVISOR, OUTPUT_WINDOW_MAX));
}

/* Whether a window would make the stream smaller than it is, and than its max_output does. */
static bool exceeds_window(const struct output_limit *limit, uint32_t stream, uint64_t window)
{
	return stored_bytes(&limit->streams[stream]) > window &&
	       (limit->max_output == 0 || limit->max_output > window);
}

bool output_limit_is_large(const struct output_limit *limit, uint64_t spool_max)
{
	for (uint32_t i = 0; i < STREAM_COUNT; i++)
		if (limit->streams[i].window > 0 ||
		    (spool_max > 0 && exceeds_window(limit, i, window_size(spool_max))))
			return true;
	return false;
}

/* What the stream will store once everything that it may drop is gone. */
static uint64_t lasting_bytes(const struct output_limit *limit, uint32_t stream, uint64_t now_us)
{
	struct limited_stream s = limit->streams[stream];

	if (s.window > 0)
		s.gap = extend_gap(&s, s.window, held_from(limit, stream, now_us));
	return stored_bytes(&s);
}

uint64_t output_limits_room(struct output_limit *const *running, uint32_t count, uint64_t spool_max,
			    uint64_t earlier_room, uint64_t spare)
{
	uint64_t stored = 0;

	for (uint32_t i = 0; i < count; i++)
		for (uint32_t stream = 0; stream < STREAM_COUNT; stream++)
			stored += stored_bytes(&running[i]->streams[stream]);
	if (spare == 0)
		return min_u64(earlier_room, stored + window_size(spool_max));
	return stored + min_u64(spare, UINT64_MAX - stored);
}

void output_limits_share(struct output_limit *const *running, uint32_t count, uint64_t spool_max,
			 uint64_t room, uint64_t now_us)
{
	const uint64_t window = window_size(spool_max);
	const uint64_t budget = min_u64(spool_max, room);
	struct limited_stream *largest = NULL;
	uint64_t total = 0;
	uint32_t large_count = 0;

	for (uint32_t i = 0; i < count; i++)
		for (uint32_t stream = 0; stream < STREAM_COUNT; stream++) {
			struct limited_stream *s = &running[i]->streams[stream];

			total += lasting_bytes(running[i], stream, now_us);
			if (!exceeds_window(running[i], stream, window))
				continue;
			large_count++;
			if (s->window == 0 && (!largest || stored_bytes(s) > stored_bytes(largest)))
				largest = s;
		}
	if (spool_max > 0 && total > budget && largest != NULL &&
	    stored_bytes(largest) > budget / large_count)
		largest->window = window;
}
