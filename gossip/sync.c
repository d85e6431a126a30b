/* Push-pull sync. Every ping carries the view digest. If two digests differ, the members compare
 * their views over a stream:
 *
 *    initiator                                    responder
 *    own UPDATE and NODE_INFO, DIGEST  -------->
 *                                      <--------  own UPDATE, DIGEST, first SUMMARY if different
 *    newer UPDATEs, INFO_REQUEST,
 *    SUMMARY_REQUEST                   -------->
 *                                      <--------  NODE_INFO, next SUMMARY
 *    …
 *
 * Only the initiator keeps state. Summaries are split by id prefix into parts of about
 * PART_MEMBERS.
 *
 * Joins and reconnects use the same exchange. A member that finds itself listed as dead refutes
 * it.
 *
 * A responder serves few initiators at once that lack most of its view (admission.h). It refers the
 * others: they get REFERRED_MEMBERS members and, as the only summary, the smallest possible last
 * part. That ends the exchange, and the initiator at once syncs with one of its new peers. */
#include <assert.h>

#include "core/base/minmax.h"
#include "core/base/must.h"
#include "gossip/internal.h"

#define PART_MEMBERS          256u
#define SYNC_TIMEOUT_US       10000000u
#define JOIN_TIMEOUT_US       30000000u /* another request would only load a busy seed */
#define JOIN_SETTLE_US        1000000u
#define SYNC_INTERVAL_US      1000000u /* minimum time between anti-entropy syncs */
#define SYNC_PER_MEMBER_US    2000u    /* added per member: large views rely more on gossip */
#define SYNC_SLOW_INTERVAL_US 90000000u
#define RECONNECT_INTERVAL_US 5000000u
#define RECONNECT_ALONE_US    1000000u
#define CONVERGED_MATCHES     5u
#define CHEAP_LIST_MAX        128u /* members; sending them costs less than a second handshake */
#define REFERRED_MEMBERS      8u
#define REFERRAL_PART         ((1u << SUMMARY_BITS_MAX) - 1)
#define RECONNECT_PINGS_MAX   32u
/* Up to this many live members per missing one reconnect at the full rate. */
#define RECONNECTORS_PER_PEER 8u

static struct sync_session *find_session(struct swim *s, uint64_t request_id)
{
	for (uint32_t i = 0; request_id != 0 && i < SYNCS_MAX; i++)
		if (s->syncs[i].request_id == request_id)
			return &s->syncs[i];
	return NULL;
}

static struct sync_session *find_unused_session(struct swim *s)
{
	for (uint32_t i = 0; i < SYNCS_MAX; i++)
		if (s->syncs[i].request_id == 0)
			return &s->syncs[i];
	return NULL;
}

static bool has_session_with(const struct swim *s, struct addr addr)
{
	for (uint32_t i = 0; i < SYNCS_MAX; i++)
		if (s->syncs[i].request_id != 0 && addr_equal(s->syncs[i].addr, addr))
			return true;
	return false;
}

/* Under overload, giving up would only waste the work that is already done. */
static uint64_t sync_timeout_us(const struct swim *s, enum sync_reason reason)
{
	return (uint64_t)(reason == SYNC_JOIN ? JOIN_TIMEOUT_US : SYNC_TIMEOUT_US) * slowdown(s);
}

/* --- starting a sync --- */

/* If we do not consider the peer alive, include its status so that it can refute it. */
static void encode_opening(struct swim *s, struct buffer *body, struct id peer)
{
	const struct member *self = swim_self(s);
	uint32_t slot = member_table_find(&s->members, peer);
	struct view_digest digest = {s->members.digest, s->log.version, swim_size(s), true};
	struct member_update update = swim_make_update(s, s->self_slot);

	must_ok(message_encode_update(body, &update));
	must_ok(swim_encode_node_info(self->info, body));
	if (slot != SLOT_NONE && member_table_at(&s->members, slot)->state != MEMBER_ALIVE) {
		update = swim_make_update(s, slot);
		must_ok(message_encode_update(body, &update));
	}
	must_ok(message_encode_digest(body, &digest));
}

/* Returns false if all sessions are in use, one exists for this address, or the node is leaving. */
static bool start_session(struct swim *s, enum sync_reason reason, const struct peer *to)
{
	struct sync_session *session = find_unused_session(s);
	struct buffer body;

	if (session == NULL || s->leaving || has_session_with(s, to->addr))
		return false;
	*session = (struct sync_session){
		.request_id = ++s->last_request_id,
		.reason = reason,
		.addr = to->addr,
		.started_us = s->now_us,
		.was_alone = s->members.live.count == 0 || s->is_referred,
	};
	swim_frame_begin(s, &body);
	encode_opening(s, &body, to->id);
	swim_frame_send(s, to, session->request_id, &body);
	arm_timer(s, TIMER_SYNC, s->now_us + SYNC_TIMEOUT_US);
	return true;
}

