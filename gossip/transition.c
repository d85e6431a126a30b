/* Member state transitions and their side effects: broadcasts, the member log and notifications.
 *
 * update.c and probe.c decide when to make a transition; only those driven by timeouts start here.
 * See member.h for the state diagram and swim.h for the invariants. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/minmax.h"
#include "core/base/must.h"
#include "gossip/internal.h"

#define LEFT_RETENTION_US      (3600u * UINT64_C(1000000)) /* long enough for a leave to spread */
#define SCAN_GAP_PER_MEMBER_US UINT64_C(20) /* between scans for expired suspicions */
#define REAP_INTERVAL_US       10000000u
/* Flap damping ends once a member has been stable for this long. */
#define FLAP_WINDOW_US (600u * UINT64_C(1000000))
/* Each revival after the first multiplies the minimum suspicion timeout by this. */
#define REVIVAL_FACTOR 3u
#define REVIVALS_MAX   7u
/* A member with 80% packet loss in both directions still acks about one probe in eight. */
#define TOLERATED_FAILURES_MAX 30u
#define POSTPONE_INTERVALS_MAX 10u
/* A process whose host is up may stall for this many probe intervals. Faster probes do not make
 * stalls shorter, so there is a minimum. */
#define STALL_INTERVALS 8u
#define STALL_MIN_MS    4000u

static_assert(MEMBERS_MAX * sizeof(struct node_info) < OUTBOX_BYTES_MAX,
	      "an isolated node reports every member in one step");

/* --- helpers --- */

static void notify_state(struct swim *s, enum member_state state, const struct node_info *info)
{
	struct notification notification = {
		.kind = NOTIFY_MEMBER, .member = {.view = s->view, .state = state, .info = info}};

	outbox_notify(s->outbox, &notification);
}

static void notify_member(struct swim *s, uint32_t slot)
{
	const struct member *member = member_table_at(&s->members, slot);
	struct node_info info;

	node_info_cache_expand(member->info, &info);
	notify_state(s, member->state, &info);
}

/* Announce a new or returning member, and start probing if it is the first peer. */
static void announce_join(struct swim *s, uint32_t slot, bool quiet)
{
	notify_member(s, slot);
	/* Leave a running timer alone, or a burst of joins would synchronize all nodes' probes. */
	if (s->timers[TIMER_PROBE] == NEVER)
		s->timers[TIMER_PROBE] = s->now_us + rng_below(&s->rng, probe_interval_us(s));
	swim_broadcast_join(s, slot, quiet);
}

/* True while the member's refutations count towards flap damping. */
static bool has_changed_recently(const struct swim *s, const struct member *member)
{
	return has_feature(s, SWIM_FLAP_DAMPING) && s->now_us - member->since_us < FLAP_WINDOW_US;
}

void transition_set_state(struct swim *s, uint32_t slot, enum member_state state,
			  uint64_t incarnation)
{
	struct member *member = member_table_at(&s->members, slot);

	if (!has_changed_recently(s, member)) {
		member->revivals = 0;
		member->tolerated_failures = 0;
	}
	member_table_set_state(&s->members, slot, state, member->boot, incarnation, &s->rng,
			       s->now_us);
}

static uint32_t alive_peer_count(const struct swim *s)
{
	return cluster_size(s) - 1 - s->members.suspect_count;
}

/* Lifeguard's minimum timeout allows for accusers that arrive one at a time. Nacks confirm at once,
 * so the minimum only has to let a refutation spread, which takes a quarter of Lifeguard's. The
 * tolerated pause comes before that. Together they are at least two probe intervals. For a
 * stalled process, the tolerated stall takes the place of that pause. */
struct suspicion_params transition_suspicion_params(const struct swim *s)
{
	struct suspicion_params params = suspicion_params_for(
		cluster_size(s), s->suspicion_mult, s->suspicion_max_mult, s->probe_interval_ms);
	const uint64_t floor_ms = min_u64(params.min_ms, UINT64_C(2) * s->probe_interval_ms);
	const uint64_t stall_ms =
		max_u64(STALL_INTERVALS * probe_interval_us(s) / 1000, STALL_MIN_MS);

