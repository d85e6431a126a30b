/* Compares incoming updates, node info and leaves with the member table and decides which to apply.
 * See member.h for the state diagram and swim.h for the invariants. */
#include "core/base/must.h"
#include "gossip/internal.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define INFO_RETRY_US     400000u
#define INFO_ATTEMPTS_MAX 5u
/* A request on a stream is not repeated, which would only load a slow peer. */
#define STREAM_INFO_TIMEOUT_US 10000000u

/* --- updates about this node --- */

void update_raise_incarnation(struct swim *s, uint64_t incarnation)
{
	if (incarnation > s->pending_incarnation)
		s->pending_incarnation = incarnation;
	update_apply_pending_incarnation(s);
}

void update_apply_pending_incarnation(struct swim *s)
{
	struct member *self = swim_self(s);

	if (s->pending_incarnation == 0 || s->leaving)
		return;
	if (s->pending_incarnation >= s->incarnation_limit) {
		swim_save(s); /* invariant 5; swim_handle_saved calls back */
		return;
	}
	if (s->pending_incarnation > self->incarnation)
		transition_set_state(s, s->self_slot, MEMBER_ALIVE, s->pending_incarnation);
	s->pending_incarnation = 0;
	swim_broadcast(s, s->self_slot, BROADCAST_ALIVE);
	if (s->incarnation_limit - self->incarnation < INCARNATION_BLOCK / 2)
		swim_save(s);
}

/* Refute an accusation with a higher incarnation. If it was already refuted, that refutation may
 * have been lost, so send it again. */
static void refute(struct swim *s, const struct member_update *update)
{
	const struct member *self = swim_self(s);

	if (update->incarnation >= self->incarnation &&
	    update->incarnation >= s->pending_incarnation) {
		health_degrade(&s->health, 1);
		transition_postpone_deaths(s, probe_interval_us(s));
		outbox_log(s->outbox, LOG_LEVEL_DEBUG,
			   "refuting suspicion: view=%s by=%s incarnation=%" PRIu64,
			   view_name(s->view), id_text(update->accuser).s, update->incarnation);
		update_raise_incarnation(s, update->incarnation + 1);
	} else if (!has_feature(s, SWIM_REPROBE)) {
		return;
	} else if (!broadcast_queue_has_state(&s->broadcasts, s->self_slot)) {
		swim_broadcast(s, s->self_slot, BROADCAST_ALIVE);
	}
	/* The new incarnation may be waiting for the disk. A peer would answer the old one with
	 * another accusation, and the two would exchange packets as fast as they can. */
	if (self->incarnation <= update->incarnation)
		return;
	struct member_update refutation = swim_make_update(s, s->self_slot);
	reply_update(s, &refutation);
}

static void apply_to_self(struct swim *s, const struct member_update *update)
{
	struct member *self = swim_self(s);

	bool left = update->state == MEMBER_LEFT;

	if (s->leaving || update->boot < self->boot)
		return;
	/* We are not leaving, so `left` must also refer to another run of this node. */
	if (update->boot > self->boot || left) {
		conflict_handle_newer_boot(s, update->boot, left || update->state == MEMBER_DEAD);
		return;
	}
	if (update->incarnation > self->incarnation + INCARNATION_STEP_MAX)
		return;
	bool accused = update->state == MEMBER_SUSPECT || update->state == MEMBER_DEAD;
	if (accused)
		refute(s, update);
	else if (update->incarnation > self->incarnation)
		update_raise_incarnation(s, update->incarnation + 1);
}

/* --- updates about other members --- */

/* Like transition_admit(). The member's pending entry ends, and a leave that it held is handled. */
static void admit(struct swim *s, const struct member_update *update,
		  struct cached_node_info *cached, bool quiet)
{
	const struct pending_member *pending = pending_members_find(&s->pending, update->id);
	const bool has_left =
		pending != NULL && pending->leave != NULL && pending->update.boot == update->boot;
	const struct held_leave held = has_left ? *pending->leave : (struct held_leave){0};

	pending_members_remove(&s->pending, update->id);
	transition_admit(s, update, cached, quiet);
	if (has_left)
		update_handle_leave(s, &(struct member_leave){update->id, update->boot,
							      held.incarnation, held.signature});
}

