/* Queries asked on this node, and of whom an answer is still awaited.
 *
 * An asker gets many answers (FRAME_RESPONSE) to one call, each [asked, over, sheet]: how many nodes were asked, whether this is
 * the last, and rows of who answered what. The last has the rows of those who did not.
 *
 * Invariant: a row comes once for each node that was asked, and nothing comes behind the last. */
#ifndef NET_NODE_QUERY_H
#define NET_NODE_QUERY_H

#include "core/base/id_map.h"
#include "core/machine/event.h"
#include "core/machine/outbox.h"
#include "core/proto/user_event.h"

#define QUERIES_MAX    16u   /* at one time: more are refused */
#define QUERY_ROWS_MAX 4000u /* of those who did not answer: a frame holds them */

struct query_target {
	struct id id;
	char name[NAME_MAX_LEN + 1];
};

struct query {
	struct event request;  /* who asked */
	uint64_t lamport_time; /* of its notice */
	uint64_t started_us, deadline_us;
	struct id_map pending; /* places in `asked` */
	struct query_target *targets;
	uint32_t target_count, target_capacity;
};

struct queries {
	struct query *items;
	uint32_t count;
};

void queries_fini(struct queries *queries); /* zeroed is empty */
/* NULL: too many. Borrowed until the next call. */
struct query *queries_add(struct queries *queries, const struct event *request);
void query_add_target(struct query *query, struct id node, const char *name);
/* It is said now, and waits so long. */
void query_start(struct query *query, const struct user_event *user_event, uint64_t now_us);

/* A node's answer: told to who asked, unless it was told before. */
void queries_handle_response(struct queries *queries, const struct query_response *response,
			     uint64_t now_us, struct outbox *outbox);
/* Those whose time is over end. */
void queries_turn(struct queries *queries, uint64_t now_us, struct outbox *outbox);
/* Who asked has gone. */
void queries_client_closed(struct queries *queries, uint64_t link);
/* A query that was not said after all. */
void queries_cancel(struct queries *queries, struct query *query);
uint64_t queries_deadline_us(const struct queries *queries);

#endif
