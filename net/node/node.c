/* Routing of events to the node's components. */
#include "net/node/node.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/grow.h"
#include "core/base/must.h"
#include "core/proto/node_info.h"
#include "discovery/discovery.h"
#include "gossip/swim.h"
#include "net/node/internal.h"
#include "net/rpc/router.h"
#include "net/transport/link.h"
#include "sched/director/director.h"
#include "sched/proto/worker_protocol.h"
#include "sched/store/store.h"
#include "sched/worker/worker.h"

/* The top byte of an I/O token names the component that issued it. */
#define TOKEN_COMPONENT_SHIFT 56

static void queue_event(struct node *n, enum component target, const struct event *event)
{
	must(n->event_count < OUTBOX_EFFECTS_MAX);
	GROW(n->events, n->event_capacity, n->event_count + 1, 64);
	n->events[n->event_count++] = (struct queued_event){.target = target, .event = *event};
}

static void queue_link_effect(struct node *n, const struct effect *effect)
{
	must(n->link_effect_count < OUTBOX_EFFECTS_MAX);
	GROW(n->link_effects, n->link_effect_capacity, n->link_effect_count + 1, 64);
	n->link_effects[n->link_effect_count++] = *effect;
}

struct event node_make_event(const struct node *n, enum event_kind kind)
{
	return (struct event){.kind = kind, .now_us = n->now_us, .wall_us = n->wall_us};
}

/* A frame addressed to this node bypasses the network and is queued as an event. */
static bool is_to_self(const struct node *n, const struct effect *effect)
{
	return !effect->frame.peer.link && id_equal(effect->frame.peer.id, n->identity->id);
}

static void loop_back(struct node *n, const struct effect *effect)
{
	struct event event = node_make_event(n, EVENT_FRAME);

	event.frame.peer = (struct peer){.id = n->identity->id, .addr = n->info.addr};
	event.frame.purpose = effect->frame.purpose;
	event.frame.type = effect->frame.type;
	event.frame.request_id = effect->frame.request_id;
	event.frame.body = effect->frame.body;
	queue_event(n, COMPONENT_COUNT, &event);
}

/* Closing a link ourselves produces no EVENT_LINK. Synthesize one, or requests forwarded over the
 * link would wait for their timeout. */
static void notify_router_link_closed(struct node *n, const struct effect *effect)
{
	struct event down = node_make_event(n, EVENT_LINK);

	down.link.peer =
		(struct peer){.id = effect->frame.peer.id, .addr = effect->frame.peer.addr};
	down.link.purpose = effect->frame.purpose;
	queue_event(n, COMPONENT_RPC, &down);
}

static void send_datagram(struct node *n, enum view view, bool is_beacon, struct addr to,
			  struct bytes body)
{
	struct buffer packet;

	buffer_init(&packet, PACKET_MAX);
	enum err err = is_beacon ? seal_encrypt_beacon(&n->seal, body, &packet)
				 : seal_encrypt(&n->seal, view, body, &packet);
	must(err == OK); /* cores never exceed DATAGRAM_BODY_MAX */
	metrics_add(n->metrics, is_beacon ? METRIC_BEACONS_SENT : METRIC_PACKETS_SENT, 1);
	enum listener_kind listener = is_beacon                 ? LISTENER_MULTICAST
				      : view == VIEW_SCHEDULERS ? LISTENER_SCHEDULERS
								: LISTENER_ALL;
	outbox_packet(n->outbox, listener, to, buffer_bytes(&packet));
	buffer_fini(&packet);
}

