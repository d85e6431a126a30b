/* The responses that a client has received before the command has asked for them. Each answers one
 * request with the same method, node and arguments. cli/client/prefetch.h fills this. */
#pragma once

#include "core/proto/rpc.h"

struct prefetched_response;

/* All zero is empty. */
struct prefetched {
	struct prefetched_response *responses;
	uint32_t count, capacity;
	uint32_t claimed_count; /* of those that wait for prefetched_next() */
	size_t size;            /* of all bodies */
};

/* Copies the request's method, node and arguments, and the response. */
void prefetched_add(struct prefetched *p, const struct rpc_request *request,
		    const struct rpc_response *response);
/* Returns true if prefetched_next() will answer the request, with this id. */
bool prefetched_claim(struct prefetched *p, const struct rpc_request *request, uint64_t request_id);
/* The response is valid until prefetched_clear(). */
bool prefetched_next(struct prefetched *p, uint64_t *request_id, struct rpc_response *response);
void prefetched_clear(struct prefetched *p);
