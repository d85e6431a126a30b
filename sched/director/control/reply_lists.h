/* Collects the responses to the items of a list (sched/shared/api/request_list.h) into one.
 *
 * Each item has a reply_target of its own, so handlers need not know of lists. The list is answered
 * once all its items are. */
#pragma once

#include "core/machine/outbox.h"
#include "core/proto/rpc.h"
#include "sched/director/control/module.h"
#include "sched/director/model/pending_batch.h"

struct director;

extern const struct director_module reply_lists_module;

/* Starts a list of `size` items that is to be answered at `reply`. Returns false if there are too many.
 * Otherwise `list` is the argument of the next three functions. */
bool reply_lists_begin(struct director *d, const struct reply_target *reply, uint32_t size,
		       struct reply_target *list);
/* Where to respond to the next item. */
struct reply_target reply_lists_add_item(const struct reply_target *list);
/* Whether the response has no room for further answers. */
bool reply_lists_is_full(const struct reply_target *list);
/* Call after the last item has been added. */
void reply_lists_end(struct director *d, const struct reply_target *list);

/* Adds the response to the list of its request, or sends it if there is none. */
void reply_lists_respond(const struct reply_target *reply, struct rpc_response response,
			 struct outbox *outbox);

/* A list of long polls should not keep an answer from its client for long. Returns the `peer.link` of
 * the items of such a list, whose polls should end now, or 0 if there is none. */
uint64_t reply_lists_take_due(struct director *d);
uint64_t reply_lists_deadline_us(const struct director *d);
