/* Keeps a client from using a local node whose release is no longer supported.
 *
 * The first request on a connection asks for the node's status. Requests that only read follow it at
 * once, and their responses become errors if the node is too old. A change waits for the status,
 * because such a node would apply it. The status, stop and abort work with any node. */
#pragma once

#include "core/base/limits.h"
#include "core/proto/rpc.h"

struct release_check {
	bool is_required;    /* set on a new connection to a local node, with the rest zero */
	uint64_t request_id; /* of the status; 0 until it is sent */
	uint64_t exempt_id;  /* of the latest request that any node may serve */
	bool is_answered;
	bool is_awaited;   /* a change waits, so the status is not hidden from the client */
	char refusal[256]; /* empty unless the node is too old */
};

bool release_check_exempts(enum rpc_method method);
/* Whether the request must not be sent until the status has arrived. */
bool release_check_delays(const struct release_check *check, enum rpc_method method);
/* Call for every response. Returns true if the client should skip it. Otherwise it may turn the response
 * into an error, which borrows from `check`. */
bool release_check_take(struct release_check *check, uint64_t request_id,
			struct rpc_response *response);
