/* Routing of events to the node's components. */
#include "net/node/node.h"

#include "core/base/minmax.h"
#include "core/base/must.h"
#include "core/machine/respond.h"
#include "core/proto/release.h"
#include "discovery/discovery.h"
#include "gossip/swim.h"
#include "net/node/access_gate.h"
#include "net/node/congestion.h"
#include "net/node/credential_server.h"
#include "net/node/director_release.h"
#include "net/node/dispatch.h"
#include "net/node/file_transfer.h"
#include "net/node/generation_check.h"
#include "net/node/health.h"
#include "net/node/internal.h"
#include "net/node/lifecycle.h"
#include "net/node/local_rpc.h"
#include "net/node/reload.h"
#include "net/node/role_change.h"
#include "net/node/routing.h"
#include "net/transport/link.h"
#include "sched/director/director.h"
#include "sched/store/store.h"
#include "sched/worker/worker.h"

/* Deliver an event to one component and dispatch the resulting effects. */
static void step_component(struct node *n, enum component component, const struct event *event)
{
	switch (component) {
	case COMPONENT_SWIM_SCHEDULERS:
		if (node_is_in_scheduler_view(n))
			swim_step(n->views[VIEW_SCHEDULERS], event, n->effects);
		break;
	case COMPONENT_SWIM_ALL:
		swim_step(n->views[VIEW_ALL], event, n->effects);
		break;
	case COMPONENT_DISCOVERY:
		discovery_step(n->discovery, event, n->effects);
		break;
	case COMPONENT_STORE:
		n->store_turn_due = true;
		store_step(n->store, event, n->effects);
		break;
	case COMPONENT_DIRECTOR:
		n->director_turn_due = n->director != NULL;
		if (n->director)
			director_step(n->director, event, n->effects);
		break;
	case COMPONENT_WORKER:
		if (n->worker && n->host)
			worker_set_has_quota(n->worker, n->host->disk.has_byte_quota ||
								n->host->disk.has_inode_quota);
		if (n->worker)
			worker_step(n->worker, event, n->effects);
		break;
	case COMPONENT_RPC:
		router_step(n->router, event, n->effects);
		if (event->kind == EVENT_WAKE)
			udp_checks_turn(&n->udp_checks, event->now_us, n->effects);
		break;
	case COMPONENT_USER_EVENTS:
		user_events_step(n, event);
		break;
	case COMPONENT_CREDENTIALS:
		credential_manager_step(n, event);
		break;
	case COMPONENT_TRANSFER:
		transfer_step(n->transfer, event, n->effects);
		break;
	case COMPONENT_LABELS:
		live_labels_handle_write(n, event);
		break;
	case COMPONENT_POLICY:
		node_policy_step(n, event);
		break;
	case COMPONENT_LIFECYCLE:
		lifecycle_step(n, event);
		break;
	case COMPONENT_COUNT:
		never("invalid component");
		break;
	}
	node_dispatch_effects(n, component);
}

/* All requests of one read are answered in one step, which may start with the driver's outbox half
 * full. Their responses get half of the rest, which is more than a link can queue. */
static bool is_flooded(const struct node *n, const struct event *request)
{
	return request->frame.peer.link != 0 && outbox_bytes(n->effects) > OUTBOX_BYTES_MAX / 4;
}

