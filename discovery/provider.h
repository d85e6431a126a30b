/* What a survey needs to know of an API: what is asked first, what follows from an answer. One file for each. */
#ifndef DISCOVERY_PROVIDER_H
#define DISCOVERY_PROVIDER_H

#include "core/proto/fetch.h"

struct poller;

struct provider_ops {
	const char *name; /* the mechanism's */
	/* A round begins: asks its first question, or ends it. */
	void (*begin_poll)(void *context, struct poller *poller);
	/* The answer to the question asked last: asks the next, or ends the round. */
	void (*handle_response)(void *context, struct poller *poller,
				struct fetch_response *response);
	/* What is being looked for, in the operator's words. */
	const char *(*describe_target)(const void *context);
	void (*close)(void *context);
};

struct discovery_provider {
	const struct provider_ops *ops;
	void *context;
};

#endif
