/* The operator's program for events and queries (`event_handler`): run for each notice, EVENT_HANDLERS_RUNNING_MAX at one time, the others
 * wait their turn.
 *
 * witan-fetch runs it (core/proto/fetch.h), so that a program that hangs, floods or is not there costs this process nothing.
 *
 *              event_handlers_enqueue          a place is free          it ends, or is killed when its time is over
 *     (none) ---------------> WAITING ------------> RUNNING ----------------------------------------------> (none)
 *                                |  its time is over: a query that nobody waits for any more
 *                                +---------------------------------------------------------------> (none) */
#ifndef NET_NODE_EVENT_HANDLER_H
#define NET_NODE_EVENT_HANDLER_H

#include "core/machine/event.h"
#include "core/machine/outbox.h"
#include "core/proto/user_event.h"

#define EVENT_HANDLERS_RUNNING_MAX 4u              /* at one time: the machine has other work */
#define EVENT_HANDLERS_QUEUE_MAX   USER_EVENTS_MAX /* more are not run, and the log says so */
#define EVENT_HANDLER_TIMEOUT_MS   60000u /* of one that was begun by an event: then it is killed */

struct event_handler_run {
	struct user_event user_event; /* its texts are in `words` */
	char *strings;
	char origin_name[NAME_MAX_LEN + 1]; /* the name of where it was said */
	uint64_t deadline_us;
	uint64_t token; /* 0: it waits */
};

struct event_handlers {
	struct event_handler_run *runs; /* in the order they came */
	uint32_t count, running;
	uint64_t last_token;
};

/* What became of one. */
struct event_handler_result {
	struct event_handler_run run; /* the caller's now: event_handler_result_fini */
	uint8_t code;
	bool truncated;
	char text[QUERY_RESPONSE_SIZE_MAX +
		  1]; /* what it printed; or why it did not run, or did not end */
};

void event_handlers_fini(struct event_handlers *h); /* zeroed is empty */
/* False: too many wait. */
bool event_handlers_enqueue(struct event_handlers *h, const struct user_event *user_event,
			    const char *origin_name, uint64_t now_us);
/* Begins what can begin. `program`: with its arguments; `self`: this node's name. */
void event_handlers_turn(struct event_handlers *h, const char *program, const char *node_name,
			 uint64_t now_us, struct outbox *outbox);
/* An EVENT_FETCHED: true when something came to its end. */
bool event_handlers_take_result(struct event_handlers *h, const struct event *event,
				struct event_handler_result *out);
void event_handler_result_fini(struct event_handler_result *result);

#endif