/* Handle an update whose node info is not in the table: use the cache, or request it. */
static void admit_or_request_info(struct swim *s, const struct member_update *update)
{
	if (update->state != MEMBER_ALIVE && update->state != MEMBER_SUSPECT) {
		/* It died or left before it could be admitted. */
		pending_members_remove(&s->pending, update->id);
		return;
	}
	struct cached_node_info *cached =
		node_info_cache_acquire(s->info_cache, update->id, update->info_digest);
	if (cached != NULL && cached->boot == update->boot) {
		admit(s, update, cached, s->reply.sender.initial_sync);
		return;
	}
	node_info_cache_release(s->info_cache, cached);
	/* If the table is full, do not request node info again for every copy of the update. */
	if (member_table_find(&s->members, update->id) == SLOT_NONE && !transition_can_admit(s)) {
		if (!s->has_logged_full_table)
			outbox_log(s->outbox, LOG_LEVEL_WARN,
				   "too many members, ignoring further ones: limit=%u",
				   MEMBERS_MAX);
		s->has_logged_full_table = true;
		return;
	}
	struct pending_member *pending = pending_members_add(&s->pending, update, &s->reply.sender);

	if (pending != NULL && pending->verify_token == 0 &&
	    (pending->requested_us == 0 || s->now_us - pending->requested_us >= INFO_RETRY_US)) {
		pending->requested_us = s->now_us;
		reply_queue_info_request(s, update->id);
		arm_timer(s, TIMER_INFO_REQUEST, s->now_us + INFO_RETRY_US);
	}
}

static void apply_to_unknown(struct swim *s, const struct member_update *update)
{
	const struct member_floor *floor = member_table_find_floor(&s->members, update->id);

	if (!transition_is_below_floor(s, update)) {
		admit_or_request_info(s, update);
		return;
	}
	/* Reply with the floor, so that the member eventually learns what it must exceed (invariant
	 * 4). No incarnation exceeds a leave, so in that case echo the update as dead. */
	bool has_left = floor->incarnation > INCARNATION_MAX;
	/* If the member itself sent this, it was restored and needs a new boot number. */
	bool from_member = id_equal(update->id, s->reply.sender.id);
	bool reply_is_useless = has_left && !from_member && update->boot != floor->boot;
	if (update->state != MEMBER_DEAD && !reply_is_useless) {
		struct member_update tombstone = {
			.id = floor->id,
			.boot = floor->boot,
			.incarnation = has_left ? update->incarnation : floor->incarnation,
			.state = has_left && from_member ? MEMBER_LEFT : MEMBER_DEAD,
			/* A digest of 0 marks an update that comes from a floor. */
			.info_digest = has_left ? update->info_digest : 0,
			.accuser = s->identity->id,
			.accuser_count = 1};
		reply_update(s, &tombstone);
	}
}

void update_check_sender_floor(struct swim *s, uint64_t boot)
{
	const struct member_update sender = {
		.id = s->reply.sender.id, .boot = boot, .state = MEMBER_ALIVE};
	const struct member_floor *floor = member_table_find_floor(&s->members, sender.id);

	if (floor != NULL && boot < floor->boot &&
	    member_table_find(&s->members, sender.id) == SLOT_NONE)
		apply_to_unknown(s, &sender);
}

/* True if the update is newer and refers to node info that must be fetched first. */
static bool needs_new_info(const struct member *member, const struct member_update *update)
{
	return update->info_digest != member->info->digest &&
	       update->incarnation > member->incarnation &&
	       (update->state == MEMBER_ALIVE || update->state == MEMBER_SUSPECT);
}

/* The sender reports a member alive that is dead here. After a partition the sender may be right,
 * so reply with a suspicion that the member can refute. */
static void reply_as_suspect(struct swim *s, const struct member *member)
{
	struct member_update update = {.id = member->info->id,
				       .boot = member->boot,
				       .incarnation = member->incarnation,
				       .state = MEMBER_SUSPECT,
				       .info_digest = member->info->digest,
				       .accuser = s->identity->id};

	reply_update(s, &update);
}

/* The sender may have been cut off until now, so the member always gets time to refute. A death
 * from a floor or a sync can be much older. It confirms nothing, unless this node is finding
 * several failures too. */
static void apply_death(struct swim *s, uint32_t slot, const struct member_update *update,
			uint32_t nack_count, bool from_sync)
{
	const bool was_alive = member_table_at(&s->members, slot)->state == MEMBER_ALIVE;
	const bool is_stale =
		update->info_digest == 0 || (from_sync && s->sweep.credit <= SWEEP_CREDIT);
	const struct accusation accusation = {.accuser = s->reply.sender.id,
					      .incarnation = update->incarnation,
					      .nack_count = is_stale ? 0 : nack_count};

	if (is_stale || has_feature(s, SWIM_POSTPONE))
		transition_to_suspect(s, slot, &accusation);
	else
		transition_to_dead(s, slot, update->incarnation, update->suspected_ms,
				   update->accuser_count);
	/* Only the suspicion that this node has missed would have told of a closed port. */
	if (was_alive && !is_stale && !from_sync)
		probe_handle_broken_link(s, update->id, false);
}