/* Handle one effect of `component`: queue it within the node, or pass it to the I/O drivers. */
static void dispatch_effect(struct node *n, enum component component, const struct effect *effect)
{
	struct effect tagged = *effect;
	uint64_t tag = (uint64_t)component << TOKEN_COMPONENT_SHIFT;

	switch (effect->kind) {
	case EFFECT_DATAGRAM:
		send_datagram(n, effect->send.view, false, effect->send.to, effect->send.body);
		break;
	case EFFECT_BEACON:
		send_datagram(n, VIEW_ALL, true, (struct addr){0}, effect->send.body);
		break;
	case EFFECT_FRAME:
		if (is_to_self(n, effect))
			loop_back(n, effect);
		else if (effect->frame.purpose != PURPOSE_STORE || !lifecycle_store_is_muted(n))
			queue_link_effect(n, effect);
		break;
	case EFFECT_CLOSE_LINK:
		queue_link_effect(n, effect);
		notify_router_link_closed(n, effect);
		break;
	case EFFECT_APPEND:
		outbox_add(n->outbox, effect);
		break;
	case EFFECT_SYNC:
	case EFFECT_PUT:
	case EFFECT_TRUNCATE:
	case EFFECT_REMOVE:
	case EFFECT_CLEAR_DIR:
	case EFFECT_RENAME:
	case EFFECT_READ:
		must(effect->disk.token >> TOKEN_COMPONENT_SHIFT == 0);
		if (tagged.disk.token)
			tagged.disk.token |= tag;
		outbox_add(n->outbox, &tagged);
		break;
	case EFFECT_VERIFY:
		tagged.verify.token |= tag;
		outbox_add(n->outbox, &tagged);
		break;
	case EFFECT_RESOLVE:
		tagged.resolve.token |= tag;
		outbox_add(n->outbox, &tagged);
		break;
	case EFFECT_FETCH:
		tagged.fetch.token |= tag;
		outbox_add(n->outbox, &tagged);
		break;
	case EFFECT_NOTIFY: {
		struct event event = node_make_event(n, EVENT_NOTIFICATION);
		event.notification = effect->notification;
		queue_event(n, COMPONENT_COUNT, &event);
		break;
	}
	case EFFECT_MULTICAST_REJOIN:
	case EFFECT_KEEPER:
	case EFFECT_LOG:
	case EFFECT_READY:
	case EFFECT_EXIT:
	case EFFECT_PACKET:
	case EFFECT_DIAL:
	case EFFECT_OUTPUT:
	case EFFECT_HANGUP:
		outbox_add(n->outbox, effect);
		break;
	case EFFECT_SPAWN:
	case EFFECT_KILL:
	case EFFECT_AGENT:
		never("a node has no children: its keeper has");
		break;
	}
}

void node_dispatch_effects(struct node *n, enum component component)
{
	while (n->effects_dispatched < outbox_count(n->effects)) {
		struct effect effect = *outbox_at(n->effects, n->effects_dispatched++);
		dispatch_effect(n, component, &effect);
	}
}

/* Deliver an event to one component and dispatch the resulting effects. */
static void step_component(struct node *n, enum component component, const struct event *event)
{
	switch (component) {
	case COMPONENT_SWIM_SCHEDULERS:
		if (n->views[VIEW_SCHEDULERS])
			swim_step(n->views[VIEW_SCHEDULERS], event, n->effects);
		break;
	case COMPONENT_SWIM_ALL:
		swim_step(n->views[VIEW_ALL], event, n->effects);
		break;
	case COMPONENT_DISCOVERY:
		discovery_step(n->discovery, event, n->effects);
		break;
	case COMPONENT_STORE:
		embedded_step(n->embedded, event, n->effects);
		break;
	case COMPONENT_DIRECTOR:
		if (n->director)
			director_step(n->director, event, n->effects);
		break;
	case COMPONENT_WORKER:
		if (n->worker)
			worker_step(n->worker, event, n->effects);
		break;
	case COMPONENT_RPC:
		router_step(n->router, event, n->effects);
		if (event->kind == EVENT_WAKE)
			udp_checks_turn(&n->udp_checks, event->now_us, n->effects);
		break;
	case COMPONENT_USER_EVENTS:
		user_events_step(n, event, n->effects);
		break;
	case COMPONENT_LIFECYCLE:
		lifecycle_step(n, event, n->effects);
		break;
	case COMPONENT_COUNT:
		never("nobody's step");
		break;
	}
	node_dispatch_effects(n, component);
}

