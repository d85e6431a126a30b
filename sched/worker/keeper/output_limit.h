/* Decides which output of a running attempt is dropped, and when its writer waits. It does no I/O.
 *
 * A stream is kept whole, with two exceptions, in which it keeps only its head and its tail:
 *
 * - It exceeds the job's own max_output.
 * - The output of all running attempts has exceeded spool_max or the room on the disk, and it was above
 *   an equal share. It then gets a window for the rest of its run. Only bytes that every holding reader has
 *   got are dropped from a window. If that is not enough, the writer waits.
 *
 * A log, which is the output of a job with `always`, keeps no head, and no reader holds it. */
#pragma once

#include "sched/shared/proto/exec/output_hold.h"

#define OUTPUT_WINDOW_MAX (UINT64_C(64) << 20)
/* Half of it exceeds a reader's requests in flight, by which its position can lag. */
#define OUTPUT_WINDOW_MIN (UINT64_C(4) << 20)
/* A new attempt counts as held from its beginning for this long, or until its first reader arrives. */
#define OUTPUT_FIRST_READER_US UINT64_C(30000000)
/* Removing data takes time, in which the file cannot be written. */
#define OUTPUT_DROP_STEP_MAX (UINT64_C(256) << 20)

struct limited_stream {
	uint64_t size; /* set by the caller, as is the gap once it has been made */
	struct output_gap gap;
	uint64_t window; /* 0: none */
	bool is_log;
};

struct reader_position {
	uint64_t reader;
	uint64_t position[STREAM_COUNT];
	uint64_t until_us;
};

struct output_limit {
	uint64_t max_output; /* bytes per stream; 0: none */
	struct limited_stream streams[STREAM_COUNT];
	uint64_t first_reader_until_us;
	struct reader_position readers[OUTPUT_ATTEMPT_HOLDS_MAX];
};

void output_limit_init(struct output_limit *limit, uint64_t max_output, uint64_t now_us);
void output_limit_make_log(struct output_limit *limit);
void output_limit_hold(struct output_limit *limit, const struct output_hold *hold, uint64_t now_us);
/* The gap that the stream should have now. It only ever grows at its end. */
struct output_gap output_limit_next_gap(const struct output_limit *limit, uint32_t stream,
					bool has_ended, uint64_t now_us);
/* The size at which the stream's writer has to wait, or UINT64_MAX. */
uint64_t output_limit_allowed_size(const struct output_limit *limit, uint32_t stream);

/* Whether output_limits_share() can give, or has given, one of the streams a window. */
bool output_limit_is_large(const struct output_limit *limit, uint64_t spool_max);
/* The room for the running attempts' output, after a new measurement of the `spare` bytes above the disk's
 * low level. Without any, they may still add a window, so that output is not cut at once because something
 * else has filled the disk. */
uint64_t output_limits_room(struct output_limit *const *running, uint32_t count, uint64_t spool_max,
			    uint64_t earlier_room, uint64_t spare);
/* Give a window to the largest stream without one, if the running attempts exceed spool_max or the `room`
 * on their disk. A spool_max of 0 is unlimited. */
void output_limits_share(struct output_limit *const *running, uint32_t count, uint64_t spool_max,
			 uint64_t room, uint64_t now_us);
