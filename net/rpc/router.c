/* RPC routing, and the table of forwarded requests. */
#include "net/rpc/router.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/limits.h"
#include "core/base/must.h"
#include "core/base/request_table.h"
#include "core/machine/respond.h"

#define UNREACHABLE_MAX 16u /* when full, the oldest entry is replaced */
/* Time left for a replaced director to respond to requests already sent to it. */
#define REPLACED_GRACE_US  UINT64_C(1000000)
#define UNREACHABLE_TTL_US UINT64_C(10000000)
/* Anyone with a made-up token can have a request held, so these get only a part of the table. */
#define HELD_MAX       1024u
#define HELD_BYTES_MAX (16u * FRAME_MAX)
/* The largest request that is kept for a second route. Valid ROUTE_NODE requests are far smaller. */
#define RESEND_BYTES_MAX 512u

static const char NO_DIRECTOR[] = "no director now";

/* A forwarded request that awaits its response. */
struct forward {
	uint32_t slot;
	uint64_t request_id; /* the id that we assigned */
	struct peer to;
	struct peer from;
	enum link_purpose purpose; /* of the caller's link */
	uint64_t caller_request_id;
	uint64_t deadline_us;
	bool to_director; /* the method is one that the director serves */
	bool replaced;    /* `to` is no longer the director */
	/* Replaces the message of an EXIT_NO_DIRECTOR response. Owned; may be NULL. */
	char *no_director_reason;
	struct buffer held;   /* the caller's request, if a question was sent in its place */
	struct buffer resend; /* if not empty, goes to `fallback` when the link to `to` fails */
	struct peer fallback;
};

/* A node whose link went down recently. */
struct unreachable_node {
	struct id node; /* none marks a free slot */
	uint64_t expires_us;
	bool probed;
};

struct router {
	struct request_table forwards; /* the subject is our request id */
	uint32_t held_count;
	size_t held_bytes;
	uint64_t next_request_id;
	struct unreachable_node unreachable[UNREACHABLE_MAX];
};

struct router *router_open(uint64_t boot)
{
	struct router *r = must_calloc(1, sizeof(*r));

	request_table_init(&r->forwards, FORWARDS_MAX);
	r->next_request_id = (boot << 32) + 1;
	return r;
}

enum err router_decode_request(const struct event *event, struct rpc_request *request)
{
	must(event->kind == EVENT_FRAME);
	must(event->frame.type == FRAME_REQUEST);

	enum err err = rpc_request_decode(event->frame.body, request);
	if (err)
		return err;
	/* Ignore the uid that a local client claims, and use the socket's peer credentials. */
	if (event->frame.purpose == PURPOSE_LOCAL) {
		request->uid = event->frame.uid;
		request->local_role = 0;
		snprintf(request->account, sizeof(request->account), "%s",
			 event->frame.account ? event->frame.account : "");
	}
	return OK;
}

void router_respond(const struct event *event, uint8_t code, struct bytes body, const char *error,
		    struct outbox *outbox)
{
	const struct rpc_response response = {
		.code = code, .body = body, .error = bytes_str(error ? error : "")};

	must(code != 0 || !error);
	router_respond_with(event, &response, outbox);
}

void router_respond_with(const struct event *event, const struct rpc_response *response,
			 struct outbox *outbox)
{
	must(event->kind == EVENT_FRAME);
	outbox_respond(outbox, &event->frame.peer, event->frame.purpose, event->frame.request_id,
		       *response);
}

void router_respond_error(const struct event *event, uint8_t code, const char *error,
			  struct outbox *outbox)
{
	router_respond(event, code, (struct bytes){0}, error, outbox);
}

static void respond_unsupported(const struct event *event, const char *error, struct outbox *outbox)
{
	const struct rpc_response response = {
		.code = EXIT_USAGE, .error = bytes_str(error), .kind = RPC_ERROR_UNSUPPORTED};

	router_respond_with(event, &response, outbox);
}

void router_respond_unreadable(const struct event *event, struct outbox *outbox)
{
	respond_unsupported(event, "the request could not be read", outbox);
}

static struct buffer forward_take_held(struct router *r, struct forward *forward)
{
	struct buffer held = forward->held;