static void route_request(struct node *n, const struct event *event)
{
	struct rpc_request request;
	enum router_target target = ROUTER_HANDLED;

	if (router_decode_request(event, &request) != OK)
		router_respond_error(event, EXIT_USAGE, "the request could not be read",
				     n->effects);
	else
		target = local_rpc_route(n, event, &request, n->effects);
	if (target == ROUTER_LOCAL)
		local_rpc_handle(n, event, &request, n->effects);
	node_dispatch_effects(n, COMPONENT_RPC);
	if (target != ROUTER_DIRECTOR && target != ROUTER_WORKER)
		return;

	/* Re-encode the request, so that the core sees the uid reported by the kernel and not the
	 * one that a local client claimed. */
	struct event verified = *event;
	struct buffer body;
	buffer_init(&body, FRAME_MAX);
	enum err err = rpc_request_encode(&request, &body);
	must(err == OK);
	verified.frame.body = buffer_bytes(&body);
	step_component(n, target == ROUTER_DIRECTOR ? COMPONENT_DIRECTOR : COMPONENT_WORKER,
		       &verified);
	buffer_fini(&body);
}

/* The store and generation from the peer's hello. Returns false if the link has no hello. */
static bool peer_store_identity(const struct node *n, uint64_t link, struct embedded_identity *out)
{
	const struct hello *hello = links_peer_hello(n->links, link);

	if (hello)
		*out = (struct embedded_identity){.store = hello->store,
						  .generation_tag = hello->epoch.generation};
	return hello != NULL;
}

/* True if the frame's sender is in a generation that has diverged from ours. */
static bool is_peer_diverged(const struct node *n, const struct event *event)
{
	struct embedded_identity peer_store;

	return peer_store_identity(n, event->frame.peer.link, &peer_store) &&
	       embedded_is_diverged(n->embedded, &peer_store);
}

/* A director's announcement or attach response carries its epoch. Show that to the store, which
 * requests the record of a newer generation, before passing the frame to the worker. */
static void handle_director_frame(struct node *n, const struct event *event)
{
	struct attach_response attached;
	struct director_announce announcement;
	struct fence fence;

	if (event->frame.type == FRAME_ANNOUNCE &&
	    director_announce_decode(event->frame.body, &announcement) == OK)
		fence = announcement.fence;
	else if (event->frame.type == FRAME_ATTACH_RESPONSE &&
		 attach_response_decode(event->frame.body, &attached) == OK)
		fence = attached.fence;
	else
		return;
	embedded_observe_director(n->embedded, &event->frame.peer, fence.store,
				  fence.epoch.generation, n->effects);
	node_dispatch_effects(n, COMPONENT_STORE);
	if (n->worker && embedded_is_retired(n->embedded, worker_store_id(n->worker)))
		worker_set_retired_store(n->worker, worker_store_id(n->worker));
	if (!is_peer_diverged(n, event))
		step_component(n, COMPONENT_WORKER, event);
}

static void route_frame(struct node *n, const struct event *event)
{
	switch ((enum frame_type)event->frame.type) {
	case FRAME_GOSSIP:
		if (event->frame.body.len && event->frame.body.data[0] < VIEW_COUNT)
			step_component(n,
				       event->frame.body.data[0] == VIEW_ALL
					       ? COMPONENT_SWIM_ALL
					       : COMPONENT_SWIM_SCHEDULERS,
				       event);
		break;
	case FRAME_STORE:
		if (!lifecycle_store_is_muted(n))
			step_component(n, COMPONENT_STORE, event);
		break;
	case FRAME_ATTACH:
		if (!is_peer_diverged(n, event))
			step_component(n, COMPONENT_DIRECTOR, event);
		break;
	case FRAME_REPORT:
	case FRAME_LEASE_REQUEST:
		step_component(n, COMPONENT_DIRECTOR, event);
		break;
	case FRAME_ANNOUNCE:
	case FRAME_ATTACH_RESPONSE:
		handle_director_frame(n, event);
		break;
	case FRAME_ASSIGNMENT:
	case FRAME_REPORT_ACK:
	case FRAME_LEASE:
	case FRAME_END_ATTEMPT:
		step_component(n, COMPONENT_WORKER, event);
		break;
	case FRAME_REQUEST:
		route_request(n, event);
		break;
	case FRAME_RESPONSE:
		step_component(n, COMPONENT_RPC, event);
		break;
	}
}