	if (!has_feature(s, SWIM_LHA_SUSPICION)) {
		params.max_ms = params.min_ms;
		params.confirmations_needed = 0;
	} else if (has_feature(s, SWIM_NACK_CONFIRM)) {
		params.min_ms /= 4;
	}
	params.stalled_ms = (uint32_t)(params.min_ms + stall_ms);
	params.min_ms = (uint32_t)max_u64(params.min_ms + s->tolerated_pause_ms, floor_ms);
	params.max_ms += s->tolerated_pause_ms;
	return params;
}

/* --- transitions --- */

/* The member announced a higher incarnation, which refutes any suspicion or death. */
void transition_to_alive(struct swim *s, uint32_t slot, uint64_t incarnation)
{
	struct member *member = member_table_at(&s->members, slot);
	enum member_state old_state = member->state;
	const uint64_t absent_us = s->now_us - member->since_us;
	struct node_info info;

	must(old_state != MEMBER_LEFT);
	must(incarnation > member->incarnation);
	if (old_state != MEMBER_ALIVE)
		transition_postpone_deaths(s, probe_interval_us(s));
	transition_set_state(s, slot, MEMBER_ALIVE, incarnation);
	if (old_state == MEMBER_DEAD) {
		if (member->revivals < REVIVALS_MAX)
			member->revivals++;
		node_info_cache_expand(member->info, &info);
		member_log_returned(&s->log, &info, false, absent_us, s->now_us, s->outbox);
		member_log_joined(&s->log, &info, s->now_us);
		announce_join(s, slot, false);
		return;
	}
	swim_broadcast(s, slot, BROADCAST_ALIVE);
	if (old_state != MEMBER_SUSPECT)
		return;
	member->tolerated_failures =
		(uint8_t)min_u64(member->tolerated_failures * 3u / 2 + 1, TOLERATED_FAILURES_MAX);
	notify_member(s, slot);
}

/* The first refutation changes nothing. */
uint32_t transition_tolerated_failures(const struct swim *s, const struct member *member)
{
	if (member->state != MEMBER_ALIVE || member->tolerated_failures == 1 ||
	    !has_changed_recently(s, member))
		return 0;
	return member->tolerated_failures;
}

/* A suspect that is accused at a higher incarnation passes through ALIVE, which discards its old
 * suspicion. */
static void start_suspicion(struct swim *s, uint32_t slot, const struct accusation *accusation)
{
	struct member *member = member_table_at(&s->members, slot);
	struct suspicion_params params = transition_suspicion_params(s);
	bool was_alive = member->state == MEMBER_ALIVE;

	if (!was_alive)
		transition_set_state(s, slot, MEMBER_ALIVE, accusation->incarnation);
	transition_set_state(s, slot, MEMBER_SUSPECT, accusation->incarnation);
	for (uint32_t i = 1; i < member->revivals; i++)
		params.min_ms =
			(uint32_t)min_u64(params.min_ms * (uint64_t)REVIVAL_FACTOR, params.max_ms);
	member->suspicion = suspicion_open(
		params, accusation->accuser,
		has_feature(s, SWIM_NACK_CONFIRM) ? accusation->nack_count : 0, s->now_us);
	outbox_log(s->outbox, LOG_LEVEL_DEBUG, "member suspected: id=%s view=%s accuser=%s",
		   id_text(member->info->id).s, view_name(s->view), id_text(accusation->accuser).s);
	if (was_alive)
		notify_member(s, slot);
	if (!id_equal(accusation->accuser, s->identity->id))
		probe_verify_suspect(s, slot);
}

/* Each member times its own suspicion, and only a few probe the suspect, so all need the news. The
 * timer may fire before the new deadline, and is then armed again. */