/* Apply an update for the member's current boot. Precedence follows SWIM 4.2, except that a higher
 * incarnation refutes `dead`. */
static void apply_to_known(struct swim *s, uint32_t slot, const struct member_update *update,
			   bool from_sync)
{
	struct member *member = member_table_at(&s->members, slot);
	uint32_t nack_count = update->accuser_count > 0 ? update->accuser_count - 1u : 0;

	switch ((enum member_state)update->state) {
	case MEMBER_ALIVE:
		if (update->incarnation > member->incarnation)
			transition_to_alive(s, slot, update->incarnation);
		else if (member->state == MEMBER_DEAD)
			reply_as_suspect(s, member);
		break;
	case MEMBER_SUSPECT:
		if (member_is_live(member) && update->incarnation >= member->incarnation)
			transition_to_suspect(s, slot,
					      &(struct accusation){update->accuser,
								   update->incarnation, nack_count,
								   update->port_closed,
								   update->stalled});
		/* The sender has missed the refutation, which we no longer gossip. */
		else if (member->state == MEMBER_ALIVE && !from_sync &&
			 has_feature(s, SWIM_REPROBE) &&
			 !broadcast_queue_has_state(&s->broadcasts, slot))
			reply_member(s, slot, false);
		break;
	case MEMBER_DEAD:
		if (update->incarnation < member->incarnation)
			break;
		if (member->state == MEMBER_DEAD)
			transition_set_state(s, slot, MEMBER_DEAD, update->incarnation);
		else
			apply_death(s, slot, update, nack_count, from_sync);
		break;
	case MEMBER_LEFT: /* needs the signed leave (invariant 3) */
		reply_info_request(s, update->id);
		break;
	}
}

void update_apply(struct swim *s, const struct member_update *update, bool from_sync)
{
	uint32_t slot = member_table_find(&s->members, update->id);

	if (slot == s->self_slot) {
		apply_to_self(s, update);
		return;
	}
	if (slot == SLOT_NONE) {
		if (!trust_is_revoked(s->trust, update->id))
			apply_to_unknown(s, update);
		return;
	}
	const struct member *member = member_table_at(&s->members, slot);
	if (update->boot > member->boot) {
		admit_or_request_info(s, update);
		return;
	}
	if (update->boot < member->boot)
		return;
	if (update->incarnation > member->incarnation + INCARNATION_STEP_MAX)
		return;
	if (member->state == MEMBER_LEFT) {
		if (update->state != MEMBER_LEFT)
			reply_member(s, slot, false);
		return;
	}
	if (needs_new_info(member, update))
		admit_or_request_info(s, update);
	else
		apply_to_known(s, slot, update, from_sync);
}

/* --- node info and signatures --- */

static void verify_node_info(struct swim *s, uint64_t token, const struct node_info *info)
{
	AUTO_BUFFER signed_bytes = BUFFER_INIT(2 * NODE_INFO_MAX);

	must_ok(node_info_signed_bytes(info, s->cluster_id, &signed_bytes));
	outbox_verify(s->outbox, token, info->public_key, info->signature,
		      buffer_bytes(&signed_bytes));
}

void update_handle_node_info(struct swim *s, struct bytes encoded)
{
	struct node_info info;
	struct pending_member *pending;

	if (s->conflict_requested_us != 0)
		conflict_handle_node_info(s, encoded);
	/* Usually nothing is pending, so avoid the cost of decoding. */
	if (s->pending.count == 0)
		return;
	if (node_info_decode(encoded, &info) != OK)
		return;
	pending = pending_members_find(&s->pending, info.id);
	if (pending == NULL || pending->verify_token != 0 || info.boot != pending->update.boot ||
	    node_info_digest(&info) != pending->update.info_digest)
		return;
	pending->info = must_malloc(sizeof(info));
	*pending->info = info;
	pending->verify_token = ++s->last_token;
	verify_node_info(s, pending->verify_token, &info);
}

/* Keep the leave of a pending member for admit(). */
static void hold_leave(struct swim *s, const struct member_leave *leave)
{
	struct pending_member *pending = pending_members_find(&s->pending, leave->id);

	if (pending == NULL || pending->update.boot != leave->boot)
		return;
	if (pending->leave == NULL)
		pending->leave = must_malloc(sizeof(*pending->leave));
	pending->leave->incarnation = leave->incarnation;
	memcpy(pending->leave->signature, leave->signature, sizeof(pending->leave->signature));
}

