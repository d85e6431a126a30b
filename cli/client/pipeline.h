/* Sends one request for each of many items, several at a time, across changes of
 * director and restarts of the agent. No two items of a keyed method may have the same arguments,
 * because all share one key. */
#pragma once

#include "cli/client/local.h"

struct pipeline {
	enum rpc_method method;
	uint32_t item_count;
	int64_t deadline_ms; /* monotonic; 0 for none */
	int64_t outage_ms;   /* give up after this long without an answer; 0 for never */
	/* Send the items as lists (cli/client/item_list.h). The method must be repeatable or keyed. */
	bool sends_lists;
	void *context;
	enum err (*encode)(void *context, uint32_t item, struct buffer *arguments);
	/* Gets a retryable error only if the request may have taken effect and cannot be repeated.
	 * Returns false to have the request sent again. */
	bool (*handle)(void *context, uint32_t item, const struct rpc_response *response);
};

/* Returns EXIT_OK once every item is handled, or an exit code with the client's `error` set. */
MUST_USE int pipeline_run(const struct pipeline *pipeline, struct client *c);
