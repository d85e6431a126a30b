/* SWIM lifecycle, and the dispatch of events and timers. */
#include "gossip/swim.h"

#include <stdlib.h>
#include <string.h>

#include "core/base/minmax.h"
#include "core/base/must.h"
#include "gossip/internal.h"

#define LEAVE_TIMEOUT_US   2000000u
#define POSTPONE_PER_PAUSE 8u /* whatever paused this node may pause others for longer */

static uint32_t or_default(uint32_t value, uint32_t fallback)
{
	return value != 0 ? value : fallback;
}

static void configure(struct swim *s, const struct swim_config *config)
{
	must(config->identity != NULL && config->info != NULL);
	must(config->cluster.len <= CLUSTER_ID_MAX_LEN);

	s->view = config->view;
	s->identity = config->identity;
	s->trust = config->trust;
	memcpy(s->cluster, config->cluster.data, config->cluster.len);
	s->cluster_id = bytes_of(s->cluster, config->cluster.len);
	s->probe_interval_ms = or_default(config->probe_interval_ms, SWIM_PROBE_INTERVAL_MS);
	s->probe_timeout_ms = or_default(config->probe_timeout_ms, SWIM_PROBE_TIMEOUT_MS);
	s->gossip_interval_ms = or_default(config->gossip_interval_ms, SWIM_GOSSIP_INTERVAL_MS);
	s->suspicion_mult = or_default(config->suspicion_mult, SWIM_SUSPICION_MULT);
	s->suspicion_max_mult = or_default(config->suspicion_max_mult, SWIM_SUSPICION_MAX_MULT);
	s->disabled_features = config->disabled_features;
	s->body_max = or_default(config->body_max, DATAGRAM_BODY_MAX);
	s->dead_retention_ms = or_default(config->dead_retention_ms, SWIM_DEAD_RETENTION_MS);
	s->tolerated_pause_ms = config->tolerated_pause_ms;
	s->owns_info_cache = config->info_cache == NULL;
	s->info_cache = s->owns_info_cache ? node_info_cache_open() : config->info_cache;
	must(s->body_max <= DATAGRAM_BODY_MAX);
}

struct swim *swim_open(const struct swim_config *config, struct bytes saved, uint64_t now_us)
{
	struct swim *s = must_calloc(1, sizeof(*s));

	must(id_equal(config->info->id, config->identity->id));
	configure(s, config);
	rng_init(&s->rng, config->seed);
	member_table_init(&s->members);
	pending_members_init(&s->pending);
	broadcast_queue_init(&s->broadcasts);
	user_event_queue_init(&s->user_events, now_us);
	if (config->seen_events.len > 0) /* if they are damaged, an event may be delivered twice */
		(void)!user_event_queue_load(&s->user_events, config->seen_events);
	vivaldi_init(&s->vivaldi, config->identity->id);
	buffer_init(&s->packet, s->body_max);
	for (uint32_t i = 0; i < TIMER_COUNT; i++)
		s->timers[i] = NEVER;
	s->saved_corrupt = saved_view_decode(saved, &s->saved) != OK && saved.len > 0;
	s->incarnation_limit = s->saved.incarnation_limit;
	s->self_slot =
		member_table_add(&s->members, node_info_cache_intern(s->info_cache, config->info),
				 s->saved.incarnation_limit, true, &s->rng, now_us);
	member_log_init(&s->log, s->view, or_default(config->log_members_max, SWIM_LOG_MEMBERS_MAX),
			s->saved.version, now_us);
	return s;
}

void swim_close(struct swim *s)
{
	if (s == NULL)
		return;
	member_table_fini(&s->members, s->info_cache);
	pending_members_fini(&s->pending);
	join_admission_fini(&s->admission);
	broadcast_queue_fini(&s->broadcasts);
	user_event_queue_fini(&s->user_events);
	query_responses_fini(&s->responses);
	member_log_fini(&s->log);
	saved_view_fini(&s->saved);
	buffer_fini(&s->packet);
	buffer_fini(&s->reply.body);
	free(s->relays);
	free(s->tunnel.peers);
	free(s->nat.mappings);
	if (s->owns_info_cache)
		node_info_cache_close(s->info_cache);
	free(s);
}

/* --- events --- */