bool transition_mark_stalled(struct swim *s, uint32_t slot)
{
	struct member *member = member_table_at(&s->members, slot);

	must(member->state == MEMBER_SUSPECT);
	if (!suspicion_mark_stalled(member->suspicion))
		return false;
	outbox_log(s->outbox, LOG_LEVEL_DEBUG, "member stalled: id=%s view=%s",
		   id_text(member->info->id).s, view_name(s->view));
	swim_broadcast(s, slot, BROADCAST_DOWN);
	return true;
}

/* Start a suspicion, or confirm the current one. */
void transition_to_suspect(struct swim *s, uint32_t slot, const struct accusation *accusation)
{
	struct member *member = member_table_at(&s->members, slot);
	bool changed =
		member->state == MEMBER_ALIVE || accusation->incarnation > member->incarnation;

	must(member_is_live(member));
	must(accusation->incarnation >= member->incarnation);
	if (changed)
		start_suspicion(s, slot, accusation);
	else
		changed = suspicion_confirm(
			member->suspicion, accusation->accuser,
			has_feature(s, SWIM_NACK_CONFIRM) ? accusation->nack_count : 0);
	if (accusation->port_closed && has_feature(s, SWIM_PORT_CLOSED))
		changed |= suspicion_mark_port_closed(member->suspicion);
	if (accusation->stalled)
		transition_mark_stalled(s, slot);
	if (!changed)
		return;
	/* Another node's refusal is not enough without confirmations, so try the port from here. */
	if (member->suspicion->port_closed && !suspicion_is_confirmed(member->suspicion) &&
	    !id_equal(accusation->accuser, s->identity->id))
		probe_handle_broken_link(s, member->info->id, false);
	/* Rebroadcast each of the first K independent confirmations (Lifeguard). */
	swim_broadcast(s, slot, BROADCAST_DOWN);
	/* With few peers left, a new suspect also shortens the other suspicions. */
	const uint32_t alive_peers = alive_peer_count(s);

	arm_timer(s, TIMER_SUSPICION,
		  alive_peers < SUSPECT_CONFIRM_MAX
			  ? s->now_us
			  : suspicion_deadline_us(member->suspicion, alive_peers));
}

/* `isolated`: all remaining members are about to be marked dead too. */
static void mark_dead(struct swim *s, uint32_t slot, uint64_t incarnation, uint32_t suspected_ms,
		      uint32_t accuser_count, bool isolated)
{
	struct member *member = member_table_at(&s->members, slot);
	struct suspicion_params params = transition_suspicion_params(s);
	struct member_failure failure = {
		.suspected_ms = suspected_ms,
		.accuser_count = accuser_count,
		.port_closed = member->state == MEMBER_SUSPECT && member->suspicion->port_closed,
		.heard_nobody = isolated,
		.size_before = swim_size(s),
		.window_us = (uint64_t)params.max_ms * 1000,
	};
	struct node_info info;

	must(member_is_live(member));
	transition_set_state(s, slot, MEMBER_DEAD, incarnation);
	member->suspected_ms = suspected_ms;
	member->accuser_count = accuser_count;
	broadcast_queue_remove(&s->broadcasts, slot);
	/* So many suspects may be behind a partition, so their deaths are not announced. */
	if (s->members.suspect_count < LARGE_VIEW_MIN || !has_feature(s, SWIM_SWEEP))
		swim_broadcast(s, slot, BROADCAST_DOWN);
	/* With no peers left, drop the broadcasts. They would seem fresh after a reconnect. */
	if (s->members.live.count == 0) {
		broadcast_queue_fini(&s->broadcasts);
		broadcast_queue_init(&s->broadcasts);
	}
	node_info_cache_expand(member->info, &info);
	failure.suspect_count = isolated ? s->members.live.count : s->members.suspect_count;
	member_log_failure(&s->log, &info, &failure, s->now_us, s->outbox);
	notify_state(s, MEMBER_DEAD, &info);
	arm_timer(s, TIMER_RECONNECT, s->now_us + sync_reconnect_interval_us(s));
	arm_timer(s, TIMER_REAP, s->now_us + REAP_INTERVAL_US);
}

