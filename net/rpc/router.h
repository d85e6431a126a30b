/* The RPC router, which lets a client send any request to any node.
 *
 * A request (core/proto/rpc.h) arrives from the local socket or from a node that forwarded it. The
 * router decides whether this node, its director, its worker or another node handles it. A
 * forwarded request gets a new id, and the response is relayed under the caller's id. If the hop
 * limit is reached, or the peer disconnects or times out, the router responds with an error.
 *
 * A node that knows no director may merely be partitioned from it, so it relays the request through
 * another node. The hop limit ends the search when there really is no director.
 *
 * A local client's ROUTE_NODE request goes through another member if the link to its node is down.
 * Those that only read are sent again if they were in flight. That member forwards directly,
 * so the path has two hops. Other methods that name a node are not relayed.
 *
 * Invariant: every request that the router takes gets exactly one response, unless the caller has
 * disconnected. */
#pragma once

#include "core/machine/event.h"
#include "core/machine/outbox.h"
#include "core/proto/rpc.h"

/* The node's knowledge of the cluster when a request arrives. An unknown peer has the id none. */
struct router_view {
	bool is_director; /* this node is the director and is serving */
	bool is_worker;   /* this node runs jobs */
	bool is_scheduler;
	struct id self;
	struct peer director;
	struct peer scheduler; /* another live scheduler */
	struct peer relay;     /* a node that may know the director when we do not */
	/* the member that the request names */
	struct peer named_node;
	struct peer named_relay; /* a member that may reach it; none if it is dead */
	/* borrowed for the call; NULL if the cause is unknown */
	const char *no_director_reason;
};

enum router_target {
	ROUTER_HANDLED, /* forwarded or refused; nothing is left to do */
	ROUTER_LOCAL,
	ROUTER_DIRECTOR,
	ROUTER_WORKER,
};

struct router;

/* The node's boot number seeds the request ids, so that a response to a request from an earlier
 * boot cannot match a new one. */
struct router *router_open(uint64_t boot);
void router_close(struct router *r);

/* Decode a FRAME_REQUEST. The result borrows from `event`. For a local client, the uid is the one
 * that the kernel reported. */
MUST_USE enum err router_decode_request(const struct event *event, struct rpc_request *request);
/* Return the local component that must handle the request, or else forward or refuse it. */
enum router_target router_route(struct router *r, const struct event *event,
				const struct rpc_request *request, const struct router_view *view,
				struct outbox *outbox);
/* Handle the FRAME_RESPONSE to a forwarded request, an EVENT_LINK or an EVENT_WAKE. */
void router_step(struct router *r, const struct event *event, struct outbox *outbox);
uint64_t router_deadline_us(const struct router *r);
/* Tell the caller of a forwarded request to retry, because its frame will not be sent. Returns false
 * if the request is not one of those. */
bool router_refuse_unsent(struct router *r, uint64_t request_id, const char *error,
			  struct outbox *outbox);

/* Keep the request in `event`, and send `question` to the director, even if that is this node. If
 * no answer arrives, the caller gets the same error as for a forwarded request. */
void router_hold(struct router *r, const struct event *event, const struct rpc_request *question,
		 const struct router_view *view, struct outbox *outbox);

struct released_request {
	struct event event;         /* the held request, at the current time */
	struct buffer body;         /* of `event`; the caller frees it */
	struct rpc_response answer; /* borrows from the FRAME_RESPONSE */
};

/* Returns true if the FRAME_RESPONSE in `event` answers the question of a held request. */
bool router_release(struct router *r, const struct event *event, struct released_request *out);

/* Shorten the timeout of requests forwarded to `node`, which is no longer the director. It will
 * respond soon or, if it lost power, never. On expiry the callers are told to retry. */
void router_director_replaced(struct router *r, struct id node, uint64_t now_us);
/* Send a request whose response is ignored. A link event follows if the link is new or dead. */
void router_probe(struct router *r, const struct peer *to, enum link_purpose purpose,
		  struct outbox *outbox);
/* True if a link to `node` went down recently and none has come up since. */
bool router_is_unreachable(const struct router *r, struct id node, uint64_t now_us);
/* Likewise, but however long ago. `node` must not be none. */
bool router_last_link_failed(const struct router *r, struct id node);

/* Respond to the request in `event`. `error` must be NULL if `code` is 0. */
void router_respond(const struct event *event, uint8_t code, struct bytes body, const char *error,
		    struct outbox *outbox);
void router_respond_with(const struct event *event, const struct rpc_response *response,
			 struct outbox *outbox);
/* Respond with a non-zero exit code, a message and no body. */
void router_respond_error(const struct event *event, uint8_t code, const char *error,
			  struct outbox *outbox);
/* Refuse a request whose arguments cannot be decoded. */
void router_respond_unreadable(const struct event *event, struct outbox *outbox);
