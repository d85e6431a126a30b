/* Leadership checks for responses that write nothing.
 *
 * A fence asks the store to confirm that this node still leads, like Raft's ReadIndex. Lease
 * grants and refusals wait for a fence that started after their request arrived.
 * All requests of one turn share a fence. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "sched/director/control/reply.h"

struct director;

struct deferred_refusal {
	struct reply_target reply;
	uint8_t code;
	enum rpc_error_kind kind;
	char *reason;
	uint64_t fence_token;
};

struct read_fence_state {
	bool requested;
	uint64_t last_token;
	struct deferred_refusal *refusals;
	uint32_t refusal_count, refusal_capacity;
};

/* Ask for a fence at the end of this turn. */
void read_fence_request(struct director *d);

/* Start the requested fence and return the token that NOTIFY_FENCED will carry. Returns 0 if
 * none was requested. */
uint64_t read_fence_start(struct director *d);

/* For reply_refuse_as(): send the refusal once a fence has succeeded. */
void read_fence_refuse(struct director *d, const struct reply_target *reply, uint8_t code,
		       enum rpc_error_kind kind, const char *reason);

/* Send the refusals that waited for this fence, or a retryable error if it failed. */
void read_fence_done(struct director *d, uint64_t token, enum err err);

/* Tell the clients of all deferred refusals to retry with the next director. */
void read_fence_stop(struct director *d);

void read_fence_fini(struct director *d);