void transition_to_dead(struct swim *s, uint32_t slot, uint64_t incarnation, uint32_t suspected_ms,
			uint32_t accuser_count)
{
	mark_dead(s, slot, incarnation, suspected_ms, accuser_count, false);
}

static void expire_suspicion(struct swim *s, uint32_t slot)
{
	const struct member *member = member_table_at(&s->members, slot);
	const uint32_t suspected_ms =
		(uint32_t)((s->now_us - member->suspicion->started_us) / 1000);

	transition_to_dead(s, slot, member->incarnation, suspected_ms,
			   suspicion_accuser_count(member->suspicion));
}

/* The caller has verified the signature. */
void transition_to_left(struct swim *s, uint32_t slot, const struct member_leave *leave)
{
	struct member *member = member_table_at(&s->members, slot);
	bool was_live = member_is_live(member);
	struct leave_signature *signature = must_malloc(sizeof(*signature));
	struct node_info info;

	memcpy(signature->signature, leave->signature, sizeof(signature->signature));
	member_table_set_state(&s->members, slot, MEMBER_LEFT, leave->boot, leave->incarnation,
			       &s->rng, s->now_us);
	member->leave = signature;
	saved_view_remove_peer(&s->saved, member->info->addr);
	broadcast_queue_remove(&s->broadcasts, slot);
	swim_broadcast(s, slot, BROADCAST_DOWN);
	arm_timer(s, TIMER_REAP, s->now_us + REAP_INTERVAL_US);
	node_info_cache_expand(member->info, &info);
	if (was_live) {
		member_log_event(&s->log, LOG_EVENT_LEFT, &info, s->now_us, s->outbox);
		member_log_left(&s->log, &info, s->now_us);
	}
	/* Also for a member that was taken for dead, or the director would keep it listed as down. */
	notify_state(s, MEMBER_LEFT, &info);
}

/* Takes over the reference to `cached`. */
static void replace_info(struct swim *s, uint32_t slot, struct cached_node_info *cached)
{
	struct node_info previous, info;

	node_info_cache_expand(member_table_at(&s->members, slot)->info, &previous);
	node_info_cache_expand(cached, &info);
	member_table_set_info(&s->members, s->info_cache, slot, cached);
	member_log_info_changed(&s->log, &previous, &info, s->now_us, s->outbox);
}

/* Replace the member's previous boot (invariant 1). Takes over the reference to `cached`. */
static void apply_restart(struct swim *s, uint32_t slot, const struct member_update *update,
			  struct cached_node_info *cached)
{
	struct member *member = member_table_at(&s->members, slot);
	bool was_live = member_is_live(member);
	const bool changed_role = was_live &&
				  node_roles_are_swapped(member->info->roles, cached->roles) &&
				  addr_equal(member->info->addr, cached->addr);
	const uint64_t absent_us = s->now_us - member->since_us;
	struct node_info info;

	must(cached->boot > member->boot);
	if (was_live) {
		node_info_cache_expand(member->info, &info);
		notify_state(s, MEMBER_DEAD, &info);
	}
	broadcast_queue_remove(&s->broadcasts, slot);
	member_table_set_state(&s->members, slot, MEMBER_ALIVE, cached->boot, update->incarnation,
			       &s->rng, s->now_us);
	node_info_cache_expand(cached, &info);
	if (changed_role)
		member_log_role(&s->log, &info, s->now_us, s->outbox);
	else if (was_live)
		member_log_event(&s->log, LOG_EVENT_RESTARTED, &info, s->now_us, s->outbox);
	else
		member_log_returned(&s->log, &info, true, absent_us, s->now_us, s->outbox);
	replace_info(s, slot, cached);
	member->revivals = 0;
	member->tolerated_failures = 0;
	if (!was_live)
		member_log_joined(&s->log, &info, s->now_us);
	else if (!changed_role)
		member_log_restarted(&s->log, &info, s->now_us);
	announce_join(s, slot, false);
}

