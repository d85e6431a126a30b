/* Sends many requests at once before the command needs them, so that they share round trips. The
 * command then makes the same requests one by one, and the client answers them from memory.
 *
 * A request is tried once. If it fails or is left out, the command's own request goes to the cluster,
 * and retries and reports as usual. So a prefetch must be a read that changes nothing. */
#pragma once

#include "cli/client/local.h"

/* The jobs or archives whose requests are worth sending together. */
#define PREFETCH_BATCH_MAX 256u

struct prefetch;

/* Gets a successful response, and may add the requests that depend on it. */
typedef void prefetch_handler(struct prefetch *prefetch, void *context,
			      const struct rpc_response *response);

struct prefetch_request {
	enum rpc_method method;
	struct id node;
	struct bytes arguments;
	size_t data_size_max;     /* of the output or archive in its response */
	prefetch_handler *handle; /* optional */
	void *context;
};

struct prefetch *prefetch_open(struct client *c);
/* Copies the arguments. */
void prefetch_add(struct prefetch *prefetch, struct prefetch_request request);
/* Sends the requests, and waits while responses keep arriving. Discards those to other requests. */
void prefetch_run(struct prefetch *prefetch);
/* The same for responses that a user is waiting to see. It leaves out those that are much slower than the
 * others, such as a frozen worker's. */
void prefetch_run_without_stragglers(struct prefetch *prefetch);
/* Forgets the responses that the command has not asked for, before they are out of date. */
void prefetch_close(struct prefetch *prefetch);

struct client *prefetch_client(const struct prefetch *prefetch);