static void dispatch_message(struct swim *s, struct swim_message *message, bool from_sync)
{
	switch (message->type) {
	case MESSAGE_PING:
		probe_handle_ping(s, &message->probe);
		break;
	case MESSAGE_ACK:
		probe_handle_ack(s, &message->probe);
		break;
	case MESSAGE_PING_REQ:
		probe_handle_ping_req(s, &message->probe);
		break;
	case MESSAGE_NACK:
		probe_handle_nack(s, &message->probe);
		break;
	case MESSAGE_UPDATE:
		update_apply(s, &message->update, from_sync);
		break;
	case MESSAGE_NODE_INFO:
		update_handle_node_info(s, message->node_info);
		break;
	case MESSAGE_LEAVE:
		update_handle_leave(s, &message->leave);
		break;
	case MESSAGE_INFO_REQUEST:
	case MESSAGE_DIGEST:
	case MESSAGE_SUMMARY:
	case MESSAGE_SUMMARY_REQUEST:
		sync_handle_message(s, message);
		break;
	case MESSAGE_USER_EVENT:
	case MESSAGE_QUERY_RESPONSE:
	case MESSAGE_QUERY_RECEIPT:
		user_event_handle_message(s, message);
		break;
	case MESSAGE_DIRECTOR:
		director_hint_receive(s, &message->director);
		break;
	case MESSAGE_OVERLOAD: /* see handle_body() */
	case MESSAGE_UNKNOWN:
		break;
	}
}

/* Request the sender's node info if the sender, or its current boot, is unknown. */
static void request_info_if_unknown(struct swim *s, struct id id, uint64_t boot)
{
	uint32_t slot = member_table_find(&s->members, id);
	bool known = slot != SLOT_NONE && member_table_at(&s->members, slot)->boot >= boot;

	if (!known && pending_members_find(&s->pending, id) == NULL)
		reply_info_request(s, id);
}

/* True for a stream from an older boot than the one in the table. The transport rejects such a
 * node's datagrams, so a stream reply is the only way to inform it. Its acks are ignored, because
 * they do not show that the newer boot is alive. */
static bool is_stale_boot(const struct swim *s, const struct swim_sender *from, uint64_t boot)
{
	uint32_t slot = member_table_find(&s->members, from->id);

	return from->stream && slot != SLOT_NONE && boot < member_table_at(&s->members, slot)->boot;
}

static void record_overload_report(struct swim *s, struct id sender, bool is_seed,
				   struct overload_report report)
{
	overload_observe_peer(&s->overload, sender, is_seed, report, s->now_us);
	if (!overload_is_active(&s->overload, s->now_us))
		return;
	const uint32_t slot = member_table_find(&s->members, sender);

	if (slot == SLOT_NONE)
		return;
	const struct member *member = member_table_at(&s->members, slot);

	if (member_is_live(member) && member->timing != TIMING_LATE)
		member_table_set_timing(&s->members, slot,
					report.remaining_ms > 0 ? TIMING_LATE : TIMING_ON_TIME);
}

static void handle_body(struct swim *s, const struct swim_sender *from, uint64_t boot,
			struct bytes body)
{
	struct swim_message message;
	/* Only a seed answers a node that has no peer yet. */
	const bool is_seed = s->members.live.count == 0 && from->stream && from->request_id != 0;
	struct overload_report overload = {0};
	bool sender_has_left = false;

	if (trust_is_revoked(s->trust, from->id) || message_validate(body) != OK)
		return;
	silence_end(s);
	s->last_received_us = s->now_us;
	sweep_record_sender(s, from->id);
	if (s->first_received_us == 0)
		s->first_received_us = s->now_us;
	reply_begin(s, from);
	while (message_next(&body, &message)) {
		if (message.type == MESSAGE_PING && from->stream)
			update_check_sender_floor(s, boot);
		if (message.type != MESSAGE_ACK || !is_stale_boot(s, from, boot))
			dispatch_message(s, &message, from->stream);
		if (message.type == MESSAGE_PING || message.type == MESSAGE_SUMMARY_REQUEST)
			director_hint_append(s, swim_find(s, from->id), &s->reply.body);
		if (message.type == MESSAGE_OVERLOAD)
			overload = message.overload;
		if (message.type == MESSAGE_LEAVE && id_equal(message.leave.id, from->id))
			sender_has_left = true; /* it would answer a request with the leave again */
	}
	record_overload_report(s, from->id, is_seed, overload);
	if (is_stale_boot(s, from, boot))
		reply_member(s, member_table_find(&s->members, from->id), true);
	else if (!from->stream && !sender_has_left)
		request_info_if_unknown(s, from->id, boot);
	reply_end(s);
	probe_record_sender(s, from->id);
}

