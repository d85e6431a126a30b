/* Builds outgoing datagrams and frames. Broadcasts are piggybacked in a datagram's spare space. */
#include "core/base/bytes_ops.h"
#include "core/base/minmax.h"
#include "core/base/must.h"
#include "gossip/internal.h"

/* Dead members still receive gossip for this long, so that they can refute a false positive. */
#define DEAD_GOSSIP_US 30000000u
/* The longest update of a live member, and the header of the NODE_INFO that follows it. */
#define NODE_INFO_OVERHEAD 80u
/* Gossip spreads about this many updates in a minimal suspicion timeout. */
#define QUEUED_BROADCASTS_MAX 128u
#define BULK_SYNCS            4u
/* It spreads about one join for each gossip interval, and may fall behind by this many. */
#define JOIN_BACKLOG_MAX UINT64_C(24)

struct member_update swim_make_update(const struct swim *s, uint32_t slot)
{
	const struct member *member = member_table_at(&s->members, slot);
	struct member_update update = {
		.id = member->info->id,
		.boot = member->boot,
		.incarnation = member->incarnation,
		.state = member->state,
		.info_digest = member->info->digest,
	};

	if (member->state == MEMBER_SUSPECT) {
		update.accuser = suspicion_last_accuser(member->suspicion);
		update.accuser_count = (uint16_t)suspicion_accuser_count(member->suspicion);
		update.port_closed = member->suspicion->port_closed;
		update.stalled = member->suspicion->stalled;
	} else if (member->state == MEMBER_DEAD) {
		update.accuser = s->identity->id;
		update.suspected_ms = member->suspected_ms;
		update.accuser_count = member->accuser_count > UINT16_MAX
					       ? UINT16_MAX
					       : (uint16_t)member->accuser_count;
	}
	return update;
}

/* --- broadcasts --- */

/* There are more changes than gossip can carry, so sync with several members in quick succession. */
static void schedule_bulk_syncs(struct swim *s)
{
	s->bulk_syncs_left = BULK_SYNCS;
	member_log_expect_more(&s->log, s->now_us);
	if (s->timers[TIMER_BULK_SYNC] == NEVER)
		s->timers[TIMER_BULK_SYNC] = s->now_us + rng_below(&s->rng, probe_interval_us(s));
}

/* In a smaller view, gossip is quicker even if every member changes. But a node that is already
 * syncing, as after a referral, has only part of its view. */
static bool uses_bulk_syncs(const struct swim *s)
{
	return has_feature(s, SWIM_DIGEST_SYNC) &&
	       (swim_size(s) > QUEUED_BROADCASTS_MAX || s->timers[TIMER_BULK_SYNC] != NEVER);
}

/* A leave must arrive before its member is taken for dead, and a refutation replaces the queued
 * suspicion. */
static bool may_leave_to_sync(const struct swim *s, uint32_t slot)
{
	return uses_bulk_syncs(s) && slot != s->self_slot &&
	       member_table_at(&s->members, slot)->state != MEMBER_LEFT &&
	       !broadcast_queue_has_state(&s->broadcasts, slot);
}

/* An idle member gossips at once, so a single change spreads at the speed of the network. Further
 * changes wait for the timer, and share its packets. */
void swim_broadcast(struct swim *s, uint32_t slot, enum broadcast_kind kind)
{
	bool eager = has_feature(s, SWIM_EAGER_GOSSIP) && s->timers[TIMER_GOSSIP] == NEVER &&
		     swim_size(s) >= LARGE_VIEW_MIN;
	uint64_t delay_us = eager ? 0 : rng_below(&s->rng, (uint64_t)s->gossip_interval_ms * 1000);
	const struct member *member = member_table_at(&s->members, slot);
	const bool has_exited = member->state == MEMBER_SUSPECT && member->suspicion->port_closed;
	const bool is_busy =
		s->broadcasts.count >= QUEUED_BROADCASTS_MAX || (slowdown(s) > 1 && !has_exited);

	if (is_busy && may_leave_to_sync(s, slot)) {
		schedule_bulk_syncs(s);
		return;
	}
	broadcast_queue_add(&s->broadcasts, slot, kind);
	arm_timer(s, TIMER_GOSSIP, s->now_us + delay_us);
}