	r->held_count -= held.len > 0;
	r->held_bytes -= held.len;
	forward->held = (struct buffer){0};
	return held;
}

/* Respond for a peer that has not. It may have acted on the request, unless that was held here. */
static void forward_fail(const struct forward *forward, uint8_t code, const char *error,
			 struct outbox *outbox)
{
	const struct rpc_response response = {
		.code = code,
		.error = bytes_str(error),
		.kind = forward->held.len ? RPC_ERROR_OTHER : RPC_ERROR_OUTCOME_UNKNOWN};

	outbox_respond(outbox, &forward->from, forward->purpose, forward->caller_request_id,
		       response);
}

static void forward_remove(struct router *r, struct forward *forward)
{
	struct buffer held = forward_take_held(r, forward);

	buffer_fini(&held);
	buffer_fini(&forward->resend);
	request_table_remove(&r->forwards, forward->slot);
	free(forward->no_director_reason);
	free(forward);
}

void router_close(struct router *r)
{
	struct forward *forward;

	if (!r)
		return;
	while ((forward = request_table_find_due(&r->forwards, UINT64_MAX)))
		forward_remove(r, forward);
	request_table_fini(&r->forwards);
	free(r);
}

static struct forward *forward_with_id(const struct router *r, uint64_t request_id)
{
	return request_table_find(&r->forwards, request_table_key(request_id));
}

static void refuse_at_limit(const struct event *event, struct outbox *outbox)
{
	char error[96];

	snprintf(error, sizeof(error),
		 "the node is at its limit of %u forwarded requests; try again", FORWARDS_MAX);
	router_respond_error(event, EXIT_NO_DIRECTOR, error, outbox);
}

static void forward_request(struct router *r, const struct event *event,
			    const struct rpc_request *request, const struct peer *to,
			    const char *no_director_reason, struct outbox *outbox)
{
	bool to_director = rpc_method_route(request->method) == ROUTE_DIRECTOR;
	bool names_node = !to_director && !id_is_none(request->node);

	if (request->hops >= RPC_HOPS_MAX) {
		router_respond_error(event, EXIT_NO_DIRECTOR,
				     no_director_reason ? no_director_reason : NO_DIRECTOR, outbox);
		return;
	}
	if (r->forwards.count == FORWARDS_MAX) {
		refuse_at_limit(event, outbox);
		return;
	}
	struct forward *forward = must_malloc(sizeof(*forward));

	*forward = (struct forward){
		.request_id = r->next_request_id++,
		.to = *to,
		.from = event->frame.peer,
		.purpose = event->frame.purpose,
		.caller_request_id = event->frame.request_id,
		.deadline_us = event->now_us + FORWARD_TIMEOUT_MS * UINT64_C(1000),
		.to_director = to_director,
		.no_director_reason = no_director_reason ? strdup(no_director_reason) : NULL,
	};
	forward->slot = request_table_add(
		&r->forwards, forward, request_table_key(forward->request_id), forward->from.link);
	request_table_set_deadline(&r->forwards, forward->slot, forward->deadline_us);

	struct rpc_request forwarded = *request;
	AUTO_BUFFER encoded = BUFFER_INIT(FRAME_MAX);

	forwarded.hops++;
	if (rpc_request_encode(&forwarded, &encoded) != OK) {
		forward_remove(r, forward);
		router_respond_error(event, EXIT_USAGE, "the request is too large", outbox);
	} else {
		outbox_frame(outbox, to, names_node ? PURPOSE_BULK : PURPOSE_RPC, FRAME_REQUEST,
			     forward->request_id, outbox_adopt(outbox, &encoded));
	}
}

bool router_refuse_unsent(struct router *r, uint64_t request_id, const char *error,
			  struct outbox *outbox)
{
	struct forward *forward = forward_with_id(r, request_id);

	if (!forward)
		return false;
	outbox_respond(outbox, &forward->from, forward->purpose, forward->caller_request_id,
		       (struct rpc_response){.code = EXIT_NO_DIRECTOR, .error = bytes_str(error)});
	forward_remove(r, forward);
	return true;
}