static void handle_datagram(struct swim *s, const struct event *event)
{
	struct swim_sender from = {.id = event->datagram.sender, .addr = event->datagram.from};

	if (event->datagram.view != s->view || id_equal(from.id, s->identity->id))
		return;
	nat_record_source(s, from.id, event->datagram.boot, from.addr);
	handle_body(s, &from, event->datagram.boot, event->datagram.body);
}

static void handle_frame(struct swim *s, const struct event *event)
{
	struct swim_sender from = {.id = event->frame.peer.id,
				   .stream = true,
				   .is_scheduler = !event->frame.worker_only,
				   .addr = event->frame.peer.addr,
				   .peer = event->frame.peer,
				   .request_id = event->frame.request_id};
	struct bytes body = event->frame.body;

	if (event->frame.type != FRAME_GOSSIP || swim_frame_view(body) != s->view ||
	    id_equal(from.id, s->identity->id))
		return;
	if (s->view == VIEW_SCHEDULERS && event->frame.worker_only)
		return;
	/* As a datagram it would have failed the transport's replay check. */
	const bool is_stale = is_stale_boot(s, &from, event->frame.boot);
	if (tunnel_receive(s, event, &from) && (is_stale || body.len - 1 > DATAGRAM_BODY_MAX))
		return;
	handle_body(s, &from, event->frame.boot, bytes_of(body.data + 1, body.len - 1));
}

/* A broken stream suggests that the peer has failed, so probe it out of turn. */
static void handle_link(struct swim *s, const struct event *event)
{
	if (event->link.up)
		return;
	if (event->link.purpose == PURPOSE_GOSSIP) {
		sync_handle_link_lost(s, &event->link.peer);
		probe_handle_link_lost(s, event->link.peer.id);
	}
	if (event->link.broken)
		probe_handle_broken_link(s, event->link.peer.id, event->link.refused);
}

static void dispatch_event(struct swim *s, const struct event *event)
{
	switch (event->kind) {
	case EVENT_DATAGRAM:
		handle_datagram(s, event);
		break;
	case EVENT_FRAME:
		handle_frame(s, event);
		break;
	case EVENT_LINK:
		handle_link(s, event);
		break;
	case EVENT_LINK_ACKED:
		probe_handle_link_acked(s, event->link.peer.id);
		break;
	case EVENT_DISK:
		if (event->disk.token == s->save.token && event->disk.token != 0)
			swim_handle_saved(s, event->disk.err);
		break;
	case EVENT_VERIFIED:
		if (event->verified.token != 0)
			update_handle_verified(s, event->verified.token, event->verified.valid);
		break;
	case EVENT_NOTIFICATION:
		if (event->notification.kind == NOTIFY_CANDIDATE &&
		    event->notification.candidate.view == s->view && !s->leaving)
			sync_join(s, event->notification.candidate.addr);
		break;
	case EVENT_WAKE:
	case EVENT_BEACON:
	case EVENT_MULTICAST:
	case EVENT_READ:
	case EVENT_RESOLVED:
	case EVENT_FETCHED:
	case EVENT_KEEPER:
	case EVENT_SIGNAL:
	case EVENT_PACKET:
	case EVENT_ACCEPTED:
	case EVENT_DIALED:
	case EVENT_INPUT:
	case EVENT_CLOSED:
	case EVENT_CONGESTED:
	case EVENT_AGENT:
	case EVENT_SPAWNED:
	case EVENT_EXITED:
	case EVENT_CHILD_OUTPUT:
		break;
	}
}

/* --- timers --- */

/* Called when the leave reaches its retransmit limit, no peers remain, or LEAVE_TIMEOUT_US
 * passes. */
static void finish_leave(struct swim *s)
{
	s->left = true;
	s->timers[TIMER_LEAVE] = NEVER;
}

/* The suspects may have refuted while this node was not keeping up. A ping makes them repeat it. */
static void finish_overload(struct swim *s)
{
	s->timers[TIMER_OVERLOAD] = NEVER;
	if (s->overload.is_logged)
		outbox_log(s->outbox, LOG_LEVEL_INFO, "overload ended");
	s->overload.is_logged = false;
	for (uint32_t i = 0; i < s->members.live.count; i++) {
		const uint32_t slot = s->members.live.slots[i];

		member_table_set_timing(&s->members, slot, TIMING_UNKNOWN);
		if (member_table_at(&s->members, slot)->state == MEMBER_SUSPECT)
			probe_ping(s, slot);
	}
}