/* Apply a new node info revision within one boot. Takes over the reference to `cached`. */
static void apply_new_info(struct swim *s, uint32_t slot, const struct member_update *update,
			   struct cached_node_info *cached)
{
	struct member *member = member_table_at(&s->members, slot);

	if (member->state == MEMBER_LEFT || cached->revision <= member->info->revision) {
		node_info_cache_release(s->info_cache, cached);
		return;
	}
	replace_info(s, slot, cached);
	if (update->incarnation > member->incarnation)
		transition_to_alive(s, slot, update->incarnation);
	swim_broadcast(s, slot, BROADCAST_NODE_INFO);
	if (member->state == MEMBER_ALIVE)
		notify_member(s, slot);
}

/* Keep the floor (invariant 4), and a dead member's address: a partition can outlast the
 * tombstone. */
static void reap_member(struct swim *s, uint32_t slot)
{
	const struct member *member = member_table_at(&s->members, slot);

	if (member->state == MEMBER_DEAD)
		saved_view_add_peer(&s->saved, member->info->addr);
	broadcast_queue_remove(&s->broadcasts, slot);
	member_table_reap(&s->members, s->info_cache, slot);
}

/* Each node decides this from its own trust state, so nothing is broadcast. No tombstone stays,
 * because an update could revive it. A member that only lacks a certificate counts as dead: it
 * returns with new node info once it has one. */
void transition_expel(struct swim *s, uint32_t slot)
{
	const struct member *member = member_table_at(&s->members, slot);
	const enum member_state state =
		trust_is_revoked(s->trust, member->info->id) ? MEMBER_LEFT : MEMBER_DEAD;
	struct node_info info;

	node_info_cache_expand(member->info, &info);
	if (member_is_live(member)) {
		member_log_event(&s->log, LOG_EVENT_REMOVED, &info, s->now_us, s->outbox);
		member_log_left(&s->log, &info, s->now_us);
		notify_state(s, state, &info);
	}
	if (member->state != MEMBER_LEFT)
		transition_set_state(s, slot, state, member->incarnation);
	if (state == MEMBER_LEFT)
		saved_view_remove_peer(&s->saved, info.addr);
	else
		arm_timer(s, TIMER_RECONNECT, s->now_us + sync_reconnect_interval_us(s));
	reap_member(s, slot);
}

/* Make space for new members: reap the tombstones in the oldest eighth of their time range. */
static void evict_oldest_tombstones(struct swim *s)
{
	const struct slot_list *tombstones = &s->members.tombstones;
	uint64_t oldest_us = NEVER, newest_us = 0;

	for (uint32_t i = 0; i < tombstones->count; i++) {
		uint64_t since_us = member_table_at(&s->members, tombstones->slots[i])->since_us;

		oldest_us = since_us < oldest_us ? since_us : oldest_us;
		newest_us = since_us > newest_us ? since_us : newest_us;
	}
	for (uint32_t i = tombstones->count; i > 0; i--) {
		uint32_t slot = tombstones->slots[i - 1];

		if (member_table_at(&s->members, slot)->since_us <=
		    oldest_us + (newest_us - oldest_us) / 8)
			reap_member(s, slot);
	}
}

/* A reported death starts as a suspicion, so heavy churn can fill the table with suspects. */
static void expire_oldest_suspicion(struct swim *s)
{
	const struct member *entries = s->members.entries;
	uint32_t oldest = SLOT_NONE;

	for (uint32_t slot = 0; slot < s->members.slot_count; slot++)
		if (entries[slot].state == MEMBER_SUSPECT &&
		    (oldest == SLOT_NONE || entries[slot].since_us < entries[oldest].since_us))
			oldest = slot;
	expire_suspicion(s, oldest);
}

