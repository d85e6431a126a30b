/* Leadership checks for responses that write nothing.
 *
 * A fence asks the store to confirm that this node still leads, like Raft's ReadIndex. Lease
 * grants and refusals wait for a fence that started after their request arrived.
 * All requests of one turn share a fence. */
#pragma once

#include <stdint.h>

#include "sched/director/control/module.h"
#include "sched/director/control/reply.h"

struct director;

extern const struct director_module read_fence_module;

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

/* Whether read_fence_refuse() can take no more. */
bool read_fence_is_full(const struct director *d);