void router_probe(struct router *r, const struct peer *to, enum link_purpose purpose,
		  struct outbox *outbox)
{
	const struct rpc_request probe = {
		.method = RPC_COORDINATE, .node = to->id, .hops = 1, .arguments = RPC_NO_ARGUMENTS};

	outbox_send_request(outbox, to, purpose, r->next_request_id++, &probe);
}

/* Dial an unreachable node, once per mark. The link event clears or renews the mark, so that no
 * client has to wait for the dial. */
static void probe_link(struct router *r, const struct peer *to, struct outbox *outbox)
{
	for (uint32_t i = 0; i < UNREACHABLE_MAX; i++) {
		if (!id_equal(r->unreachable[i].node, to->id) || r->unreachable[i].probed)
			continue;
		r->unreachable[i].probed = true;
		router_probe(r, to, PURPOSE_BULK, outbox);
	}
}

/* Send directly or through the relay, and keep the other route as the fallback. */
static void forward_with_fallback(struct router *r, const struct event *event,
				  const struct rpc_request *request, const struct router_view *view,
				  struct outbox *outbox)
{
	const bool direct = !router_is_unreachable(r, view->named_node.id, event->now_us);
	const uint64_t request_id = r->next_request_id;
	struct rpc_request forwarded = *request;

	forward_request(r, event, request, direct ? &view->named_node : &view->named_relay, NULL,
			outbox);
	struct forward *forward = forward_with_id(r, request_id);

	if (!forward) /* refused */
		return;
	forward->fallback = direct ? view->named_relay : view->named_node;
	forwarded.hops++;
	buffer_init(&forward->resend, RESEND_BYTES_MAX);
	if (request->method == RPC_SESSION_IO ||
	    rpc_request_encode(&forwarded, &forward->resend) != OK)
		buffer_fini(&forward->resend);
	if (!direct)
		probe_link(r, &view->named_node, outbox);
}

static void send_to_fallback(struct forward *forward, struct outbox *outbox)
{
	forward->to = forward->fallback;
	outbox_frame(outbox, &forward->to, PURPOSE_BULK, FRAME_REQUEST, forward->request_id,
		     buffer_bytes(&forward->resend));
	buffer_fini(&forward->resend);
}

static enum router_target route_to_named_node(struct router *r, const struct event *event,
					      const struct rpc_request *request,
					      const struct router_view *view, struct outbox *outbox)
{
	if (id_is_none(view->named_node.id))
		router_respond_error(event, EXIT_UNAVAILABLE, "cannot reach that node", outbox);
	else if (event->frame.purpose == PURPOSE_LOCAL && !id_is_none(view->named_relay.id) &&
		 rpc_method_route(request->method) == ROUTE_NODE)
		forward_with_fallback(r, event, request, view, outbox);
	else
		forward_request(r, event, request, &view->named_node, NULL, outbox);
	return ROUTER_HANDLED;
}

enum router_target router_route(struct router *r, const struct event *event,
				const struct rpc_request *request, const struct router_view *view,
				struct outbox *outbox)
{
	const struct rpc_method_info *method = rpc_method_info(request->method);
	const struct peer *to = NULL;
	bool names_self = id_equal(request->node, view->self);

	switch (rpc_method_route(request->method)) {
	case ROUTE_LOCAL:
		if (method->may_name_node && !id_is_none(request->node) && !names_self)
			return route_to_named_node(r, event, request, view, outbox);
		return ROUTER_LOCAL;
	case ROUTE_SCHEDULER:
		if (!id_is_none(request->node) && !names_self)
			return route_to_named_node(r, event, request, view, outbox);
		if (view->is_scheduler)
			return ROUTER_LOCAL;
		to = &view->scheduler;
		break;
	case ROUTE_DIRECTOR:
		if (view->is_director)
			return ROUTER_DIRECTOR;
		to = id_is_none(view->director.id) ? &view->relay : &view->director;
		break;
	case ROUTE_NODE:
		if (!names_self)
			return route_to_named_node(r, event, request, view, outbox);
		if (!method->for_worker)
			return ROUTER_LOCAL;
		if (view->is_worker)
			return ROUTER_WORKER;
		router_respond_error(event, EXIT_UNAVAILABLE, "no jobs run on that node", outbox);
		return ROUTER_HANDLED;
	}
	if (!to) {
		respond_unsupported(
			event, "unknown request; the client may be newer than this node", outbox);
		return ROUTER_HANDLED;
	}
	if (id_is_none(to->id) && to == &view->scheduler) {
		router_respond_error(event, EXIT_NO_DIRECTOR, "no scheduler can be reached",
				     outbox);
		return ROUTER_HANDLED;
	}
	if (id_is_none(to->id) || id_equal(to->id, view->self)) {
		router_respond_error(
			event, EXIT_NO_DIRECTOR,
			view->no_director_reason ? view->no_director_reason : NO_DIRECTOR, outbox);
		return ROUTER_HANDLED;
	}
	forward_request(r, event, request, to,
			rpc_method_route(request->method) == ROUTE_DIRECTOR
				? view->no_director_reason
				: NULL,
			outbox);
	return ROUTER_HANDLED;
}

