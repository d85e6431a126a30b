/* Runs the operator's `event_handler` program once for each user event or query, with limited
 * concurrency. Events of one name run one at a time. A watcher has such a queue too, but takes the
 * runs itself.
 *
 * witan-fetch executes the program (core/proto/fetch.h), so a handler that hangs, floods its output
 * or is missing cannot affect the agent.
 *
 *           enqueue          a slot is free           exits, or is killed at its timeout
 *   (none) --------> QUEUED ---------------> RUNNING -----------------------------------> (none)
 *                       |   the query expires, or the setting is cleared
 *                       +---------------------------------------------------------------> (none) */
#pragma once

#include "core/machine/event.h"
#include "core/machine/outbox.h"
#include "core/proto/user_event.h"

#define EVENT_HANDLERS_RUNNING_MAX 4u /* Kept low, so that handlers do not compete with jobs. */
/* Includes running handlers. Beyond this the handler is skipped, with a warning. */
#define EVENT_HANDLERS_QUEUE_MAX USER_EVENTS_MAX
/* Run time limit for events. A query has its own timeout. */
#define EVENT_HANDLER_TIMEOUT_MS 60000u

struct event_handler_run {
	struct user_event user_event; /* its name, selector and payload must not be used */
	char name[NAME_MAX_LEN + 1], payload[USER_EVENT_SIZE_MAX + 1];
	char origin_name[NAME_MAX_LEN + 1]; /* the node that sent the event */
	uint64_t deadline_us;
	uint64_t token;   /* of the fetch effect; 0 while queued */
	bool is_answered; /* another handler has responded to this query */
};

struct event_handlers {
	struct event_handler_run *runs; /* in arrival order, except that each sender's are sorted */
	uint32_t count, running;
	uint64_t last_token;
	uint64_t link; /* of the watcher, or 0 */
};

struct event_handler_result {
	struct event_handler_run run;
	uint8_t code;
	bool truncated;
	/* The program's output, or an error message if it did not start or finish. */
	char text[QUERY_RESPONSE_SIZE_MAX + 1];
};

void event_handlers_fini(struct event_handlers *h); /* A zeroed struct is a valid empty queue. */
struct event_handler_run event_handler_run_make(const struct user_event *user_event,
						const char *origin_name, uint64_t now_us);
/* Queue a copy of `run`. Returns false if the queue is full. */
bool event_handlers_enqueue(struct event_handlers *h, const struct event_handler_run *run);
void event_handlers_drop(struct event_handlers *h, uint32_t index);
/* Start queued runs while slots are free. `program` includes its arguments. */
void event_handlers_turn(struct event_handlers *h, const char *program, const char *node_name,
			 uint64_t now_us, struct outbox *outbox);
/* Handle an EVENT_FETCHED. Returns true and fills `out` if it completes one of the runs. */
bool event_handlers_take_result(struct event_handlers *h, const struct event *event,
				struct event_handler_result *out);
