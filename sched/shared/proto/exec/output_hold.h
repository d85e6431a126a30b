/* A reader's request that a worker keep the output that the reader has yet to get.
 *
 * Every read of output repeats it. While it lasts, a running attempt waits instead of losing such
 * output (sched/worker/keeper/output_limit.h), and an ended one is not evicted (sched/worker/output_holds.h). */
#pragma once

#include <stdint.h>

#include "sched/shared/proto/exec/output_index.h"

#define OUTPUT_HOLD_MAX_S        3600u
#define OUTPUT_ATTEMPT_HOLDS_MAX 16u /* further readers of a running attempt hold nothing */
/* As a position: a running attempt need not keep this stream for the reader. */
#define POSITION_NOT_FOLLOWED UINT64_MAX

/* The job's attempts that a hold covers, besides the one that is read. None that the reader has passed. */
enum hold_reach {
	HOLD_NO_OTHER,
	HOLD_RETRIES,     /* of the same step */
	HOLD_LATER_STEPS, /* and all retries */
	HOLD_REACH_COUNT,
};

struct output_hold {
	uint64_t reader;                 /* chosen at random; 0: there is no hold */
	uint32_t duration_s;             /* how long the reader may be silent; 0 ends its hold */
	uint64_t position[STREAM_COUNT]; /* the reader has everything before */
	enum hold_reach reach;
};

#define FIELDS_OUTPUT_HOLD(member)                                                                 \
	FIELD_U64(member.reader), FIELD_U32(member.duration_s),                                    \
		FIELD_U64(member.position[STREAM_OUT]), FIELD_U64(member.position[STREAM_ERR]),    \
		FIELD_ENUM(member.reach, HOLD_REACH_COUNT)

static inline uint64_t output_hold_duration_us(const struct output_hold *hold)
{
	return (hold->duration_s < OUTPUT_HOLD_MAX_S ? hold->duration_s : OUTPUT_HOLD_MAX_S) *
	       UINT64_C(1000000);
}
