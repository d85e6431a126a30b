/* This node's handling of user events and queries (core/proto/user_event.h).
 *
 * An event is logged, added to the event history and passed to the `event_handler` program. The
 * node responds to built-in queries itself and passes other queries to that program. */
#ifndef NET_NODE_USER_EVENTS_H
#define NET_NODE_USER_EVENTS_H

#include "net/node/event_handler.h"
#include "net/node/query.h"

/* `load` queries that can wait for one read of /proc/loadavg. Further ones get an error. */
#define LOAD_QUERIES_MAX 16u

struct user_events {
	struct queries queries;
	struct event_handlers handlers;
	/* Shallow copies: name, selector and payload must not be used. */
	struct user_event load_queries[LOAD_QUERIES_MAX];
	uint32_t load_query_count;
};

void user_events_fini(struct user_events *state); /* A zeroed struct is a valid empty state. */

#endif
