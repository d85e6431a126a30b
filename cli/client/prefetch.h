/* Sends requests before their responses are needed, so that they overlap. A request is tried once.
 * If it fails, the caller later makes it in the usual way, which retries and reports. */
#pragma once

#include "cli/client/local.h"

/* No more than the HTTPS client sends at once. */
#define PREFETCH_MAX 32u

struct prefetch {
	struct {
		uint64_t id;
		struct buffer *response;
	} requests[PREFETCH_MAX];
	uint32_t count;
};

/* `response` is empty until the request has succeeded. The caller frees it. */
void prefetch_send(struct prefetch *prefetch, struct client *c, enum rpc_method method,
		   struct id node, struct bytes arguments, struct buffer *response);
/* Waits while responses keep arriving. Discards those to other requests. */
void prefetch_finish(struct prefetch *prefetch, struct client *c);