/* When a link comes up, let the store send the newer generation's record to a peer that is
 * behind. */
static void compare_generations(struct node *n, const struct event *event)
{
	struct embedded_identity peer_store;

	if (!event->link.up || !peer_store_identity(n, event->link.peer.link, &peer_store))
		return;
	embedded_sync_generation(n->embedded, &event->link.peer, &peer_store, n->effects);
	node_dispatch_effects(n, COMPONENT_STORE);
}

static void route_link(struct node *n, const struct event *event)
{
	compare_generations(n, event);
	switch (event->link.purpose) {
	case PURPOSE_GOSSIP:
		step_component(n, COMPONENT_SWIM_SCHEDULERS, event);
		step_component(n, COMPONENT_SWIM_ALL, event);
		break;
	case PURPOSE_STORE:
		step_component(n, COMPONENT_STORE, event);
		break;
	case PURPOSE_RPC:
		if (event->link.broken) { /* Tell SWIM too: the peer may have died. */
			step_component(n, COMPONENT_SWIM_SCHEDULERS, event);
			step_component(n, COMPONENT_SWIM_ALL, event);
		}
		step_component(n, COMPONENT_DIRECTOR, event);
		step_component(n, COMPONENT_WORKER, event);
		step_component(n, COMPONENT_RPC, event);
		break;
	case PURPOSE_LOCAL:
		step_component(n, COMPONENT_USER_EVENTS, event);
		/* fallthrough */
	case PURPOSE_BULK:
		step_component(n, COMPONENT_DIRECTOR, event);
		step_component(n, COMPONENT_WORKER, event);
		step_component(n, COMPONENT_RPC, event);
		break;
	}
}

/* When a scheduler appears in the view `all`, try to join it in the scheduler view too. In a large
 * cluster, discovery may never find the few schedulers. */
static void suggest_scheduler_join(struct node *n, const struct event *event)
{
	const struct node_info *info = event->notification.member.info;
	struct event hint = node_make_event(n, EVENT_NOTIFICATION);

	if (!n->views[VIEW_SCHEDULERS] || event->notification.member.view != VIEW_ALL ||
	    event->notification.member.state != MEMBER_ALIVE || !(info->roles & ROLE_SCHEDULER))
		return;
	const struct member *known = swim_find(n->views[VIEW_SCHEDULERS], info->id);
	if (known && member_is_live(known))
		return;
	hint.notification.kind = NOTIFY_CANDIDATE;
	hint.notification.candidate.view = VIEW_SCHEDULERS;
	hint.notification.candidate.addr = info->addr;
	queue_event(n, COMPONENT_SWIM_SCHEDULERS, &hint);
}

