/* Queries asked on this node, and of whom an answer is still awaited.
 *
 * An asker gets many answers (FRAME_ANSWER) to one call, each [asked, over, sheet]: how many nodes were asked, whether this is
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

struct asked {
	struct id id;
	char name[NAME_MAX_LEN + 1];
};

struct query {
	struct event call; /* who asked */
	uint64_t time;     /* of its notice */
	uint64_t began_us, end_us;
	struct table awaited; /* places in `asked` */
	struct asked *asked;
	uint32_t count, room;
};

struct queries {
	struct query *at;
	uint32_t count;
};

void queries_fini(struct queries *q); /* zeroed is empty */
/* NULL: too many. Borrowed until the next call. */
struct query *queries_begin(struct queries *q, const struct event *call);
void query_ask(struct query *q, struct id who, const char *name);
/* It is said now, and waits so long. */
void query_said(struct query *q, const struct notice *n, uint64_t now_us);

/* A node's answer: told to who asked, unless it was told before. */
void queries_response(struct queries *q, const struct response *r, uint64_t now_us,
		      struct outbox *outbox);
/* Those whose time is over end. */
void queries_turn(struct queries *q, uint64_t now_us, struct outbox *outbox);
/* Who asked has gone. */
void queries_gone(struct queries *q, uint64_t link);
/* A query that was not said after all. */
void queries_take_back(struct queries *q, struct query *one);
uint64_t queries_deadline_us(const struct queries *q);

#endif
