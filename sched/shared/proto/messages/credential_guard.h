/* The first message of each connection from an agent whose DynamoDB credentials a job could fetch.
 * It has the form of those in keeper_protocol.h, and applies to isolated jobs and to the launcher's.
 * A keeper that cannot keep those from the credentials says in LIST_END that it cannot run them. */
#pragma once

#include "core/base/addr.h"
#include "core/base/bytes.h"

/* UPGRADE_FROM(0.6.0): its keeper ignores this, and runs jobs unguarded until it is idle. Delete this
 * comment. */
#define KEEPER_CREDENTIAL_GUARD 102u /* not an enum keeper_message_type */

#define GUARD_ENDPOINTS_MAX     8u
/* With the words around it, it fits a self-test's detail. */
#define GUARD_REMEDY_MAX 96u

struct denied_endpoint {
	struct addr addr;
};

struct credential_guard {
	uint32_t type; /* KEEPER_CREDENTIAL_GUARD */
	struct denied_endpoint endpoints[GUARD_ENDPOINTS_MAX];
	uint32_t endpoint_count;
	/* What to change, if denying those is not enough; else "". */
	char remedy[GUARD_REMEDY_MAX];
};

MUST_USE enum err credential_guard_encode(const struct credential_guard *message,
					  struct buffer *out);
/* Fails for every other message. */
MUST_USE enum err credential_guard_decode(struct bytes body, struct credential_guard *out);