/* A sync gives a member each node info once, and gossip a dozen times. */
void swim_broadcast_join(struct swim *s, uint32_t slot, bool quiet)
{
	const uint64_t join_us = s->gossip_interval_ms * UINT64_C(1000);
	const uint64_t backlog_us = max_u64(s->joins_gossiped_us, s->now_us) - s->now_us;

	if (backlog_us < 2 * JOIN_BACKLOG_MAX * join_us)
		s->joins_gossiped_us = s->now_us + backlog_us + join_us;
	if ((backlog_us >= JOIN_BACKLOG_MAX * join_us && uses_bulk_syncs(s)) ||
	    swim_is_backing_off(s)) {
		schedule_bulk_syncs(s);
	} else if (!quiet) {
		swim_broadcast(s, slot, BROADCAST_ALIVE);
		swim_broadcast(s, slot, BROADCAST_NODE_INFO);
	}
}

/* The digest does not cover suspicions, so matching digests do not prove that they have spread. */
void swim_drop_broadcasts(struct swim *s)
{
	for (uint32_t slot = 0; slot < s->broadcasts.slot_capacity && slot < s->members.slot_count;
	     slot++)
		if (s->members.entries[slot].state != MEMBER_SUSPECT)
			broadcast_queue_remove(&s->broadcasts, slot);
}

enum err swim_encode_state(const struct swim *s, uint32_t slot, struct buffer *out)
{
	const struct member *member = member_table_at(&s->members, slot);
	struct member_update update = swim_make_update(s, slot);

	if (member->state != MEMBER_LEFT)
		return message_encode_update(out, &update);
	must(member->leave != NULL);
	struct member_leave leave = {member->info->id, member->boot, member->incarnation,
				     member->leave->signature};
	return message_encode_leave(out, &leave);
}

enum err swim_encode_node_info(const struct cached_node_info *cached, struct buffer *out)
{
	struct node_info info;
	AUTO_BUFFER encoded = BUFFER_INIT(NODE_INFO_MAX);

	node_info_cache_expand(cached, &info);
	must_ok(node_info_encode(&info, &encoded));
	return message_encode_node_info(out, buffer_bytes(&encoded));
}

static enum err encode_member(const struct swim *s, uint32_t slot, bool with_info,
			      struct buffer *out)
{
	const struct member *member = member_table_at(&s->members, slot);
	size_t start = out->len;
	enum err err = swim_encode_state(s, slot, out);

	if (err == OK && with_info && member_is_live(member))
		err = swim_encode_node_info(member->info, out);
	if (err != OK)
		out->len = start;
	return err;
}

static bool info_fits_datagram(const struct swim *s, uint32_t slot)
{
	return member_table_at(&s->members, slot)->info->encoded_len + NODE_INFO_OVERHEAD <=
	       s->body_max;
}

/* Append broadcasts of one kind until the packet reaches `max_len` or three have failed to fit. */
static void piggyback(struct swim *s, enum broadcast_kind kind, size_t max_len)
{
	uint32_t limit = broadcast_retransmit_limit(swim_size(s));
	uint32_t skipped[3];
	uint32_t skipped_count = 0;

	while (skipped_count < 3 && s->packet.len < max_len) {
		uint32_t broadcast = broadcast_queue_pick(&s->broadcasts, kind);
		if (broadcast == BROADCAST_NONE)
			break;
		size_t start = s->packet.len;
		uint32_t slot = broadcast_queue_slot(&s->broadcasts, broadcast);
		enum err err = encode_member(
			s, slot, kind == BROADCAST_NODE_INFO && info_fits_datagram(s, slot),
			&s->packet);
		if (err == OK && s->packet.len <= max_len) {
			broadcast_queue_mark_sent(&s->broadcasts, broadcast, limit);
		} else {
			s->packet.len = start;
			skipped[skipped_count++] = broadcast;
		}
	}
	for (uint32_t i = 0; i < skipped_count; i++)
		broadcast_queue_unpick(&s->broadcasts, skipped[i]);
}

/* A packet that is full goes without it. */
static void append_overload(const struct swim *s, struct buffer *out)
{
	const struct overload_report report = overload_own_report(&s->overload, s->now_us);

	if (report.remaining_ms > 0)
		(void)!message_encode_overload(out, &report);
}

void packet_begin(struct swim *s)
{
	buffer_clear(&s->packet);
}

/* Each kind first gets a third of the free space. A second pass uses the rest, failures first. */
static void fill_packet(struct swim *s)
{
	must(s->packet.len <= s->body_max);
	if (s->packet.len > 0 || !broadcast_queue_is_empty(&s->broadcasts))
		append_overload(s, &s->packet);

	const size_t share = (s->body_max - s->packet.len) / BROADCAST_KIND_COUNT;

	if (!broadcast_queue_is_empty(&s->broadcasts)) {
		broadcast_queue_begin_packet(&s->broadcasts);
		for (uint32_t kind = 0; kind < BROADCAST_KIND_COUNT; kind++)
			piggyback(s, kind, s->packet.len + share);
		for (uint32_t kind = 0; kind < BROADCAST_KIND_COUNT; kind++)
			piggyback(s, kind, s->body_max);
	}
}