/* True if `addr` is the member's base address or one of its view addresses. */
static bool has_addr(const struct member *member, struct addr addr)
{
	uint32_t port_offset = (uint32_t)addr.port - member->info->addr.port;

	return addr_ip_equal(member->info->addr, addr) && port_offset % VIEW_PORT_STEP == 0 &&
	       port_offset / VIEW_PORT_STEP <= VIEW_COUNT;
}

static const struct member *find_member_by_addr(const struct swim *s, struct addr addr)
{
	if (has_addr(swim_self(s), addr))
		return swim_self(s);
	for (uint32_t i = 0; i < s->members.live.count; i++) {
		const struct member *member =
			member_table_at(&s->members, s->members.live.slots[i]);

		if (has_addr(member, addr))
			return member;
	}
	return NULL;
}

static void notify_joined(struct swim *s, struct addr addr, struct id id)
{
	struct notification notification = {.kind = NOTIFY_JOINED,
					    .candidate = {.view = s->view, .addr = addr, .id = id}};

	outbox_notify(s->outbox, &notification);
}

void sync_join(struct swim *s, struct addr addr)
{
	const struct member *known = find_member_by_addr(s, addr);
	struct peer to = {.addr = addr};

	if (known == NULL)
		start_session(s, SYNC_JOIN, &to);
	else if (known != swim_self(s))
		notify_joined(s, addr, known->info->id);
}

/* --- leaving --- */

static void send_leave_to(struct swim *s, struct addr addr)
{
	struct buffer body;

	swim_frame_begin(s, &body);
	must_ok(swim_encode_state(s, s->self_slot, &body));
	swim_frame_send(s, &(struct peer){.addr = addr}, 0, &body);
}

/* The leave follows the opening on its connection, so the peer cannot get it too early. */
void sync_send_leave(struct swim *s)
{
	for (uint32_t i = 0; i < SYNCS_MAX; i++)
		if (s->syncs[i].request_id != 0)
			send_leave_to(s, s->syncs[i].addr);
	if (!addr_is_none(s->answered_addr) && !has_session_with(s, s->answered_addr))
		send_leave_to(s, s->answered_addr);
}

/* --- serving joins --- */

static bool is_last_part(uint8_t bits, uint8_t part)
{
	return part + 1u == 1u << bits;
}

static void serve_part(struct swim *s, uint8_t bits, uint8_t part)
{
	reply_summary(s, bits, part);
	if (is_last_part(bits, part))
		join_admission_record_last_part(&s->admission, s->reply.sender.id);
}

/* The members follow the summary, so that the sender takes them as part of its first sync. An
 * admitted sender gets them too: it then has other peers, even if this node falls behind. */
static void serve_join(struct swim *s, uint8_t bits)
{
	uint32_t slots[REFERRED_MEMBERS];
	const uint32_t sender = member_table_find(&s->members, s->reply.sender.id);
	const uint32_t count =
		slot_list_sample(&s->members.live, &s->rng, sender, slots, REFERRED_MEMBERS);

	if (swim_size(s) <= CHEAP_LIST_MAX ||
	    join_admission_admit(&s->admission, s->reply.sender.id, s->now_us,
				 s->now_us + sync_timeout_us(s, SYNC_BULK)))
		serve_part(s, bits, 0);
	else
		reply_summary(s, SUMMARY_BITS_MAX, REFERRAL_PART);
	for (uint32_t i = 0; i < count; i++)
		reply_member(s, slots[i], true);
}

/* --- comparing views --- */

static uint8_t summary_prefix_bits(uint32_t member_count)
{
	uint8_t bits = 0;

	while (bits < SUMMARY_BITS_MAX && member_count >> bits > PART_MEMBERS)
		bits++;
	return bits;
}

static bool is_live(const struct swim *s, struct id id)
{
	uint32_t slot = member_table_find(&s->members, id);

	return slot != SLOT_NONE && member_is_live(member_table_at(&s->members, slot));
}