/* For `approval`, see access_gate_admit(). */
static void route_request(struct node *n, const struct event *event,
			  const struct rpc_response *approval)
{
	struct event verified = *event;
	struct rpc_request request;
	enum router_target target = ROUTER_HANDLED;

	if (router_decode_request(event, &request) != OK)
		router_respond_unreadable(event, n->effects);
	else if (is_flooded(n, event))
		router_respond_error(event, EXIT_NO_DIRECTOR,
				     "too many requests arrived at once; try again", n->effects);
	else if (!credential_server_handle(n, event, &request, approval) &&
		 access_gate_admit(n, event, &request, approval) &&
		 !node_files_take_download(n, event, &request))
		target = routing_route_request(n, event, &request);
	if (target == ROUTER_DIRECTOR && credential_server_guard_quorum(n, event, &request))
		target = ROUTER_HANDLED;
	node_dispatch_effects(n, COMPONENT_RPC);
	/* Uploads belong to a uid, and a user's may differ between machines. */
	if (target != ROUTER_HANDLED && rpc_method_info(request.method)->role == ACCESS_OPERATOR)
		request.uid = access_gate_caller(n, &request).uid;
	if (target != ROUTER_HANDLED &&
	    transfer_take_request(n->transfer, event, &request, n->effects))
		target = ROUTER_HANDLED;
	node_dispatch_effects(n, COMPONENT_TRANSFER);
	if (target == ROUTER_WORKER && request.method == RPC_SESSION_IO) {
		session_relay_handle_request(n, event, &request);
		target = ROUTER_HANDLED;
	}
	if (target == ROUTER_LOCAL) {
		verified.frame.uid = request.uid; /* the token's holder, not witan-http's user */
		local_rpc_handle(n, &verified, &request);
	}
	node_dispatch_effects(n, COMPONENT_RPC);
	if (target != ROUTER_DIRECTOR && target != ROUTER_WORKER)
		return;

	/* Re-encode the request, so that the core sees the uid reported by the kernel and not the
	 * one that a local client claimed. A longer uid can push it over the size limit. */
	AUTO_BUFFER body = BUFFER_INIT(FRAME_MAX);
	if (rpc_request_encode(&request, &body) == OK) {
		verified.frame.body = buffer_bytes(&body);
		step_component(n, target == ROUTER_DIRECTOR ? COMPONENT_DIRECTOR : COMPONENT_WORKER,
			       &verified);
	} else {
		router_respond_error(event, EXIT_USAGE, "the request is too large", n->effects);
		node_dispatch_effects(n, COMPONENT_RPC);
	}
}

static void route_response(struct node *n, const struct event *event)
{
	struct released_request released;

	if (leave_check_take_response(n, event) || member_search_take_response(n, event) ||
	    https_directory_take_response(n, event))
		return;
	if (node_policy_owns_response(event)) {
		step_component(n, COMPONENT_POLICY, event);
		return;
	}
	if (credential_manager_owns_response(n, event)) {
		step_component(n, COMPONENT_CREDENTIALS, event);
		return;
	}
	step_component(n, COMPONENT_TRANSFER, event);
	if (!router_release(n->router, event, &released)) {
		step_component(n, COMPONENT_RPC, event);
		return;
	}
	route_request(n, &released.event, &released.answer);
	buffer_fini(&released.body);
}

/* The worker remembers only a few schedulers, so it may have missed the director's name. */
static void describe_director_to_worker(struct node *n, struct id director)
{
	const struct member *member = swim_find(n->views[VIEW_ALL], director);
	struct event event = node_make_event(n, EVENT_NOTIFICATION);

	if (!member || !member_is_live(member))
		return;
	event.notification.kind = NOTIFY_MEMBER;
	event.notification.member.view = VIEW_ALL;
	event.notification.member.state = member->state;
	event.notification.member.info = swim_node_info(n->views[VIEW_ALL], director);
	step_component(n, COMPONENT_WORKER, &event);
}

static void route_frame(struct node *n, const struct event *event)
{
	switch ((enum frame_type)event->frame.type) {
	case FRAME_GOSSIP:
		if (swim_frame_view(event->frame.body) < VIEW_COUNT)
			step_component(n, swim_component(swim_frame_view(event->frame.body)),
				       event);
		break;
	case FRAME_STORE:
		if (!node_store_is_muted(n))
			step_component(n, COMPONENT_STORE, event);
		break;
	case FRAME_ATTACH:
		if (!generation_check_is_diverged(n, event))
			step_component(n, COMPONENT_DIRECTOR, event);
		break;
	case FRAME_REPORT:
	case FRAME_MOVE_REQUEST:
	case FRAME_RESULT_CHECKS:
	case FRAME_TIMEOUT_ANSWER:
	case FRAME_REBOOT_FAILED:
	case FRAME_LEASE_REQUEST:
		step_component(n, COMPONENT_DIRECTOR, event);
		break;
	case FRAME_ANNOUNCE:
		if (director_release_allows_frame(n, event) &&
		    generation_check_director_frame(n, event)) {
			step_component(n, COMPONENT_WORKER, event);
			describe_director_to_worker(n, event->frame.peer.id);
		}
		break;
	case FRAME_ATTACH_RESPONSE:
		if (director_release_allows_frame(n, event) &&
		    generation_check_director_frame(n, event)) {
			step_component(n, COMPONENT_WORKER, event);
			step_component(n, COMPONENT_POLICY, event);
		}
		break;
	case FRAME_ASSIGNMENT:
	case FRAME_REPORT_ACK:
	case FRAME_LEASE_GRANT:
	case FRAME_KILL:
	case FRAME_TIMEOUT:
	case FRAME_SESSION:
	case FRAME_REBOOT:
	case FRAME_MOVE_STATES:
	case FRAME_RESULT_STATES:
		step_component(n, COMPONENT_WORKER, event);
		break;
	case FRAME_PROBLEMS:
		problem_reports_handle_frame(n, event);
		break;
	case FRAME_STOP_REQUEST:
		planned_stop_handle_request(n, event);
		break;
	case FRAME_STOP_READY:
		step_component(n, COMPONENT_LIFECYCLE, event);
		break;
	case FRAME_REQUEST:
		route_request(n, event, NULL);
		break;
	case FRAME_RESPONSE:
		route_response(n, event);
		break;
	}
}

