/* Copies the needed files of a worker that is drained or leaves to the schedulers.
 *
 *     director --FRAME_MOVE_STATES, empty--> worker      repeated while the worker is draining
 *     worker   --FRAME_MOVE_REQUEST-------> director     repeated while it has such files
 *     director --FRAME_MOVE_STATES--------> worker       the same list, with the state of each
 *
 * A worker that leaves begins by itself, and also offers its other output, as cache. An attempt stands
 * for its results, or with ATTEMPT_OUTPUT for its output. The worker never decides that output is needed:
 * an acknowledgement says so, or the answer about the results beside it. The copies are those of
 * sched/shared/job/records/result_copy.h. */
#pragma once

#include "sched/shared/proto/messages/worker_protocol.h"

#define RESULT_MOVES_MAX 256u
/* Between the director's reminders to a draining worker. */
#define MOVE_REMINDER_US UINT64_C(2000000)

/* A drain or leave waits this long for a director that is silent or cannot read the worker, and at
 * least this long for its moves. */
#define MOVE_WAIT_US UINT64_C(30000000)

/* Wire format. */
enum move_state {
	MOVE_PENDING,
	MOVE_DONE, /* or nobody can fetch them any more; the worker need not stay for them */
	MOVE_NOT_ENDED,
	MOVE_NO_QUOTA,
	MOVE_DISK_FAILED,
	MOVE_NO_SCHEDULER,
	MOVE_UNREADABLE,
	MOVE_OLD_SCHEMA,
	MOVE_NOT_BEGUN, /* only in held_results */
	MOVE_UNREACHABLE,
	MOVE_SOLE_INPUT, /* only in held_results: not results, but what the job needs to run */
	MOVE_UNPACKED,   /* only in held_results; requests have MOVE_UNREADABLE for it */
	MOVE_STATE_COUNT,
};

/* Only in held_results: added to the state of output, unless that is MOVE_PENDING. */
#define MOVE_OF_OUTPUT 0x80u

/* Whether the director tries again in each round. */
static inline bool move_state_is_retried(uint32_t state)
{
	return state == MOVE_NO_QUOTA || state == MOVE_DISK_FAILED || state == MOVE_UNREACHABLE;
}

struct result_move {
	struct attempt attempt;
	uint32_t keep_s;       /* how much longer the worker would keep them */
	enum move_state state; /* in a request, the last that the worker was told */
	uint64_t bytes;        /* in a request: about the size of the copy */
	bool is_output_needed; /* in an answer, also in that about the attempt's results */
};

struct result_moves {
	struct fence fence;
	bool is_leaving; /* otherwise the director ignores a worker that is not draining */
	uint32_t count;
	struct result_move items[RESULT_MOVES_MAX];
	/* In each new round, the director retries the moves that failed. */
	uint64_t round;
};

MUST_USE enum err result_moves_encode(const struct result_moves *moves, struct buffer *out);
MUST_USE enum err result_moves_decode(struct bytes body, struct result_moves *out);
/* For users: why results are still on the worker. Accepts any number. */
const char *move_state_reason(uint32_t state);
