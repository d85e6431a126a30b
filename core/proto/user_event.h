/* A notice: a few words that a person has every node hear, once. An event is only heard; a query is answered, too.
 *
 * (origin, boot, time) names one notice for ever: a node counts anew with each boot. What is typed, and what comes from
 * others, is held to the same rules: notice_wrong(). */
#ifndef CORE_PROTO_USER_EVENT_H
#define CORE_PROTO_USER_EVENT_H

#include <stdbool.h>
#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/err.h"
#include "core/base/id.h"
#include "core/base/limits.h"
#include "core/base/pack.h"

struct notice {
	struct id origin; /* the node where it was said, */
	uint64_t boot;    /* its life, */
	uint64_t time;    /* and Lamport's time: later than all that this node had heard */
	uint32_t uid;     /* who said it there */
	uint32_t age_ms;  /* since then, but for its time on the wire */
	uint32_t wait_ms; /* a query: how long answers are waited for; 0: an event */
	struct bytes name;
	struct bytes on; /* whom it is for, as core/config/selector.h has it; empty: all */
	struct bytes text;
};

/* What a node answers to a query. */
struct response {
	struct id asker; /* with the next two: which query */
	uint64_t boot;
	uint64_t time;
	struct id from;
	uint8_t code; /* 0: well; else what the program that was to answer ended with */
	bool cut;     /* there was more */
	struct bytes text;
};

static inline bool notice_is_query(const struct notice *n)
{
	return n->wait_ms > 0;
}

/* A sentence for who typed it; NULL when all is well. */
const char *notice_wrong(const struct notice *n);

/* What an answer takes of a datagram beside its text. */
#define RESPONSE_OVERHEAD 72u

/* One array each; the cursor, or the pack, says what went wrong. */
void notice_put(struct pack *p, const struct notice *n);
void notice_get(struct unpack *u, struct notice *out); /* borrows */
void response_put(struct pack *p, const struct response *r);
void response_get(struct unpack *u, struct response *out); /* borrows */

#endif