static void route_link(struct node *n, const struct event *event)
{
	if (event->link.purpose == PURPOSE_ENROL) {
		step_component(n, COMPONENT_RPC, event);
		return;
	}
	if (event->link.up)
		log_names_add_peer(&n->log_names,
				   links_peer_hello(n->links, event->link.peer.link));
	generation_check_link(n, event);
	director_relay_handle_link(n, event);
	step_component(n, COMPONENT_TRANSFER, event);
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
		member_wait_handle_link(n, event);
		step_component(n, COMPONENT_USER_EVENTS, event);
		[[fallthrough]];
	case PURPOSE_BULK:
		step_component(n, COMPONENT_DIRECTOR, event);
		step_component(n, COMPONENT_WORKER, event);
		step_component(n, COMPONENT_RPC, event);
		break;
	}
}

/* When a scheduler appears in the view `all`, try to join it in the scheduler view too. In a large
 * cluster, discovery may never find the few schedulers. */
static void suggest_scheduler_join(struct node *n, const struct node_info *info)
{
	struct event hint = node_make_event(n, EVENT_NOTIFICATION);

	if (!node_is_in_scheduler_view(n) || !(info->roles & ROLE_SCHEDULER))
		return;
	const struct member *known = swim_find(n->views[VIEW_SCHEDULERS], info->id);
	if (known && member_is_live(known))
		return;
	hint.notification.kind = NOTIFY_CANDIDATE;
	hint.notification.candidate.view = VIEW_SCHEDULERS;
	hint.notification.candidate.addr = info->addr;
	node_queue_event(n, COMPONENT_SWIM_SCHEDULERS, &hint);
}

/* Only a node with a replica learns of a leader, so this one stays a scheduler. */
static void enter_scheduler_view(struct node *n, struct id leader)
{
	if (!n->lifecycle.is_role_undecided || id_is_none(leader))
		return;
	const struct node_info *info = swim_node_info(n->views[VIEW_ALL], leader);

	n->lifecycle.is_role_undecided = false;
	if (info)
		suggest_scheduler_join(n, info);
}