bool transition_can_admit(const struct swim *s)
{
	return swim_size(s) < MEMBERS_MAX || s->members.suspect_count >= LARGE_VIEW_MIN;
}

bool transition_is_below_floor(const struct swim *s, const struct member_update *update)
{
	const struct member_floor *floor = member_table_find_floor(&s->members, update->id);

	return floor != NULL &&
	       (update->boot < floor->boot ||
		(update->boot == floor->boot && update->incarnation <= floor->incarnation));
}

void transition_admit(struct swim *s, const struct member_update *update,
		      struct cached_node_info *cached, bool quiet)
{
	uint32_t slot = member_table_find(&s->members, update->id);
	bool belongs_in_view = s->view != VIEW_SCHEDULERS || (cached->roles & ROLE_SCHEDULER);

	must(id_equal(update->id, cached->id));
	must(update->boot == cached->boot);
	if (slot == s->self_slot || !belongs_in_view || !authenticate_member(s, cached) ||
	    (slot == SLOT_NONE && transition_is_below_floor(s, update))) {
		node_info_cache_release(s->info_cache, cached);
		return;
	}
	if (slot != SLOT_NONE) {
		const struct member *member = member_table_at(&s->members, slot);

		if (cached->boot > member->boot)
			apply_restart(s, slot, update, cached);
		else if (cached->boot == member->boot)
			apply_new_info(s, slot, update, cached);
		else
			node_info_cache_release(s->info_cache, cached);
		return;
	}
	if (swim_size(s) == MEMBERS_MAX && transition_can_admit(s))
		expire_oldest_suspicion(s);
	if (member_table_count(&s->members) == MEMBERS_MAX)
		evict_oldest_tombstones(s);
	slot = member_table_add(&s->members, cached, update->incarnation, false, &s->rng,
				s->now_us);
	if (slot == SLOT_NONE) {
		node_info_cache_release(s->info_cache, cached);
		return;
	}
	struct node_info info;
	node_info_cache_expand(cached, &info);
	member_log_event(&s->log, LOG_EVENT_JOINED, &info, s->now_us, s->outbox);
	member_log_joined(&s->log, &info, s->now_us);
	announce_join(s, slot, quiet);
	if (update->state == MEMBER_SUSPECT)
		transition_to_suspect(s, slot,
				      &(struct accusation){update->accuser, update->incarnation, 0,
							   update->port_closed, update->stalled});
}

/* --- timeouts --- */

void transition_all_to_dead(struct swim *s)
{
	while (s->members.live.count > 0) {
		uint32_t slot = s->members.live.slots[s->members.live.count - 1];

		mark_dead(s, slot, member_table_at(&s->members, slot)->incarnation,
			  (uint32_t)((s->now_us - s->last_received_us) / 1000), 1, true);
	}
}

/* Postpone a deadline, at most until `latest_us`. Only an overload goes beyond that, by a limited
 * time. After an overload, silent members get one more probe interval to answer.
 *
 * A seed can send its member list and then be kept busy by other joins, before it knows that it is
 * overloaded. So a node postpones as long as it can until one of its probes has been answered. */
static uint64_t postpone_us(const struct swim *s, uint64_t deadline_us, uint64_t latest_us)
{
	const uint64_t postponed_us =
		s->has_answered_probe ? min_u64(s->deaths_postponed_us, latest_us) : latest_us;
	const uint64_t recovered_us =
		s->overload.until_us == 0 ? 0 : s->overload.until_us + probe_interval_us(s);
	const uint64_t delay_us = overload_delay_us(s);
	/* An overload that reaches its limit could explain even more, so it gets the maximum timeout. */
	const uint64_t base_us = delay_us < overload_delay_max_us(cluster_size(s))
					 ? deadline_us
					 : max_u64(deadline_us, latest_us);
	const uint64_t overloaded_us = min_u64(recovered_us, base_us + delay_us);

	return max_u64(deadline_us, max_u64(postponed_us, overloaded_us));
}

