/* Calls on their way: any node answers for the cluster.
 *
 * A call (core/proto/rpc.h) comes in from a program on the local socket or from another node that passed it on. The api
 * decides where it is answered: here, by this node's director or worker, or by another node, to which it is passed on
 * under a request number of ours; the answer comes back under the caller's. A call passed on too often, or to a peer
 * that goes away or stays silent, is answered with the exit code that says so.
 *
 * Who knows no director, although there may be one, is cut off from it, perhaps from nobody else: the call goes on through
 * another node. How often is bounded by its hops (core/proto/rpc.h), so that it ends where nobody directs.
 *
 * Invariant: every call taken is answered exactly once, unless its caller has gone. */
#ifndef NET_RPC_ROUTER_H
#define NET_RPC_ROUTER_H

#include "core/machine/event.h"
#include "core/machine/outbox.h"
#include "core/proto/rpc.h"

/* What the node knows when a call comes: whom to pass it to. */
struct router_view {
	bool is_director;  /* our director acts and serves */
	bool is_worker;    /* jobs run here */
	bool is_scheduler; /* we are a scheduler */
	struct id self;
	struct peer director;  /* id none: not known */
	struct peer scheduler; /* another living one; id none: there is none */
	struct peer relay;     /* who may know the director when we do not; id none: nobody */
	struct peer
		named_node; /* the node that the call names, when it is a living member; id none: it is not */
	const char *
		no_director_reason; /* a literal: why nobody directs, as far as we know; NULL: we do not */
};

enum router_target {
	ROUTER_HANDLED, /* passed on, or answered with a refusal */
	ROUTER_LOCAL,
	ROUTER_DIRECTOR,
	ROUTER_WORKER,
};

struct router;

/* `boot`: of this node. What was asked in another life of it is not taken for the answer to anything asked in this one. */
struct router *router_open(uint64_t boot);
void router_close(struct router *r);

/* Decodes a FRAME_REQUEST into `call` (borrowing from the event). */
MUST_USE enum err router_decode_request(const struct event *event, struct rpc_request *request);
/* Where the call is answered. ROUTER_HANDLED: it has been taken care of. */
enum router_target router_route(struct router *r, const struct event *event,
				const struct rpc_request *request, const struct router_view *view,
				struct outbox *outbox);
/* FRAME_RESPONSE for a call we passed on, EVENT_LINK, EVENT_WAKE. */
void router_step(struct router *r, const struct event *event, struct outbox *outbox);
uint64_t router_deadline_us(const struct router *r);

/* Another directs now than this node. What was asked of it as the director it answers soon, or, should it have lost its power
 * and its stream not know yet, never: who waits is told to ask again. */
void router_director_replaced(struct router *r, struct id node, uint64_t now_us);
/* A moment ago a stream to that node fell, and none has come up since. */
bool router_is_unreachable(const struct router *r, struct id node, uint64_t now_us);

/* Answers the call in `e`. `why` may be NULL when code is 0. */
void router_respond(const struct event *event, uint8_t code, struct bytes body, const char *error,
		    struct outbox *outbox);

#endif
