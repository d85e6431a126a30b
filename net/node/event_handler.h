/* The operator's program for events and queries (`event_handler`): run for each notice, HANDLERS_MAX at one time, the others
 * wait their turn.
 *
 * witan-fetch runs it (core/proto/fetch.h), so that a program that hangs, floods or is not there costs this process nothing.
 *
 *              handlers_add          a place is free          it ends, or is killed when its time is over
 *     (none) ---------------> WAITING ------------> RUNNING ----------------------------------------------> (none)
 *                                |  its time is over: a query that nobody waits for any more
 *                                +---------------------------------------------------------------> (none) */
#ifndef NET_NODE_EVENT_HANDLER_H
#define NET_NODE_EVENT_HANDLER_H

#include "core/machine/event.h"
#include "core/machine/outbox.h"
#include "core/proto/user_event.h"

#define HANDLERS_MAX        4u          /* at one time: the machine has other work */
#define HANDLERS_WAIT_MAX   NOTICES_MAX /* more are not run, and the log says so */
#define EVENT_HANDLE_MAX_MS 60000u      /* of one that was begun by an event: then it is killed */

struct handling {
	struct notice notice; /* its texts are in `words` */
	char *words;
	char from[NAME_MAX_LEN + 1]; /* the name of where it was said */
	uint64_t end_us;
	uint64_t token; /* 0: it waits */
};

struct handlers {
	struct handling *at; /* in the order they came */
	uint32_t count, running;
	uint64_t tokens;
};

/* What became of one. */
struct handled {
	struct handling is; /* the caller's now: handled_fini */
	uint8_t code;
	bool cut;
	char text[RESPONSE_MAX + 1]; /* what it printed; or why it did not run, or did not end */
};

void handlers_fini(struct handlers *h); /* zeroed is empty */
/* False: too many wait. */
bool handlers_add(struct handlers *h, const struct notice *n, const char *from, uint64_t now_us);
/* Begins what can begin. `program`: with its arguments; `self`: this node's name. */
void handlers_turn(struct handlers *h, const char *program, const char *self, uint64_t now_us,
		   struct outbox *outbox);
/* An EVENT_FETCHED: true when something came to its end. */
bool handlers_ended(struct handlers *h, const struct event *e, struct handled *out);
void handled_fini(struct handled *h);

#endif
