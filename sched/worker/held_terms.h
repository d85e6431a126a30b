/* The latest lease terms (sched/shared/proto/messages/lease_terms.h), on their way from the director to the keeper,
 * and the keeper's confirmation on its way back. */
#pragma once

#include "sched/shared/proto/messages/worker_protocol.h"

struct held_terms {
	struct lease_terms terms; /* borrows from `graces` */
	struct buffer graces;
	uint64_t sent_us; /* of the request that they answer */
	/* The latest change of the extension. Serials count within one director's epoch. */
	struct fence fence;
	uint64_t serial;
	uint64_t serial_sent_us; /* `sent_us` of the first grant with that serial */
	bool is_confirmed;
};

void held_terms_init(struct held_terms *held);
void held_terms_fini(struct held_terms *held);
/* Take the terms of a grant, unless later ones have overtaken it. Returns whether the keeper needs
 * them. */
bool held_terms_update(struct held_terms *held, const struct lease_grant *grant);
/* The keeper has applied the terms of `sent_us`. Returns whether that is news to the director. */
bool held_terms_confirm(struct held_terms *held, uint64_t sent_us);
/* For a lease request to the director with this fence; 0 if there is none. */
uint64_t held_terms_confirmed_serial(const struct held_terms *held, struct fence fence);
