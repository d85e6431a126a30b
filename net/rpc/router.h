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
struct api_map {
	bool directing; /* our director acts and serves */
	bool worker;    /* jobs run here */
	bool schedules; /* we are a scheduler */
	struct id self;
	struct peer director;  /* id none: not known */
	struct peer scheduler; /* another living one; id none: there is none */
	struct peer relay;     /* who may know the director when we do not; id none: nobody */
	struct peer
		named; /* the node that the call names, when it is a living member; id none: it is not */
	const char *why; /* a literal: why nobody directs, as far as we know; NULL: we do not */
};

enum api_where {
	API_DONE, /* passed on, or answered with a refusal */
	API_HERE,
	API_DIRECTOR,
	API_WORKER,
};

struct api;

/* `boot`: of this node. What was asked in another life of it is not taken for the answer to anything asked in this one. */
struct api *api_open(uint64_t boot);
void api_close(struct api *a);

/* Decodes a FRAME_CALL into `call` (borrowing from the event). */
MUST_USE enum err api_read(const struct event *e, struct call *call);
/* Where the call is answered. API_DONE: it has been taken care of. */
enum api_where api_route(struct api *a, const struct event *e, const struct call *call,
			 const struct api_map *map, struct outbox *outbox);
/* FRAME_ANSWER for a call we passed on, EVENT_LINK, EVENT_WAKE. */
void api_step(struct api *a, const struct event *e, struct outbox *outbox);
uint64_t api_deadline_us(const struct api *a);

/* Another directs now than this node. What was asked of it as the director it answers soon, or, should it have lost its power
 * and its stream not know yet, never: who waits is told to ask again. */
void api_replaced(struct api *a, struct id node, uint64_t now_us);
/* A moment ago a stream to that node fell, and none has come up since. */
bool api_is_away(const struct api *a, struct id node, uint64_t now_us);

/* Answers the call in `e`. `why` may be NULL when code is 0. */
void api_answer(const struct event *e, uint8_t code, struct bytes body, const char *why,
		struct outbox *outbox);

#endif
