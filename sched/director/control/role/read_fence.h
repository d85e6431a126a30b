/* Leadership checks for responses that write nothing.
 *
 * A fence asks the store to confirm that this node still leads, like Raft's ReadIndex. Lease
 * grants and "no such job" responses wait for a fence that started after their request arrived.
 * All requests of one turn share a fence. */
#ifndef SCHED_DIRECTOR_CONTROL_ROLE_READ_FENCE_H
#define SCHED_DIRECTOR_CONTROL_ROLE_READ_FENCE_H

#include <stdbool.h>
#include <stdint.h>

#include "core/machine/outbox.h"

struct director;

struct read_fence_state {
	bool requested;
	uint64_t last_token;
};

/* Ask for a fence at the end of this turn. */
void read_fence_request(struct director *d);

/* Start the requested fence and return the token that NOTIFY_FENCED will carry. Returns 0 if
 * none was requested. */
uint64_t read_fence_start(struct director *d, struct outbox *outbox);

void read_fence_cancel(struct director *d);

#endif
