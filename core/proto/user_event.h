/* A notice: a few words that a person has every node hear, once. An event is only heard; a query is answered, too.
 *
 * (origin, boot, time) names one notice for ever: a node counts anew with each boot. What is typed, and what comes from
 * others, is held to the same rules: user_event_validate(). */
#ifndef CORE_PROTO_USER_EVENT_H
#define CORE_PROTO_USER_EVENT_H

#include <stdbool.h>
#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/err.h"
#include "core/base/id.h"
#include "core/base/limits.h"
#include "core/base/pack.h"

struct user_event {
	struct id origin;      /* the node where it was said, */
	uint64_t boot;         /* its life, */
	uint64_t lamport_time; /* and Lamport's time: later than all that this node had heard */
	uint32_t uid;          /* who said it there */
	uint32_t age_ms;       /* since then, but for its time on the wire */
	uint32_t wait_ms;      /* a query: how long answers are waited for; 0: an event */
	struct bytes name;
	struct bytes selector; /* whom it is for, as core/config/selector.h has it; empty: all */
	struct bytes payload;
};

/* What a node answers to a query. */
struct query_response {
	struct id origin; /* with the next two: which query */
	uint64_t boot;
	uint64_t lamport_time;
	struct id from;
	uint8_t code;   /* 0: well; else what the program that was to answer ended with */
	bool truncated; /* there was more */
	struct bytes payload;
};

static inline bool user_event_is_query(const struct user_event *event)
{
	return event->wait_ms > 0;
}

/* A sentence for who typed it; NULL when all is well. */
const char *user_event_validate(const struct user_event *event);

/* What an answer takes of a datagram beside its text. */
#define QUERY_RESPONSE_OVERHEAD 72u

/* One array each; the cursor, or the pack, says what went wrong. */
void user_event_encode(struct pack *p, const struct user_event *event);
void user_event_decode(struct unpack *u, struct user_event *out); /* borrows */
void query_response_encode(struct pack *p, const struct query_response *response);
void query_response_decode(struct unpack *u, struct query_response *out); /* borrows */

#endif
