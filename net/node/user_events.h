/* What people have all nodes hear (core/proto/user_event.h), on this node: an event is a line in the log and in `witan events`; a query is
 * answered by the node itself, when it knows its name, else by the operator's program, which hears events, too. */
#ifndef NET_NODE_USER_EVENTS_H
#define NET_NODE_USER_EVENTS_H

#include "net/node/event_handler.h"
#include "net/node/query.h"

#define LOAD_QUERIES_MAX                                                                           \
	16u /* questions for the load that wait for one look at it: more are answered that it is not known */

struct user_events {
	struct queries queries;
	struct event_handlers handlers;
	struct user_event load_queries[LOAD_QUERIES_MAX]; /* without their texts */
	uint32_t load_query_count;
};

void user_events_fini(struct user_events *state); /* zeroed is empty */

#endif