/* Schedule a sync with the sender. It is rate-limited, because gossip repairs most differences. */
static void schedule_anti_entropy(struct swim *s)
{
	uint64_t gap_us = has_feature(s, SWIM_DIGEST_SYNC)
				  ? SYNC_INTERVAL_US + (uint64_t)swim_size(s) * SYNC_PER_MEMBER_US
				  : SYNC_SLOW_INTERVAL_US;
	uint64_t soonest_us = s->last_sync_us + gap_us * slowdown(s);

	if (!id_is_none(s->sync_peer.id) || s->reply.sender.stream ||
	    s->timers[TIMER_BULK_SYNC] != NEVER)
		return;
	s->sync_peer = (struct peer){.id = s->reply.sender.id, .addr = s->reply.sender.addr};
	soonest_us = soonest_us > s->now_us ? soonest_us : s->now_us;
	arm_timer(s, TIMER_SYNC, soonest_us + rng_below(&s->rng, gap_us / 2));
}

static void reply_to_digest(struct swim *s, const struct view_digest *digest, bool equal,
			    bool same_version)
{
	if (!s->reply.sender.stream) {
		if (!equal || !same_version)
			reply_digest(s, false);
		return;
	}
	reply_member(s, s->self_slot, !is_live(s, s->reply.sender.id));
	reply_digest(s, false);
	if (equal)
		return;
	const uint8_t bits = summary_prefix_bits(member_table_count(&s->members));

	if (swim_size(s) > LARGE_VIEW_MIN && digest->size < swim_size(s) / 2)
		serve_join(s, bits);
	else
		serve_part(s, bits, 0);
}

static void finish_session(struct swim *s, struct sync_session *session)
{
	s->is_referred = false;
	if (session->reason == SYNC_JOIN) {
		session->finished_us = s->now_us;
		arm_timer(s, TIMER_SYNC, s->now_us + JOIN_SETTLE_US);
	} else {
		session->request_id = 0;
	}
}

/* After CONVERGED_MATCHES equal digests in a row, assume that the queued broadcasts have spread. */
static void track_convergence(struct swim *s, bool equal)
{
	if (!equal || s->matched_digest != s->members.digest)
		s->digest_matches = 0;
	s->matched_digest = s->members.digest;
	if (!equal || ++s->digest_matches < CONVERGED_MATCHES)
		return;
	s->has_converged = true;
	if (!s->leaving)
		swim_drop_broadcasts(s);
}

static void handle_digest(struct swim *s, const struct view_digest *digest)
{
	bool equal = digest->sum == s->members.digest;
	bool same_version = digest->version == s->log.version;
	struct sync_session *session =
		s->reply.sender.stream ? find_session(s, s->reply.sender.request_id) : NULL;

	member_log_peer_size(&s->log, digest->size);
	if (equal)
		member_log_adopt_version(&s->log, digest->version, s->now_us);
	else
		member_log_digest_mismatch(&s->log, s->now_us);
	track_convergence(s, equal);
	s->peer_view_size = digest->size >= swim_size(s) + LARGE_VIEW_MIN
				    ? (uint32_t)min_u64(digest->size, MEMBERS_MAX)
				    : 0;
	if (digest->wants_reply) {
		reply_to_digest(s, digest, equal, same_version);
	} else if (session != NULL) {
		session->peer_id = s->reply.sender.id;
		s->answered_addr = session->addr;
		/* The digest does not cover suspicions. */
		if (equal && session->reason == SYNC_BULK && s->members.suspect_count > 0)
			reply_summary_request(
				s, summary_prefix_bits(member_table_count(&s->members)), 0);
		else if (equal)
			finish_session(s, session);
	} else if (!equal) {
		schedule_anti_entropy(s);
	}
}

static bool is_older(const struct member_update *update, const struct member *member)
{
	if (update->boot != member->boot)
		return update->boot < member->boot;
	if (update->incarnation != member->incarnation)
		return update->incarnation < member->incarnation;
	return update->state < member->state;
}

/* Apply one entry of the peer's summary, and reply with our status if it is newer. */
static void merge_summary_entry(struct swim *s, const struct member_update *update)
{
	uint32_t slot = member_table_find(&s->members, update->id);

	if (slot != SLOT_NONE) {
		struct member *member = member_table_at(&s->members, slot);

		member->in_summary = true;
		if (is_older(update, member))
			reply_member(s, slot,
				     update->boot != member->boot ||
					     update->info_digest != member->info->digest);
	}
	update_apply(s, update, true);
}

/* Send the live members of this part that the peer's summary lacked. */
static void reply_missing_members(struct swim *s, uint8_t bits, uint8_t part)
{
	for (uint32_t slot = 0; slot < s->members.slot_count; slot++) {
		struct member *member = &s->members.entries[slot];

		if (member_is_in_part(member, bits, part) && !member->in_summary &&
		    member_is_live(member) && !id_equal(member->info->id, s->reply.sender.id))
			reply_member(s, slot, true);
		member->in_summary = false;
	}
}