void packet_send_plain(struct swim *s, uint32_t slot)
{
	const struct addr *source = nat_find_source(s, slot);

	tunnel_send(s, swim_member_addr(s, member_table_at(&s->members, slot)),
		    buffer_bytes(&s->packet));
	if (source != NULL)
		outbox_datagram(s->outbox, s->view, *source, buffer_bytes(&s->packet));
}

void packet_send(struct swim *s, uint32_t slot)
{
	fill_packet(s);
	if (s->packet.len > 0)
		packet_send_plain(s, slot);
}

void packet_send_back(struct swim *s, struct addr to)
{
	fill_packet(s);
	tunnel_send(s, to, buffer_bytes(&s->packet));
}

static uint32_t pick_recently_dead(struct swim *s)
{
	uint32_t slot;

	if (slot_list_sample(&s->members.tombstones, &s->rng, SLOT_NONE, &slot, 1) == 0)
		return SLOT_NONE;
	const struct member *member = member_table_at(&s->members, slot);
	bool recent = member->state == MEMBER_DEAD && s->now_us - member->since_us < DEAD_GOSSIP_US;
	return recent ? slot : SLOT_NONE;
}

uint32_t swim_pick_peers(struct swim *s, uint32_t *out, uint32_t max)
{
	const uint32_t count = sweep_pick_responders(s, SLOT_NONE, out, max);

	return count > 0 ? count : slot_list_sample(&s->members.live, &s->rng, SLOT_NONE, out, max);
}

/* Send broadcasts to GOSSIP_FANOUT live members, and possibly to a recently dead one. */
void send_gossip(struct swim *s)
{
	uint32_t targets[GOSSIP_FANOUT + 1];
	uint32_t count = swim_pick_peers(s, targets, GOSSIP_FANOUT);

	s->timers[TIMER_GOSSIP] = NEVER;
	targets[count] = pick_recently_dead(s);
	count += targets[count] != SLOT_NONE;
	for (uint32_t i = 0; i < count; i++) {
		packet_begin(s);
		packet_send(s, targets[i]);
	}
	if (count > 0 && !broadcast_queue_is_empty(&s->broadcasts))
		s->timers[TIMER_GOSSIP] = s->now_us + (uint64_t)s->gossip_interval_ms * 1000;
}

/* --- frames --- */

void swim_frame_begin(const struct swim *s, struct buffer *body)
{
	uint8_t view = (uint8_t)s->view;

	buffer_init(body, SYNC_BYTES_MAX);
	buffer_must_append(body, bytes_of(&view, 1));
}

void swim_frame_send(struct swim *s, const struct peer *to, uint64_t request_id,
		     struct buffer *body)
{
	append_overload(s, body);
	outbox_frame(s->outbox, to, PURPOSE_GOSSIP, FRAME_GOSSIP, request_id, buffer_bytes(body));
	buffer_fini(body);
}

/* --- replies --- */

/* Start the next datagram or frame of a reply. A reply has at most REPLY_PACKETS_MAX of them; the
 * next sync delivers anything that is left out. */
static void reply_open(struct swim *s)
{
	struct swim_reply *reply = &s->reply;

	if (reply->sender.stream)
		swim_frame_begin(s, &reply->body);
	else
		buffer_init(&reply->body, s->body_max);
}

void reply_begin(struct swim *s, const struct swim_sender *sender)
{
	struct swim_reply *reply = &s->reply;

	reply->sender = *sender;
	reply->packets_sent = 0;
	reply->info_request_count = 0;
	reply_open(s);
}

static bool reply_is_empty(const struct swim_reply *reply)
{
	return reply->body.len == (reply->sender.stream ? 1u : 0u);
}

static void reply_flush(struct swim *s)
{
	struct swim_reply *reply = &s->reply;

	if (reply_is_empty(reply)) {
		buffer_fini(&reply->body);
		return;
	}
	reply->packets_sent++;
	if (reply->sender.stream) {
		swim_frame_send(s, &reply->sender.peer, reply->sender.request_id, &reply->body);
		return;
	}
	packet_begin(s);
	buffer_must_append(&s->packet, buffer_bytes(&reply->body));
	s->tunnel.is_replying = reply->sender.tunnelled;
	packet_send_back(s, reply->sender.addr);
	s->tunnel.is_replying = false;
	buffer_fini(&reply->body);
}