static void route_notification(struct node *n, const struct event *event)
{
	step_component(n, COMPONENT_TRANSFER, event);
	switch (event->notification.kind) {
	case NOTIFY_CANDIDATE:
		step_component(n, COMPONENT_CREDENTIALS, event);
		step_component(n, swim_component(event->notification.candidate.view), event);
		break;
	case NOTIFY_JOINED:
		step_component(n, COMPONENT_DISCOVERY, event);
		step_component(n, COMPONENT_LIFECYCLE, event);
		break;
	case NOTIFY_MEMBER:
		step_component(n, COMPONENT_CREDENTIALS, event);
		if (event->notification.member.view == VIEW_ALL &&
		    event->notification.member.state == MEMBER_ALIVE)
			suggest_scheduler_join(n, event->notification.member.info);
		step_component(n, COMPONENT_DISCOVERY, event);
		step_component(n, COMPONENT_STORE, event);
		step_component(n, COMPONENT_DIRECTOR, event);
		if (!release_is_too_old(event->notification.member.info->version))
			step_component(n, COMPONENT_WORKER, event);
		step_component(n, COMPONENT_LIFECYCLE, event);
		if (id_equal(event->notification.member.info->id, n->lifecycle.leader))
			director_release_check_leader(n);
		break;
	case NOTIFY_USER_EVENT:
	case NOTIFY_QUERY_RESPONSE:
		step_component(n, COMPONENT_USER_EVENTS, event);
		break;
	case NOTIFY_LEADER:
		enter_scheduler_view(n, event->notification.leader.node_id);
		step_component(n, COMPONENT_CREDENTIALS, event);
		step_component(n, COMPONENT_LIFECYCLE, event);
		step_component(n, COMPONENT_DIRECTOR, event);
		step_component(n, COMPONENT_WORKER, event);
		director_release_check_leader(n);
		break;
	case NOTIFY_COMMIT:
	case NOTIFY_FENCE:
	case NOTIFY_TRANSFER_LEADER:
	case NOTIFY_RELEASE_VOTE:
		step_component(n, COMPONENT_STORE, event);
		break;
	case NOTIFY_APPLIED:
		director_release_note_batch(n, &event->notification);
		[[fallthrough]];
	case NOTIFY_RESTORED:
		n->policy.is_stale = true;
		step_component(n, COMPONENT_CREDENTIALS, event);
		[[fallthrough]];
	case NOTIFY_COMMITTED:
	case NOTIFY_FENCED:
	case NOTIFY_GENERATION:
	case NOTIFY_STANDBYS:
	case NOTIFY_STOP:
		step_component(n, COMPONENT_DIRECTOR, event);
		break;
	case NOTIFY_FAULT:
	case NOTIFY_VOTE_RELEASED:
		step_component(n, COMPONENT_DIRECTOR, event);
		step_component(n, COMPONENT_LIFECYCLE, event);
		break;
	case NOTIFY_STOPPED:
	case NOTIFY_MUTE:
	case NOTIFY_STALE_BOOT:
		step_component(n, COMPONENT_LIFECYCLE, event);
		break;
	}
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

	if (is_beacon && err == ERR_WRONG_KEY &&
	    enrolment_handle_beacon(&n->enrolment, n, event->packet.body))
		return;
	if (err) {
		if (is_beacon)
			reject_log_beacon(&n->reject_log, event->now_us, event->packet.from, err,
					  n->effects);
		else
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
		step_component(n, swim_component(view), &inner);
	}
}

static uint64_t component_deadline_us(const struct node *n, enum component component)
{
	switch (component) {
	case COMPONENT_SWIM_SCHEDULERS:
		return node_is_in_scheduler_view(n) ? swim_deadline_us(n->views[VIEW_SCHEDULERS])
						    : UINT64_MAX;
	case COMPONENT_SWIM_ALL:
		return swim_deadline_us(n->views[VIEW_ALL]);
	case COMPONENT_DISCOVERY:
		return discovery_deadline_us(n->discovery);
	case COMPONENT_STORE:
		return store_deadline_us(n->store);
	case COMPONENT_DIRECTOR:
		return n->director ? director_deadline_us(n->director) : UINT64_MAX;
	case COMPONENT_WORKER:
		return n->worker ? worker_deadline_us(n->worker) : UINT64_MAX;
	case COMPONENT_RPC:
		return min_u64(router_deadline_us(n->router),
			       udp_checks_deadline_us(&n->udp_checks));
	case COMPONENT_USER_EVENTS:
		return user_events_deadline_us(&n->user_events);
	case COMPONENT_CREDENTIALS:
		return credential_manager_deadline_us(n);
	case COMPONENT_TRANSFER:
		return transfer_deadline_us(n->transfer);
	case COMPONENT_LABELS:
		return UINT64_MAX;
	case COMPONENT_POLICY:
		return node_policy_deadline_us(n);
	case COMPONENT_LIFECYCLE:
		return lifecycle_deadline_us(n);
	case COMPONENT_COUNT:
		break;
	}
	never("invalid component");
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
		if (session_relay_handle_stream(n, event))
			node_dispatch_effects(n, COMPONENT_RPC);
		else
			links_step(n->links, event, n->outbox);
		break;
	case EVENT_FRAME:
		route_frame(n, event);
		break;
	case EVENT_LINK:
		route_link(n, event);
		break;
	case EVENT_LINK_ACKED: /* the views share their links */
		step_component(n, COMPONENT_SWIM_SCHEDULERS, event);
		step_component(n, COMPONENT_SWIM_ALL, event);
		break;
	case EVENT_NOTIFICATION:
		route_notification(n, event);
		break;
	case EVENT_DISK:
		step_component(n, node_untag_token(&untagged.disk.token), &untagged);
		break;
	case EVENT_READ:
		step_component(n, node_untag_token(&untagged.read.token), &untagged);
		break;
	case EVENT_VERIFIED:
		step_component(n, node_untag_token(&untagged.verified.token), &untagged);
		break;
	case EVENT_RESOLVED:
		step_component(n, node_untag_token(&untagged.resolved.token), &untagged);
		break;
	case EVENT_FETCHED:
		step_component(n, node_untag_token(&untagged.fetched.token), &untagged);
		break;
	case EVENT_CONGESTED:
		links_set_congested(n->links, event->stream.conn, event->stream.congested);
		step_component(n, COMPONENT_WORKER, event); /* which pauses job output */
		break;
	case EVENT_KEEPER:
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
		never("a driver delivered a decrypted datagram");
		break;
	case EVENT_AGENT:
	case EVENT_SPAWNED:
	case EVENT_EXITED:
	case EVENT_CHILD_OUTPUT:
		never("a keeper event was delivered to the node");
		break;
	}
}