static void route_notification(struct node *n, const struct event *event)
{
	switch (event->notification.kind) {
	case NOTIFY_CANDIDATE:
		step_component(n,
			       event->notification.candidate.view == VIEW_ALL
				       ? COMPONENT_SWIM_ALL
				       : COMPONENT_SWIM_SCHEDULERS,
			       event);
		break;
	case NOTIFY_JOINED:
		step_component(n, COMPONENT_DISCOVERY, event);
		step_component(n, COMPONENT_LIFECYCLE, event);
		break;
	case NOTIFY_MEMBER:
		suggest_scheduler_join(n, event);
		step_component(n, COMPONENT_DISCOVERY, event);
		step_component(n, COMPONENT_STORE, event);
		step_component(n, COMPONENT_DIRECTOR, event);
		step_component(n, COMPONENT_WORKER, event);
		step_component(n, COMPONENT_LIFECYCLE, event);
		break;
	case NOTIFY_USER_EVENT:
	case NOTIFY_QUERY_RESPONSE:
		step_component(n, COMPONENT_USER_EVENTS, event);
		break;
	case NOTIFY_LEADER:
		step_component(n, COMPONENT_LIFECYCLE, event);
		step_component(n, COMPONENT_DIRECTOR, event);
		step_component(n, COMPONENT_WORKER, event);
		break;
	case NOTIFY_COMMIT:
	case NOTIFY_FENCE:
	case NOTIFY_TRANSFER_LEADER:
	case NOTIFY_RELEASE_VOTE:
		step_component(n, COMPONENT_STORE, event);
		break;
	case NOTIFY_COMMITTED:
	case NOTIFY_APPLIED:
	case NOTIFY_RESTORED:
	case NOTIFY_FENCED:
	case NOTIFY_GENERATION:
		step_component(n, COMPONENT_DIRECTOR, event);
		break;
	case NOTIFY_FAULT:
	case NOTIFY_VOTE_RELEASED:
		step_component(n, COMPONENT_DIRECTOR, event);
		step_component(n, COMPONENT_LIFECYCLE, event);
		break;
	case NOTIFY_STANDBYS:
	case NOTIFY_STOP:
		step_component(n, COMPONENT_DIRECTOR, event);
		break;
	case NOTIFY_STOPPED:
	case NOTIFY_MUTE:
	case NOTIFY_STALE_BOOT:
		step_component(n, COMPONENT_LIFECYCLE, event);
		break;
	}
}

/* Strip the component tag from `token`, which points into `event`, and deliver the event to that
 * component. */
static void route_completion(struct node *n, uint64_t *token, const struct event *event)
{
	enum component component = (enum component)(*token >> TOKEN_COMPONENT_SHIFT);

	must(component < COMPONENT_COUNT);
	*token &= (UINT64_C(1) << TOKEN_COMPONENT_SHIFT) - 1;
	step_component(n, component, event);
}

static enum metric dropped_metric(enum err err)
{
	if (err == ERR_VERSION)
		return METRIC_DROPPED_VERSION;
	if (err == ERR_WRONG_CLUSTER)
		return METRIC_DROPPED_FOREIGN;
	if (err == ERR_WRONG_KEY)
		return METRIC_DROPPED_KEY;
	if (err == ERR_AUTH)
		return METRIC_DROPPED_FORGED;
	if (err == ERR_REPLAYED)
		return METRIC_DROPPED_REPLAYED;
	if (err == ERR_FULL)
		return METRIC_DROPPED_FULL;
	return METRIC_DROPPED_SHORT;
}

static void handle_packet(struct node *n, const struct event *event)
{
	struct decrypted_datagram decrypted;
	bool is_beacon = event->packet.listener == LISTENER_MULTICAST;
	enum view view = event->packet.listener == LISTENER_SCHEDULERS ? VIEW_SCHEDULERS : VIEW_ALL;
	enum err err = is_beacon ? seal_decrypt_beacon(&n->seal, event->packet.body, &decrypted)
				 : seal_decrypt(&n->seal, view, event->packet.body, &decrypted);

	if (err) {
		reject_log_report(&n->reject_log, event->now_us, event->packet.from, err,
				  n->effects);
		node_dispatch_effects(n, COMPONENT_LIFECYCLE);
		metrics_add(n->metrics, dropped_metric(err), 1);
		return;
	}
	metrics_add(n->metrics, is_beacon ? METRIC_BEACONS_RECEIVED : METRIC_PACKETS_RECEIVED, 1);

	struct event inner = node_make_event(n, is_beacon ? EVENT_BEACON : EVENT_DATAGRAM);
	if (is_beacon) {
		inner.beacon.from = event->packet.from;
		inner.beacon.sender = decrypted.sender;
		inner.beacon.body = decrypted.body;
		step_component(n, COMPONENT_DISCOVERY, &inner);
	} else {
		if (decrypted.body.len == 0) {
			udp_checks_receive(&n->udp_checks, view, decrypted.sender, n->effects);
			node_dispatch_effects(n, COMPONENT_RPC);
			return;
		}
		inner.datagram.view = view;
		inner.datagram.from = event->packet.from;
		inner.datagram.sender = decrypted.sender;
		inner.datagram.boot = decrypted.boot;
		inner.datagram.body = decrypted.body;
		step_component(n, view == VIEW_ALL ? COMPONENT_SWIM_ALL : COMPONENT_SWIM_SCHEDULERS,
			       &inner);
	}
}