/* As long as a suspicion that nobody confirms. If a host acknowledges TCP, all peers may be stalled
 * instead, and the last packet can have come a probe interval before they did. */
uint64_t transition_isolation_deadline_us(const struct swim *s)
{
	const struct suspicion_params params = transition_suspicion_params(s);
	uint64_t timeout_ms =
		suspicion_timeout_ms(params.min_ms, params.max_ms, params.confirmations_needed);

	if (s->last_acked_us > s->last_received_us)
		timeout_ms = max_u64(timeout_ms, params.stalled_ms + s->probe_interval_ms);
	return postpone_us(s, s->last_received_us + timeout_ms * 1000,
			   s->last_received_us + params.max_ms * UINT64_C(1000));
}

/* A closed port cannot be due to overload. */
static uint64_t postponed_deadline_us(const struct swim *s, const struct suspicion *suspicion)
{
	const uint64_t deadline_us = suspicion_deadline_us(suspicion, alive_peer_count(s));

	if (suspicion->port_closed)
		return deadline_us;
	return postpone_us(s, deadline_us, suspicion_latest_us(suspicion));
}

/* Mark members with expired suspicions dead, and rearm the timer for the rest. */
void transition_expire_suspicions(struct swim *s)
{
	uint64_t next_us = NEVER;

	s->timers[TIMER_SUSPICION] = NEVER;
	for (uint32_t slot = 0; slot < s->members.slot_count && s->members.suspect_count > 0;
	     slot++) {
		const struct member *member = &s->members.entries[slot];

		if (member->info == NULL || member->state != MEMBER_SUSPECT)
			continue;
		const uint64_t deadline_us = postponed_deadline_us(s, member->suspicion);

		if (deadline_us > s->now_us)
			next_us = min_u64(next_us, deadline_us);
		else
			expire_suspicion(s, slot);
	}
	arm_timer(s, TIMER_SUSPICION,
		  max_u64(next_us, s->now_us + s->members.slot_count * SCAN_GAP_PER_MEMBER_US));
}

/* A pause after the maximum timeout does not count, or a node that keeps pausing would never report
 * a failure. */
void transition_extend_suspicions(struct swim *s, uint64_t paused_at_us)
{
	for (uint32_t slot = 0; slot < s->members.slot_count && s->members.suspect_count > 0;
	     slot++) {
		const struct member *member = &s->members.entries[slot];

		if (member->info != NULL && member->state == MEMBER_SUSPECT &&
		    paused_at_us <= suspicion_latest_us(member->suspicion))
			suspicion_extend(member->suspicion, transition_suspicion_params(s).min_ms,
					 s->now_us);
	}
}

void transition_postpone_deaths(struct swim *s, uint64_t delay_us)
{
	const uint64_t max_us = POSTPONE_INTERVALS_MAX * probe_interval_us(s);

	if (!has_feature(s, SWIM_POSTPONE))
		return;
	s->deaths_postponed_us =
		min_u64(max_u64(s->deaths_postponed_us, s->now_us) + delay_us, s->now_us + max_us);
	s->sweep.credit = 0;
}

void transition_reap(struct swim *s)
{
	struct slot_list *tombstones = &s->members.tombstones;
	uint64_t dead_us = (uint64_t)s->dead_retention_ms * 1000;
	uint64_t left_us = dead_us < LEFT_RETENTION_US ? dead_us : LEFT_RETENTION_US;

	for (uint32_t i = tombstones->count; i > 0; i--) {
		uint32_t slot = tombstones->slots[i - 1];
		const struct member *member = member_table_at(&s->members, slot);
		uint64_t retention_us = member->state == MEMBER_LEFT ? left_us : dead_us;

		if (s->now_us - member->since_us >= retention_us)
			reap_member(s, slot);
	}
	s->timers[TIMER_REAP] = tombstones->count == 0 ? NEVER : s->now_us + REAP_INTERVAL_US;
}