/* No view is large enough to need SUMMARY_BITS_MAX, so only a referral has that many. */
static_assert(MEMBERS_MAX >> (SUMMARY_BITS_MAX - 1) <= PART_MEMBERS, "a referral is ambiguous");

/* The sync starts as soon as the new members are verified; see sync_complete_joins(). */
static void follow_referral(struct swim *s, const struct sync_session *session)
{
	s->is_referred = session->was_alone;
	s->bulk_syncs_left = (uint32_t)max_u64(s->bulk_syncs_left, 1);
	arm_timer(s, TIMER_BULK_SYNC, s->now_us + probe_interval_us(s));
}

static void handle_summary(struct swim *s, struct view_summary *summary)
{
	struct sync_session *session =
		s->reply.sender.stream ? find_session(s, s->reply.sender.request_id) : NULL;
	struct member_update update;

	if (session == NULL || session->finished_us != 0)
		return;
	s->reply.sender.initial_sync = session->was_alone;
	while (summary_next(summary, &update))
		merge_summary_entry(s, &update);
	reply_missing_members(s, summary->bits, summary->part);
	if (!is_last_part(summary->bits, summary->part)) {
		reply_summary_request(s, summary->bits, (uint8_t)(summary->part + 1));
		session->started_us = s->now_us;
		return;
	}
	finish_session(s, session);
	if (summary->bits == SUMMARY_BITS_MAX)
		follow_referral(s, session);
}

static void handle_info_request(struct swim *s, struct bytes ids)
{
	for (size_t offset = 0; offset < ids.len; offset += sizeof(struct id)) {
		struct id id;

		for (size_t i = 0; i < sizeof(id); i++)
			id.b[i] = ids.data[offset + i];
		uint32_t slot = member_table_find(&s->members, id);
		if (slot != SLOT_NONE)
			reply_member(s, slot, true);
	}
	if (s->reply.sender.stream)
		join_admission_record_node_info(&s->admission, s->reply.sender.id);
}

void sync_handle_message(struct swim *s, struct swim_message *message)
{
	if (message->type == MESSAGE_DIGEST)
		handle_digest(s, &message->digest);
	else if (message->type == MESSAGE_INFO_REQUEST)
		handle_info_request(s, message->requested_ids);
	else if (message->type == MESSAGE_SUMMARY)
		handle_summary(s, &message->summary);
	else if (message->type == MESSAGE_SUMMARY_REQUEST && s->reply.sender.stream)
		serve_part(s, message->summary.bits, message->summary.part);
}

/* --- completion and timeouts --- */

void sync_handle_link_lost(struct swim *s, const struct peer *peer)
{
	for (uint32_t i = 0; i < SYNCS_MAX; i++) {
		struct sync_session *session = &s->syncs[i];

		if (session->request_id != 0 && session->finished_us == 0 &&
		    (addr_equal(session->addr, peer->addr) ||
		     (!id_is_none(session->peer_id) && id_equal(session->peer_id, peer->id))))
			session->request_id = 0;
	}
}

/* Wait up to JOIN_SETTLE_US for pending members before reporting a join, so that the logged
 * `members=` count is complete. */
void sync_complete_joins(struct swim *s)
{
	if (s->timers[TIMER_SYNC] == NEVER) /* no sessions */
		return;
	for (uint32_t i = 0; i < SYNCS_MAX; i++) {
		struct sync_session *session = &s->syncs[i];

		if (session->request_id == 0 || session->finished_us == 0)
			continue;
		if (s->pending.count > 0 && s->now_us - session->finished_us < JOIN_SETTLE_US)
			continue;
		session->request_id = 0;
		if (!id_is_none(session->peer_id) && is_live(s, session->peer_id))
			notify_joined(s, session->addr, session->peer_id);
		if (s->is_referred) {
			member_log_expect_more(&s->log, s->now_us);
			arm_timer(s, TIMER_BULK_SYNC, s->now_us);
		}
	}
}

void sync_turn(struct swim *s)
{
	struct peer peer = s->sync_peer;

	sync_complete_joins(s);
	s->timers[TIMER_SYNC] = NEVER;
	for (uint32_t i = 0; i < SYNCS_MAX; i++) {
		struct sync_session *session = &s->syncs[i];
		uint64_t deadline_us = session->started_us + sync_timeout_us(s, session->reason);

		if (session->request_id == 0)
			continue;
		if (session->finished_us != 0)
			deadline_us = session->finished_us + JOIN_SETTLE_US;
		if (s->now_us >= deadline_us)
			session->request_id = 0;
		else
			arm_timer(s, TIMER_SYNC, deadline_us);
	}
	if (id_is_none(peer.id))
		return;
	s->sync_peer = (struct peer){0};
	s->last_sync_us = s->now_us;
	start_session(s, SYNC_ANTI_ENTROPY, &peer);
}