static uint64_t earlier(uint64_t a, uint64_t b)
{
	return a < b ? a : b;
}

static uint64_t component_deadline_us(const struct node *n, enum component component)
{
	switch (component) {
	case COMPONENT_SWIM_SCHEDULERS:
		return n->views[VIEW_SCHEDULERS] ? swim_deadline_us(n->views[VIEW_SCHEDULERS])
						 : UINT64_MAX;
	case COMPONENT_SWIM_ALL:
		return swim_deadline_us(n->views[VIEW_ALL]);
	case COMPONENT_DISCOVERY:
		return discovery_deadline_us(n->discovery);
	case COMPONENT_STORE:
		return embedded_deadline_us(n->embedded);
	case COMPONENT_DIRECTOR:
		return n->director ? director_deadline_us(n->director) : UINT64_MAX;
	case COMPONENT_WORKER:
		return n->worker ? worker_deadline_us(n->worker) : UINT64_MAX;
	case COMPONENT_RPC:
		return earlier(router_deadline_us(n->router),
			       udp_checks_deadline_us(&n->udp_checks));
	case COMPONENT_USER_EVENTS:
		return queries_deadline_us(&n->user_events.queries);
	case COMPONENT_LIFECYCLE:
		return lifecycle_deadline_us(n);
	case COMPONENT_COUNT:
		break;
	}
	never("nobody's deadline");
	return UINT64_MAX;
}

static void wake_components(struct node *n, const struct event *event)
{
	for (enum component component = 0; component < COMPONENT_COUNT; component++)
		if (component_deadline_us(n, component) <= event->now_us)
			step_component(n, component, event);
	if (links_deadline_us(n->links) <= event->now_us)
		links_step(n->links, event, n->outbox);
}

static void route_event(struct node *n, const struct event *event)
{
	struct event untagged = *event;

	switch (event->kind) {
	case EVENT_WAKE:
		wake_components(n, event);
		break;
	case EVENT_PACKET:
		handle_packet(n, event);
		break;
	case EVENT_ACCEPTED:
	case EVENT_DIALED:
	case EVENT_INPUT:
	case EVENT_CLOSED:
		links_step(n->links, event, n->outbox);
		break;
	case EVENT_FRAME:
		route_frame(n, event);
		break;
	case EVENT_LINK:
		route_link(n, event);
		break;
	case EVENT_NOTIFICATION:
		route_notification(n, event);
		break;
	case EVENT_DISK:
		route_completion(n, &untagged.disk.token, &untagged);
		break;
	case EVENT_READ:
		route_completion(n, &untagged.read.token, &untagged);
		break;
	case EVENT_VERIFIED:
		route_completion(n, &untagged.verified.token, &untagged);
		break;
	case EVENT_RESOLVED:
		route_completion(n, &untagged.resolved.token, &untagged);
		break;
	case EVENT_FETCHED:
		route_completion(n, &untagged.fetched.token, &untagged);
		break;
	case EVENT_KEEPER:
	case EVENT_CONGESTED: /* only the worker sends bulk data (job output) */
		step_component(n, COMPONENT_WORKER, event);
		break;
	case EVENT_MULTICAST:
		step_component(n, COMPONENT_DISCOVERY, event);
		break;
	case EVENT_SIGNAL:
		step_component(n, COMPONENT_LIFECYCLE, event);
		break;
	case EVENT_DATAGRAM:
	case EVENT_BEACON:
		never("only the node opens packets");
		break;
	case EVENT_AGENT:
	case EVENT_SPAWNED:
	case EVENT_EXITED:
	case EVENT_CHILD_OUTPUT:
		never("a keeper's event came to a node");
		break;
	}
}

