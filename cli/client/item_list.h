/* Sends the requests for many jobs as lists (sched/shared/api/request_list.h), one list at a time.
 *
 * All requests have one idempotency key. The director combines it with each item's arguments, so an
 * item takes effect once, in whichever list it is sent again, or alone. */
#pragma once

#include "cli/client/pipeline.h"
#include "sched/shared/api/request_list.h"

/* Makes one request, and waits through a change of director. Uses the client's key. */
typedef struct rpc_response item_list_caller(struct client *c, enum rpc_method method,
					     struct bytes arguments);

/* Handles every item, with the outcome that `call` would have for that item alone. So `handle` also
 * gets the errors at which `call` gives up, and the pipeline's time limits do not apply. `handle` must
 * not use the client. */
void item_list_call_with(const struct pipeline *requests, struct client *c, item_list_caller *call);
/* The same with client_call(). */
void item_list_call(const struct pipeline *requests, struct client *c);

/* --- For a caller that sends the requests itself --- */

/* The items that have not been handled. Set `requests`, and zero the rest. */
struct item_list {
	const struct pipeline *requests;
	uint32_t items[REQUEST_LIST_MAX]; /* ascending; then come those from `next` on */
	uint32_t count, next;
	uint32_t sent_count; /* the first of `items` */
	bool is_refused;     /* so the items are sent alone */
};

uint32_t item_list_count_left(const struct item_list *list);
/* Encodes the arguments of the next request. An item must be left. */
MUST_USE enum err item_list_encode(struct item_list *list, struct buffer *out);
/* Passes the response to that request on to its items. */
void item_list_handle(struct item_list *list, const struct rpc_response *response);
/* Removes the first item that is left, and returns it. */
uint32_t item_list_take(struct item_list *list);