/* Start verifying a leave against the public key in the member's node info. */
void update_handle_leave(struct swim *s, const struct member_leave *leave)
{
	uint32_t slot = member_table_find(&s->members, leave->id);
	uint32_t free_index = PENDING_LEAVES_MAX;
	AUTO_BUFFER signed_bytes = BUFFER_INIT(256);

	if (slot == s->self_slot && !s->leaving && leave->boot >= swim_self(s)->boot) {
		authenticate_own_leave(s, leave);
		conflict_handle_newer_boot(s, leave->boot, true);
	}
	hold_leave(s, leave);
	if (slot == SLOT_NONE || slot == s->self_slot)
		return;
	const struct member *member = member_table_at(&s->members, slot);
	bool newer = leave->boot > member->boot ||
		     (leave->boot == member->boot && member->state != MEMBER_LEFT &&
		      leave->incarnation >= member->incarnation);
	if (!newer)
		return;
	for (uint32_t i = 0; i < PENDING_LEAVES_MAX; i++) {
		if (s->pending_leaves[i].token == 0)
			free_index = i;
		else if (id_equal(s->pending_leaves[i].leave.id, leave->id))
			return;
	}
	if (free_index == PENDING_LEAVES_MAX)
		return; /* gossip will deliver it again */
	struct pending_leave *pending_leave = &s->pending_leaves[free_index];
	*pending_leave = (struct pending_leave){.token = ++s->last_token, .leave = *leave};
	memcpy(pending_leave->signature, leave->signature, sizeof(pending_leave->signature));
	pending_leave->leave.signature = pending_leave->signature;
	must_ok(message_leave_signed_bytes(leave, s->cluster_id, &signed_bytes));
	outbox_verify(s->outbox, pending_leave->token, member->info->public_key,
		      pending_leave->signature, buffer_bytes(&signed_bytes));
}

static void handle_leave_verified(struct swim *s, struct pending_leave *pending_leave, bool valid)
{
	struct pending_leave verified = *pending_leave;
	uint32_t slot = member_table_find(&s->members, verified.leave.id);

	*pending_leave = (struct pending_leave){0};
	verified.leave.signature = verified.signature;
	if (!valid || slot == SLOT_NONE)
		return;
	const struct member *member = member_table_at(&s->members, slot);
	bool newer = verified.leave.boot > member->boot ||
		     (verified.leave.boot == member->boot &&
		      verified.leave.incarnation >= member->incarnation);
	if (newer && member->state != MEMBER_LEFT)
		transition_to_left(s, slot, &verified.leave);
}

void update_handle_verified(struct swim *s, uint64_t token, bool valid)
{
	struct pending_member *pending = pending_members_find_by_token(&s->pending, token);

	for (uint32_t i = 0; i < PENDING_LEAVES_MAX; i++) {
		if (s->pending_leaves[i].token == token) {
			handle_leave_verified(s, &s->pending_leaves[i], valid);
			return;
		}
	}
	if (pending == NULL)
		return;
	struct member_update update = pending->update;
	struct cached_node_info *cached =
		valid ? node_info_cache_intern(s->info_cache, pending->info) : NULL;

	if (cached != NULL)
		admit(s, &update, cached, pending->sender.initial_sync);
	else
		pending_members_remove(&s->pending, update.id);
}

/* --- retries --- */

/* Iterates backwards because a removal moves the last entry into the gap. */
void update_retry_info_requests(struct swim *s)
{
	bool waiting = false;

	s->timers[TIMER_INFO_REQUEST] = NEVER;
	for (uint32_t i = s->pending.count; i > 0; i--) {
		struct pending_member *pending = &s->pending.entries[i - 1];

		if (pending->verify_token != 0)
			continue;
		waiting = true;
		const uint64_t timeout_us = pending->sender.stream
						    ? STREAM_INFO_TIMEOUT_US * (uint64_t)slowdown(s)
						    : INFO_RETRY_US;

		if (s->now_us - pending->requested_us < timeout_us)
			continue;
		pending->requested_us = s->now_us;
		pending->retries++;
		if (pending->sender.stream || pending->retries == INFO_ATTEMPTS_MAX) {
			pending_members_remove(&s->pending, pending->update.id);
		} else {
			reply_begin(s, &pending->sender);
			reply_info_request(s, pending->update.id);
			reply_end(s);
		}
	}
	if (waiting)
		s->timers[TIMER_INFO_REQUEST] = s->now_us + INFO_RETRY_US;
}