/* Waits for the last sync's node info, so that overload slows the syncs down. */
static uint64_t next_bulk_sync_us(const struct swim *s)
{
	if (s->pending.count > 0)
		return s->last_sync_us + sync_timeout_us(s, SYNC_BULK);
	return s->last_sync_us + (uint64_t)swim_size(s) * SYNC_PER_MEMBER_US * (slowdown(s) - 1);
}

void sync_bulk_turn(struct swim *s)
{
	uint32_t slot;

	s->timers[TIMER_BULK_SYNC] = NEVER;
	if (s->bulk_syncs_left == 0 || swim_pick_peers(s, &slot, 1) == 0)
		return;
	s->timers[TIMER_BULK_SYNC] = s->now_us + probe_interval_us(s) * slowdown(s);
	if (s->now_us < next_bulk_sync_us(s))
		return;
	const struct member *member = member_table_at(&s->members, slot);
	const struct peer to = {.id = member->info->id, .addr = swim_member_addr(s, member)};

	if (member->state != MEMBER_ALIVE || !start_session(s, SYNC_BULK, &to))
		return;
	/* Catch up with a larger view sooner. */
	if (s->peer_view_size > 0)
		s->timers[TIMER_BULK_SYNC] -= probe_interval_us(s) / 2;
	s->bulk_syncs_left--;
	s->last_sync_us = s->now_us;
}

/* --- reconnecting --- */

/* Return a jittered delay. It grows with the ratio of live to missing members, so that a dead host
 * does not receive more attempts in a larger cluster. */
uint64_t sync_reconnect_interval_us(struct swim *s)
{
	uint64_t live = s->members.live.count;
	uint64_t missing = s->members.tombstones.count + s->saved.peer_count;
	uint64_t interval_us = live == 0 ? RECONNECT_ALONE_US : RECONNECT_INTERVAL_US;

	if (missing > 0 && live > RECONNECTORS_PER_PEER * missing)
		interval_us = interval_us * live / (RECONNECTORS_PER_PEER * missing);
	return (interval_us + rng_below(&s->rng, interval_us)) * slowdown(s);
}

/* Sync with a random dead member. Members that left are not contacted. */
static void reconnect_dead_member(struct swim *s)
{
	uint32_t slots[8];
	uint32_t count = slot_list_sample(&s->members.tombstones, &s->rng, SLOT_NONE, slots, 8);

	for (uint32_t i = 0; i < count; i++) {
		const struct member *member = member_table_at(&s->members, slots[i]);
		struct peer to = {.id = member->info->id, .addr = swim_member_addr(s, member)};

		if (member->state == MEMBER_DEAD) {
			start_session(s, SYNC_RECONNECT, &to);
			return;
		}
	}
}

/* If the dead outnumber the live, one sync each is too few to try them all in a round. A member that
 * gets the ping refutes its death. Every second ping goes to one of the latest tombstones. */
static void ping_dead_members(struct swim *s)
{
	const struct slot_list *tombstones = &s->members.tombstones;
	const uint32_t count =
		(uint32_t)min_u64(tombstones->count / swim_size(s), RECONNECT_PINGS_MAX);

	for (uint32_t i = 0; i < count; i++) {
		const uint64_t from_end = rng_below(&s->rng, i % 2 ? count : tombstones->count);
		const uint32_t slot = tombstones->slots[tombstones->count - 1 - from_end];

		if (member_table_at(&s->members, slot)->state == MEMBER_DEAD)
			probe_ping(s, slot);
	}
}

/* Try the next peer saved by an earlier boot or from a reaped tombstone. It stays on the list until
 * a live member has its address. */
static void reconnect_saved_peer(struct swim *s)
{
	if (s->saved.peer_count == 0)
		return;
	struct addr node = saved_view_next_peer(&s->saved);
	struct peer to = {.addr = view_addr(s->view, node)};
	if (find_member_by_addr(s, node) == NULL)
		start_session(s, SYNC_RECONNECT, &to);
	else
		saved_view_remove_current_peer(&s->saved);
}

void sync_reconnect(struct swim *s)
{
	reconnect_dead_member(s);
	if (!s->tunnel.udp_blocked) /* else each ping would open a connection */
		ping_dead_members(s);
	reconnect_saved_peer(s);
	s->timers[TIMER_RECONNECT] = s->members.tombstones.count == 0 && s->saved.peer_count == 0
					     ? NEVER
					     : s->now_us + sync_reconnect_interval_us(s);
}