static void (*const timer_handlers[TIMER_COUNT])(struct swim *s) = {
	[TIMER_PROBE] = probe_tick,
	[TIMER_PROBE_TIMEOUT] = probe_turn,
	[TIMER_SWEEP] = probe_sweep_tick,
	[TIMER_GOSSIP] = send_gossip,
	[TIMER_OVERLOAD] = finish_overload,
	[TIMER_SUSPICION] = transition_expire_suspicions,
	[TIMER_INFO_REQUEST] = update_retry_info_requests,
	[TIMER_SYNC] = sync_turn,
	[TIMER_BULK_SYNC] = sync_bulk_turn,
	[TIMER_RECONNECT] = sync_reconnect,
	[TIMER_REAP] = transition_reap,
	[TIMER_LEAVE] = finish_leave,
	[TIMER_USER_EVENT] = user_event_gossip,
	[TIMER_QUERY_RESPONSE] = user_event_send_responses,
	[TIMER_EVENT_EXPIRY] = user_event_expire,
};

static uint64_t next_timer_us(const struct swim *s)
{
	uint64_t earliest_us = NEVER;

	for (uint32_t i = 0; i < TIMER_COUNT; i++)
		earliest_us = s->timers[i] < earliest_us ? s->timers[i] : earliest_us;
	return earliest_us;
}

/* Each timer fires at most once per step, even if it is immediately due again. */
static void run_timers(struct swim *s)
{
	for (uint32_t i = 0; i < TIMER_COUNT; i++)
		if (s->timers[i] <= s->now_us)
			timer_handlers[i](s);
	sync_complete_joins(s);
	if (member_log_begin_flush(&s->log, s->now_us))
		swim_save(s);
	if (s->leaving && !s->left &&
	    (s->members.live.count == 0 ||
	     !broadcast_queue_has_state(&s->broadcasts, s->self_slot)))
		finish_leave(s);
}

static void start(struct swim *s)
{
	s->started = true;
	s->last_received_us = s->now_us;
	if (s->saved_corrupt)
		outbox_log(s->outbox, LOG_LEVEL_WARN,
			   "saved membership state is damaged, ignoring: file=gossip/%s",
			   view_name(s->view));
	if (s->saved.peer_count > 0)
		s->timers[TIMER_RECONNECT] = s->now_us;
}

/* The process was paused, so missing replies prove nothing about other members. */
static void handle_pause(struct swim *s, uint64_t paused_us)
{
	outbox_log(s->outbox, LOG_LEVEL_DEBUG, "process was paused: view=%s health=%u",
		   view_name(s->view), (unsigned)s->health.score);
	probe_cancel_all(s);
	transition_extend_suspicions(s, s->now_us - paused_us);
	transition_postpone_deaths(s, POSTPONE_PER_PAUSE * paused_us);
	s->last_received_us = min_u64(s->last_received_us + paused_us, s->now_us);
}

/* `due_us` is the deadline of the earliest timer. */
static void check_lateness(struct swim *s, uint64_t due_us)
{
	if (health_detect_pause(&s->health, due_us, s->now_us, s->probe_timeout_ms))
		handle_pause(s, s->now_us - due_us);
	overload_observe_timer(&s->overload, due_us, s->now_us);
}

/* Once enough peers are known to be on time, suspects get one more probe interval. Only an overload
 * that has lasted for a while is logged. */
static void track_overload(struct swim *s, bool was_overloaded)
{
	if (member_table_count(&s->members) < s->peer_view_size / 2)
		overload_observe_join(&s->overload, s->last_received_us, s->now_us);
	if (!overload_is_active(&s->overload, s->now_us))
		return;
	s->timers[TIMER_OVERLOAD] = s->overload.until_us;
	if (was_overloaded && !is_overloaded(s))
		arm_timer(s, TIMER_SUSPICION, s->now_us + probe_interval_us(s));
	if (!is_overloaded(s) || s->view != VIEW_ALL || s->overload.is_logged ||
	    s->overload.until_us < s->now_us + OVERLOAD_MAX_US / 2)
		return;
	s->overload.is_logged = true;
	outbox_log(s->outbox, LOG_LEVEL_WARN,
		   "short of CPU time, waiting longer for silent members: where=%s",
		   s->overload.own_until_us == s->overload.until_us ? "here" : "peers");
}