void router_hold(struct router *r, const struct event *event, const struct rpc_request *question,
		 const struct router_view *view, struct outbox *outbox)
{
	const uint64_t request_id = r->next_request_id;
	struct buffer held = BUFFER_INIT(FRAME_MAX);

	must(rpc_method_route(question->method) == ROUTE_DIRECTOR && event->frame.body.len > 0);
	if (r->held_count == HELD_MAX || r->held_bytes >= HELD_BYTES_MAX ||
	    buffer_append(&held, event->frame.body) != OK)
		router_respond_error(event, EXIT_NO_DIRECTOR,
				     "too many requests are waiting for authorization; try again",
				     outbox);
	else if (router_route(r, event, question, view, outbox) == ROUTER_DIRECTOR)
		forward_request(r, event, question, &(struct peer){.id = view->self}, NULL, outbox);
	struct forward *forward = forward_with_id(r, request_id);

	if (!forward) { /* refused */
		buffer_fini(&held);
		return;
	}
	forward->held = held;
	r->held_count++;
	r->held_bytes += held.len;
}

static struct forward *forward_find(struct router *r, const struct event *response)
{
	struct forward *forward = forward_with_id(r, response->frame.request_id);

	/* Request ids are guessable, so the sender must match too. */
	return forward && id_equal(forward->to.id, response->frame.peer.id) ? forward : NULL;
}

bool router_release(struct router *r, const struct event *event, struct released_request *out)
{
	struct forward *forward = r->held_count ? forward_find(r, event) : NULL;

	if (!forward || !forward->held.len ||
	    rpc_response_decode(event->frame.body, &out->answer) != OK)
		return false;
	out->body = forward_take_held(r, forward);
	out->event = *event;
	out->event.frame.type = FRAME_REQUEST;
	out->event.frame.peer = forward->from;
	out->event.frame.purpose = forward->purpose;
	out->event.frame.request_id = forward->caller_request_id;
	out->event.frame.uid = UINT32_MAX; /* the answer names the caller */
	out->event.frame.body = buffer_bytes(&out->body);
	forward_remove(r, forward);
	return true;
}

static void handle_response(struct router *r, const struct event *event, struct outbox *outbox)
{
	struct forward *forward = forward_find(r, event);
	struct rpc_response response;

	if (!forward)
		return;
	if (forward->no_director_reason &&
	    rpc_response_decode(event->frame.body, &response) == OK &&
	    response.code == EXIT_NO_DIRECTOR) {
		response.error = bytes_str(forward->no_director_reason);
		outbox_respond(outbox, &forward->from, forward->purpose, forward->caller_request_id,
			       response);
	} else {
		outbox_frame(outbox, &forward->from, forward->purpose, FRAME_RESPONSE,
			     forward->caller_request_id, event->frame.body);
	}
	forward_remove(r, forward);
}

/* Requests are never forwarded on the other links, whose end says nothing about a member. */
static bool is_member_link(const struct event *event)
{
	return event->link.purpose != PURPOSE_LOCAL && event->link.purpose != PURPOSE_ENROL;
}

static bool is_link_peer(const struct peer *peer, const struct event *event)
{
	const struct peer *link_peer = &event->link.peer;

	if (!id_is_none(link_peer->id))
		return id_equal(peer->id, link_peer->id);
	return addr_equal(peer->addr, link_peer->addr);
}

