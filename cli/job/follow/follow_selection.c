/* The selection of a follower. */
#include "cli/job/follow/follow_selection.h"

#include <sodium.h>
#include <stdlib.h>

#include "core/base/minmax.h"
#include "sched/shared/proto/exec/output_hold.h"

#define BYTES_PER_LINE_ESTIMATE 128u

/* The same for each call in this process. The tasks of a job, whose steps are numbers, differ. */
static uint64_t reader_id(const char *step)
{
	static uint64_t base;

	if (base == 0)
		base = (uint64_t)(randombytes_random() | 1) << 32;
	return base + (uint32_t)strtoul(step, NULL, 10);
}

struct output_selection follow_selection(const struct follow_options *options)
{
	const uint64_t estimate =
		min_u64(options->tail_lines, TAIL_BYTES_MAX / BYTES_PER_LINE_ESTIMATE) *
		BYTES_PER_LINE_ESTIMATE;

	return (struct output_selection){
		.step = options->step,
		.attempt = options->attempt,
		.follow = options->until_end,
		.skip_stream = {options->skip_stream[STREAM_OUT], options->skip_stream[STREAM_ERR]},
		.needs_times = options->timestamps,
		.tail = options->tail,
		.tail_bytes = max_u64(estimate, TAIL_BYTES_MIN),
		.since_us = options->since_us,
		.reader = reader_id(options->step),
		.hold_s = OUTPUT_HOLD_MAX_S,
		.silent_workers = options->silent_workers};
}
