/* Queries started on this node, and the nodes that have yet to respond to each.
 *
 * One request gets a stream of FRAME_RESPONSEs, each a query_progress (core/proto/node_rpc.h) with
 * a row for a node that responded. The last one lists the nodes that did not.
 *
 * Invariant: each target appears in one row, subject to QUERY_ROWS_MAX, and nothing follows the
 * last response. */
#pragma once

#include "core/base/id_map.h"
#include "core/machine/event.h"
#include "core/machine/outbox.h"
#include "core/proto/user_event.h"

#define QUERIES_MAX    16u   /* concurrent queries; more are refused */
#define QUERY_ROWS_MAX 4000u /* rows in the last response, which must fit in a frame */

struct query_target {
	struct id id;
	char name[NAME_MAX_LEN + 1];
};

struct query {
	struct event request;  /* the client's request frame, without its body */
	uint64_t lamport_time; /* matches responses to this query */
	uint64_t started_us, deadline_us;
	struct id_map pending; /* targets yet to respond: id to index in `targets` */
	struct query_target *targets;
	uint32_t target_count, target_capacity;
};

struct queries {
	struct query *items;
	uint32_t count;
};

void queries_fini(struct queries *queries); /* A zeroed struct is a valid empty set. */
/* Add a query without targets. Returns NULL at QUERIES_MAX. The pointer is valid until the next
 * queries_* call. */
struct query *queries_add(struct queries *queries, const struct event *request);
void query_add_target(struct query *query, struct id node, const char *name);
/* Record that the query was broadcast as `user_event`, and start its timeout. */
void query_start(struct query *query, const struct user_event *user_event, uint64_t now_us);

/* Relay a node's response to the client. Duplicates are ignored. */
void queries_handle_response(struct queries *queries, const struct query_response *response,
			     uint64_t now_us, struct outbox *outbox);
/* Finish the queries that have timed out. */
void queries_turn(struct queries *queries, uint64_t now_us, struct outbox *outbox);
/* Drop the queries of a client that has disconnected. */
void queries_client_closed(struct queries *queries, uint64_t link);
/* Sends no response. */
void queries_remove(struct queries *queries, struct query *query);
uint64_t queries_deadline_us(const struct queries *queries);
