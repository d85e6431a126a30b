/* This node's handling of user events and queries (core/proto/user_event.h).
 *
 * An event is logged, added to the event history and passed to the handlers: the `event_handler`
 * program and each `witan watch --serf-events`. The node responds to built-in queries itself and
 * passes other queries to the handlers. */
#pragma once

#include "core/proto/rpc.h"
#include "net/node/event_handler.h"
#include "net/node/query.h"

/* `load` queries that can wait for one read of /proc/loadavg. Further ones get an error. */
#define LOAD_QUERIES_MAX   16u
#define EVENT_WATCHERS_MAX 8u

struct user_events {
	struct queries queries;
	struct event_handlers handlers[1 + EVENT_WATCHERS_MAX]; /* the first is `event_handler` */
	/* Gossip reorders events, so those after a gap in the Lamport times wait briefly. */
	struct event_handlers held;
	uint64_t held_until_us, lamport_time;
	uint64_t released_time; /* the highest Lamport time that has left `held` */
	/* Shallow copies: name, selector and payload must not be used. */
	struct user_event load_queries[LOAD_QUERIES_MAX];
	uint32_t load_query_count;
};

void user_events_fini(struct user_events *state); /* A zeroed struct is a valid empty state. */

struct node;

/* Handle a gossiped event or query response, an I/O completion, a client disconnect or a timer. */
void user_events_step(struct node *n, const struct event *event);
/* Handle an RPC_USER_EVENT. */
void user_events_handle_request(struct node *n, const struct event *event,
				const struct rpc_request *request);
/* Handle an RPC_EVENT_TAKE or RPC_EVENT_DONE. */
void user_events_handle_watcher(struct node *n, const struct event *event,
				const struct rpc_request *request);
/* The queue of the watcher on this link, or NULL. Link 0 finds an unused queue. */
struct event_handlers *user_events_find_watcher(struct user_events *state, uint64_t link);
uint64_t user_events_deadline_us(const struct user_events *state);
