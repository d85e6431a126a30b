/* How a worker learns which of its result archives it may drop. It never decides that by itself: the
 * job's record does (sched/director/control/results/result_retention.h).
 *
 *     worker   --FRAME_RESULT_CHECKS--> director    some archives with their states, and its room
 *     director --FRAME_RESULT_STATES--> worker      those that are to have another state
 *
 * The director also sends states unasked, or has the worker check again. A lost frame only keeps an
 * archive for longer, because a worker checks all of them whenever it attaches.
 *
 * RESULT_SENT from the director changes no state. It says that a dependent has received the archive. */
#pragma once

#include "sched/shared/proto/messages/worker_protocol.h"

#define RESULT_CHECKS_MAX 256u

/* Of an archive on its worker. Wire format. sched/worker/retained_output.c has the transitions. */
enum result_state {
	RESULT_NONE,   /* there is none, or its owner has deleted it */
	RESULT_NEEDED, /* nothing evicts it */
	RESULT_SENT,   /* likewise, but a client that cannot confirm has read all of it */
	RESULT_CACHE,  /* it is evicted like output */
	RESULT_STATE_COUNT,
};

/* The archives that a worker checks. Each includes those before it. Wire format. */
enum check_scope {
	CHECK_NOTHING,
	CHECK_OVERDUE, /* sent, unpacked, newly received, or older than output_keep_s */
	CHECK_NEEDED,
	CHECK_STORED,
	CHECK_SCOPE_COUNT,
};

struct result_check {
	struct attempt attempt;
	enum result_state state;
	/* UPGRADE_FROM(0.6.0): leave these two empty. Its director corrects them for the worker's quota. */
	uint32_t owner;
	bool is_input;
	bool is_unpacked; /* from the worker: it has the files, but no archive */
	/* UPGRADE_FROM(0.6.0): delete this. Its director reads `is_unpacked` only if it follows. */
	bool unused;
	bool was_received; /* from the worker: a client or dependent has read all of it */
	bool is_output; /* it is about output that an acknowledgement has told the worker to keep */
	bool is_directory; /* it is about a cached directory; an answer names those that are to go */
};

struct result_checks {
	struct fence fence;
	uint32_t count;
	struct result_check items[RESULT_CHECKS_MAX];
	/* From the worker. */
	struct result_room room;
	uint32_t keep_s;    /* its output_keep_s */
	bool holds_nothing; /* no archive is needed, or about to be saved */
	/* From the director. */
	bool is_answer;
	enum check_scope check_again;
};

/* `name` is the `owner` of an assignment. */
uint32_t result_checks_hash_owner(const char *name);
MUST_USE enum err result_checks_encode(const struct result_checks *checks, struct buffer *out);
MUST_USE enum err result_checks_decode(struct bytes body, struct result_checks *out);