/* Runs inside links_step(). Components are stepped at once, but their frames wait for
 * drain_queues(). */
void node_deliver(void *context, const struct event *event)
{
	route_event(context, event);
}

void node_notify_self_member(struct node *n)
{
	struct event event = node_make_event(n, EVENT_NOTIFICATION);

	event.notification.kind = NOTIFY_MEMBER;
	event.notification.member.view = VIEW_ALL;
	event.notification.member.state = MEMBER_ALIVE;
	event.notification.member.info = &n->info;
	step_component(n, COMPONENT_STORE, &event);
	step_component(n, COMPONENT_DIRECTOR, &event);
	step_component(n, COMPONENT_WORKER, &event);
}

/* Process queued events and link effects until none are left. */
static void drain_queues(struct node *n)
{
	for (size_t next_event = 0, next_effect = 0;
	     next_event < n->event_count || next_effect < n->link_effect_count;) {
		if (next_event < n->event_count) {
			struct queued_event queued = n->events[next_event++];
			if (queued.target == COMPONENT_COUNT)
				route_event(n, &queued.event);
			else
				step_component(n, queued.target, &queued.event);
			continue;
		}
		struct effect effect = n->link_effects[next_effect++];
		if (effect.kind == EFFECT_CLOSE_LINK)
			links_disconnect(n->links, &effect, n->outbox);
		else
			links_send(n->links, n->now_us, &effect, n->outbox);
	}
	n->event_count = 0;
	n->link_effect_count = 0;
	n->effects_dispatched = 0;
	outbox_clear(n->effects);
}

static void begin_step(struct node *n, uint64_t now_us, uint64_t wall_us, struct outbox *outbox)
{
	must(!n->outbox);
	n->now_us = now_us;
	n->wall_us = wall_us;
	n->outbox = outbox;
}

static bool is_stop_signal(const struct event *event)
{
	return event->kind == EVENT_SIGNAL && event->signal == SIGNAL_STOP;
}

void node_step(struct node *n, const struct event *event, struct outbox *outbox)
{
	begin_step(n, event->now_us, event->wall_us, outbox);
	if (n->lifecycle.state >= LIFECYCLE_RUNNING || event->kind == EVENT_DISK)
		route_event(n, event);
	else if (n->lifecycle.state == LIFECYCLE_NEW || is_stop_signal(event))
		step_component(n, COMPONENT_LIFECYCLE, event);
	else if (event->kind == EVENT_MULTICAST)
		/* The driver reports only changes, so this must not be dropped while booting. */
		step_component(n, COMPONENT_DISCOVERY, event);
	drain_queues(n);
	n->outbox = NULL;
}

void node_turn(struct node *n, uint64_t now_us, uint64_t wall_us, struct outbox *outbox)
{
	begin_step(n, now_us, wall_us, outbox);
	if (n->lifecycle.state >= LIFECYCLE_RUNNING) {
		if (n->director) {
			director_turn(n->director, now_us, wall_us, n->effects);
			node_dispatch_effects(n, COMPONENT_DIRECTOR);
			drain_queues(n);
		}
		embedded_turn(n->embedded, now_us, wall_us, n->effects);
		node_dispatch_effects(n, COMPONENT_STORE);
		drain_queues(n);
		lifecycle_turn(n, n->effects);
		node_dispatch_effects(n, COMPONENT_LIFECYCLE);
		drain_queues(n);
		local_rpc_turn(n);
	}
	n->outbox = NULL;
}

uint64_t node_deadline_us(const struct node *n)
{
	if (n->lifecycle.state < LIFECYCLE_RUNNING)
		return n->lifecycle.wake_us;

	uint64_t earliest_us = links_deadline_us(n->links);
	for (enum component component = 0; component < COMPONENT_COUNT; component++) {
		uint64_t due_us = component_deadline_us(n, component);
		if (due_us < earliest_us)
			earliest_us = due_us;
	}
	return earliest_us;
}
