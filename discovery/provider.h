/* The interface between the poller and one discovery API. */
#pragma once

#include "core/proto/fetch.h"

struct poller;

struct provider_ops {
	const char *name; /* the mechanism's name in logs and listings */
	/* Send the first request of a poll, or end the poll. */
	void (*begin_poll)(void *context, struct poller *poller);
	/* Handle the response to the last request: send the next one, or end the poll. */
	void (*handle_response)(void *context, struct poller *poller,
				struct fetch_response *response);
	void (*close)(void *context);
};

struct discovery_provider {
	const struct provider_ops *ops;
	void *context;
	/* What is being searched for. The provider owns the string, and may rewrite it in place. */
	const char *target;
};