static const char *unreachable_reason(const struct forward *forward)
{
	if (forward->no_director_reason)
		return forward->no_director_reason;
	return forward->to_director ? "cannot reach the director"
				    : "cannot reach the node that handles this request";
}

static void handle_link_down(struct router *r, const struct event *event, struct outbox *outbox)
{
	struct forward *forward;

	while ((forward = request_table_find_link(&r->forwards, event->link.peer.link)))
		forward_remove(r, forward);
	if (!is_member_link(event))
		return;
	for (uint32_t i = 0; i < r->forwards.slot_count; i++) {
		forward = request_table_at(&r->forwards, i);
		if (!forward || !is_link_peer(&forward->to, event))
			continue;
		if (forward->resend.len > 0) {
			send_to_fallback(forward, outbox);
		} else {
			forward_fail(forward, EXIT_NO_DIRECTOR, unreachable_reason(forward),
				     outbox);
			forward_remove(r, forward);
		}
	}
}

void router_director_replaced(struct router *r, struct id node, uint64_t now_us)
{
	for (uint32_t i = 0; i < r->forwards.slot_count; i++) {
		struct forward *forward = request_table_at(&r->forwards, i);

		if (!forward || !forward->to_director || forward->replaced ||
		    !id_equal(forward->to.id, node))
			continue;
		forward->replaced = true;
		if (forward->deadline_us > now_us + REPLACED_GRACE_US)
			forward->deadline_us = now_us + REPLACED_GRACE_US;
		request_table_set_deadline(&r->forwards, i, forward->deadline_us);
	}
}

/* --- reachability and timeouts --- */

static void track_reachability(struct router *r, const struct event *event)
{
	struct unreachable_node *entry = &r->unreachable[0];

	if (!is_member_link(event) || event->link.idle || id_is_none(event->link.peer.id))
		return;
	for (uint32_t i = 0; i < UNREACHABLE_MAX && !id_equal(entry->node, event->link.peer.id);
	     i++)
		if (id_equal(r->unreachable[i].node, event->link.peer.id) ||
		    r->unreachable[i].expires_us < entry->expires_us)
			entry = &r->unreachable[i];
	if (!event->link.up)
		*entry =
			(struct unreachable_node){.node = event->link.peer.id,
						  .expires_us = event->now_us + UNREACHABLE_TTL_US};
	else if (id_equal(entry->node, event->link.peer.id))
		*entry = (struct unreachable_node){0};
}

static const struct unreachable_node *find_mark(const struct router *r, struct id node)
{
	for (uint32_t i = 0; i < UNREACHABLE_MAX; i++)
		if (id_equal(r->unreachable[i].node, node))
			return &r->unreachable[i];
	return NULL;
}

bool router_is_unreachable(const struct router *r, struct id node, uint64_t now_us)
{
	const struct unreachable_node *mark = find_mark(r, node);

	return mark && now_us < mark->expires_us;
}

bool router_last_link_failed(const struct router *r, struct id node)
{
	return find_mark(r, node) != NULL;
}

static void expire_forwards(struct router *r, uint64_t now_us, struct outbox *outbox)
{
	struct forward *forward;

	while ((forward = request_table_find_due(&r->forwards, now_us))) {
		forward_fail(forward, forward->replaced ? EXIT_NO_DIRECTOR : EXIT_TIMEOUT,
			     forward->replaced
				     ? "the director changed during the request; try again"
				     : "timed out waiting for the node that handles this request",
			     outbox);
		forward_remove(r, forward);
	}
}

void router_step(struct router *r, const struct event *event, struct outbox *outbox)
{
	if (event->kind == EVENT_LINK)
		track_reachability(r, event);
	if (event->kind == EVENT_FRAME && event->frame.type == FRAME_RESPONSE)
		handle_response(r, event, outbox);
	else if (event->kind == EVENT_LINK && !event->link.up)
		handle_link_down(r, event, outbox);
	else if (event->kind == EVENT_WAKE)
		expire_forwards(r, event->now_us, outbox);
}

uint64_t router_deadline_us(const struct router *r)
{
	return request_table_deadline_us(&r->forwards);
}