/* Runs inside links_step(). Components are stepped at once, but their frames wait for
 * drain_queues(). */
void node_deliver(void *context, const struct event *event)
{
	route_event(context, event);
}

/* Process queued events and link effects until none are left. */
static void drain_queues(struct node *n)
{
	for (size_t next_event = 0, next_effect = 0; n->trust_changed ||
						     next_event < n->event_count ||
						     next_effect < n->link_effect_count;) {
		if (n->trust_changed) {
			reload_trust(n);
			continue;
		}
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
		else if (effect.kind == EFFECT_CHECK_LINK)
			links_check(n->links, &effect, n->outbox);
		else
			congestion_send_frame(n, &effect);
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

/* Returns whether the worker has stopped looking for a director because of a mass start. */
static bool apply_backoff(struct node *n)
{
	const bool back_off = swim_is_backing_off(n->views[VIEW_ALL]);

	links_back_off(n->links, back_off);
	return n->worker && !n->director &&
	       worker_back_off(n->worker, back_off, swim_backoff_max_us(n->views[VIEW_ALL]));
}

void node_turn(struct node *n, uint64_t now_us, uint64_t wall_us, struct outbox *outbox)
{
	begin_step(n, now_us, wall_us, outbox);
	if (n->lifecycle.state >= LIFECYCLE_RUNNING) {
		reject_log_set_has_peers(&n->reject_log, swim_size(n->views[VIEW_ALL]) > 1);
		role_change_prepare(n);
		node_files_turn(n);
		drain_queues(n);
		if (n->director) {
			n->director_turn_due = false;
			director_turn(n->director, now_us, wall_us, n->effects);
			node_dispatch_effects(n, COMPONENT_DIRECTOR);
			drain_queues(n);
		}
		n->store_turn_due = false;
		store_turn(n->store, now_us, wall_us, n->effects);
		node_dispatch_effects(n, COMPONENT_STORE);
		drain_queues(n);
		node_policy_turn(n);
		node_dispatch_effects(n, COMPONENT_POLICY);
		lifecycle_turn(n);
		director_release_turn(n);
		director_relay_turn(n, apply_backoff(n));
		node_health_turn(n);
		node_problems_turn(n);
		node_dispatch_effects(n, COMPONENT_LIFECYCLE);
		drain_queues(n);
		routing_turn(n);
		member_wait_turn(n);
		https_directory_turn(n);
		node_dispatch_effects(n, COMPONENT_RPC);
		drain_queues(n);
		links_end_turn(n->links);
	}
	n->outbox = NULL;
}

void node_trim(struct node *n)
{
	outbox_trim(n->effects);
}

bool node_has_joined(const struct node *n)
{
	return n->lifecycle.joined;
}

uint16_t node_https_port(const struct node *n)
{
	return (uint16_t)n->policy.current.public_port;
}

struct unfinished_jobs node_unfinished_jobs(const struct node *n)
{
	return lifecycle_unfinished_jobs(n);
}

uint64_t node_deadline_us(const struct node *n)
{
	if (n->lifecycle.state < LIFECYCLE_RUNNING)
		return n->lifecycle.wake_us;
	if (n->director_turn_due || n->store_turn_due)
		return n->now_us;

	uint64_t earliest_us = min_u64(links_deadline_us(n->links), node_health_deadline_us(n));

	earliest_us = min_u64(earliest_us, director_relay_deadline_us(n));
	earliest_us = min_u64(earliest_us, node_problems_deadline_us(n));
	earliest_us = min_u64(earliest_us, https_directory_deadline_us(n));
	for (enum component component = 0; component < COMPONENT_COUNT; component++)
		earliest_us = min_u64(earliest_us, component_deadline_us(n, component));
	return earliest_us;
}