/* If a message did not fit, send the current packet and start another. Returns true if the caller
 * should encode the message again. */
static bool flush_for_retry(struct swim *s, enum err err)
{
	struct swim_reply *reply = &s->reply;

	if (err == OK || reply_is_empty(reply) || reply->packets_sent + 1 >= REPLY_PACKETS_MAX)
		return false;
	reply_flush(s);
	reply_open(s);
	return true;
}

static void flush_info_requests(struct swim *s)
{
	struct swim_reply *reply = &s->reply;
	uint32_t count = 0;

	/* Skip members whose node info arrived in the same packet. */
	for (uint32_t i = 0; i < reply->info_request_count; i++) {
		struct pending_member *pending =
			pending_members_find(&s->pending, reply->info_requests[i]);

		if (pending != NULL && pending->verify_token == 0)
			reply->info_requests[count++] = reply->info_requests[i];
	}
	reply->info_request_count = 0;
	while (count > 0 && flush_for_retry(s, message_encode_info_request(
						       &reply->body, reply->info_requests, count)))
		;
}

void reply_end(struct swim *s)
{
	flush_info_requests(s);
	reply_flush(s);
	buffer_init(&s->reply.body, 0);
}

void reply_queue_info_request(struct swim *s, struct id id)
{
	struct swim_reply *reply = &s->reply;

	for (uint32_t i = 0; i < reply->info_request_count; i++)
		if (id_equal(reply->info_requests[i], id))
			return;
	if (reply->info_request_count == INFO_REQUEST_IDS_MAX)
		flush_info_requests(s);
	reply->info_requests[reply->info_request_count++] = id;
}

void reply_info_request(struct swim *s, struct id id)
{
	while (flush_for_retry(s, message_encode_info_request(&s->reply.body, &id, 1)))
		;
}

void reply_probe(struct swim *s, enum swim_message_type type,
		 const struct swim_probe_message *probe)
{
	while (flush_for_retry(s, message_encode_probe(&s->reply.body, type, probe)))
		;
}

void reply_update(struct swim *s, const struct member_update *update)
{
	while (flush_for_retry(s, message_encode_update(&s->reply.body, update)))
		;
}

static void send_member_on_stream(struct swim *s, uint32_t slot)
{
	const struct peer to = {.id = s->reply.sender.id, .addr = s->reply.sender.addr};
	struct buffer body;

	swim_frame_begin(s, &body);
	must_ok(encode_member(s, slot, true, &body));
	swim_frame_send(s, &to, 0, &body);
}

void reply_member(struct swim *s, uint32_t slot, bool with_info)
{
	if (with_info && !s->reply.sender.stream && !info_fits_datagram(s, slot) &&
	    member_is_live(member_table_at(&s->members, slot))) {
		send_member_on_stream(s, slot);
		return;
	}
	while (flush_for_retry(s, encode_member(s, slot, with_info, &s->reply.body)))
		;
}

void reply_digest(struct swim *s, bool wants_reply)
{
	const uint32_t size = swim_size(s) + s->pending.count; /* a busy seed has verified few */
	struct view_digest digest = {s->members.digest, s->log.version, size, wants_reply};

	while (flush_for_retry(s, message_encode_digest(&s->reply.body, &digest)))
		;
}

void reply_summary_request(struct swim *s, uint8_t bits, uint8_t part)
{
	while (flush_for_retry(s, message_encode_summary_request(&s->reply.body, bits, part)))
		;
}

static enum err encode_summary(const struct swim *s, uint8_t bits, uint8_t part, struct buffer *out)
{
	const struct member_table *table = &s->members;
	struct pack writer;
	uint32_t count = 0;

	for (uint32_t i = 0; i < table->slot_count; i++)
		count += member_is_in_part(&table->entries[i], bits, part);
	count = count > SUMMARY_MAX ? SUMMARY_MAX : count;
	summary_begin(&writer, out, bits, part, count);
	for (uint32_t i = 0; i < table->slot_count && count > 0; i++) {
		if (!member_is_in_part(&table->entries[i], bits, part))
			continue;
		struct member_update update = swim_make_update(s, i);
		summary_add(&writer, &update);
		count--;
	}
	return pack_end(&writer);
}

void reply_summary(struct swim *s, uint8_t bits, uint8_t part)
{
	while (flush_for_retry(s, encode_summary(s, bits, part, &s->reply.body)))
		;
}