void swim_step(struct swim *s, const struct event *event, struct outbox *outbox)
{
	must(event->now_us >= s->now_us);

	uint64_t due_us = next_timer_us(s);
	s->now_us = event->now_us;
	s->wall_us = event->wall_us;
	s->outbox = outbox;
	if (!s->started)
		start(s);
	else if (has_feature(s, SWIM_PAUSE_DETECTION))
		check_lateness(s, due_us);
	const bool was_overloaded = is_overloaded(s);

	dispatch_event(s, event);
	track_overload(s, was_overloaded);
	run_timers(s);
	if (due_us <= s->now_us)
		silence_check(s);
}

uint64_t swim_deadline_us(const struct swim *s)
{
	return min_u64(next_timer_us(s), member_log_deadline_us(&s->log));
}

/* --- local operations --- */

void swim_leave(struct swim *s, uint64_t now_us, struct outbox *outbox)
{
	struct member *self = swim_self(s);
	struct member_leave leave = {
		.id = self->info->id, .boot = self->boot, .incarnation = self->incarnation};
	struct leave_signature *signature;
	AUTO_BUFFER signed_bytes = BUFFER_INIT(256);

	if (s->leaving)
		return;
	s->now_us = now_us;
	s->outbox = outbox;
	s->leaving = true;
	signature = must_malloc(sizeof(*signature));
	must_ok(message_leave_signed_bytes(&leave, s->cluster_id, &signed_bytes));
	identity_sign(s->identity, buffer_bytes(&signed_bytes), signature->signature);
	member_table_set_state(&s->members, s->self_slot, MEMBER_LEFT, self->boot,
			       self->incarnation, &s->rng, now_us);
	self->leave = signature;
	broadcast_queue_remove(&s->broadcasts, s->self_slot);
	swim_broadcast(s, s->self_slot, BROADCAST_DOWN);
	send_gossip(s);
	if (!s->has_converged) /* gossip may reach only members that do not know this node yet */
		sync_send_leave(s);
	s->timers[TIMER_PROBE] = NEVER;
	arm_timer(s, TIMER_LEAVE, now_us + LEAVE_TIMEOUT_US);
	s->left = s->members.live.count == 0;
}

/* No save is needed: the next incarnation that peers see has a higher boot. */
void swim_prepare_leave(struct swim *s, bool may_restart)
{
	const uint64_t incarnation = swim_self(s)->incarnation;

	if (!s->leaving && incarnation % 2 != may_restart)
		transition_set_state(s, s->self_slot, MEMBER_ALIVE, incarnation + 1);
}

void swim_remove_member(struct swim *s, struct id id, uint64_t boot, uint64_t incarnation)
{
	member_table_raise_floor(&s->members, id, boot, incarnation);
	s->members.revision++;
}

bool swim_has_left(const struct swim *s)
{
	return s->left;
}

void swim_update_node_info(struct swim *s, const struct node_info *info, uint64_t now_us,
			   struct outbox *outbox)
{
	const struct member *self = swim_self(s);

	must(id_equal(info->id, self->info->id));
	must(info->boot == self->boot);
	must(info->revision > self->info->revision);
	s->now_us = now_us;
	s->outbox = outbox;
	member_table_set_info(&s->members, s->info_cache, s->self_slot,
			      node_info_cache_intern(s->info_cache, info));
	update_raise_incarnation(s, self->incarnation + 1);
	swim_broadcast(s, s->self_slot, BROADCAST_NODE_INFO);
}

void swim_trust_changed(struct swim *s, uint64_t now_us, struct outbox *outbox)
{
	s->now_us = now_us;
	s->outbox = outbox;
	for (uint32_t slot = 0; slot < s->members.slot_count; slot++) {
		struct cached_node_info *info = s->members.entries[slot].info;

		if (info != NULL && slot != s->self_slot && !authenticate_member(s, info))
			transition_expel(s, slot);
	}
}

void swim_set_log_members_max(struct swim *s, uint32_t members_max)
{
	must(members_max > 0);
	s->log.members_max = members_max;
}

void swim_log_members(struct swim *s, uint64_t now_us, struct outbox *outbox)
{
	s->now_us = now_us;
	member_log_print_all(&s->log, "asked for", &s->members, s->identity->id, outbox);
}
