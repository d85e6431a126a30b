/* The failure detector (SWIM 3.1; Lifeguard, "LHA-Probe").
 *
 *    start       direct timeout                     + 0.5 s
 *    |--- ping ------->|--- ping-req to 3 helpers ---->|
 *                      |--- ping over a stream ------->|
 *
 * An ack counts if it matches the probe's sequence number and target, and comes from the target or
 * a helper. Without one, the local health score rises by one, plus one per missing nack, and the
 * target is suspected if any helper sent a nack. A refused connection needs no nack.
 *
 * If the target's host acknowledges the stream ping's bytes, the process is stalled rather than
 * dead. The accusation says so, and the suspicion lasts longer.
 *
 * The direct timeout adapts to measured round trips (rtt.h). Times are scaled by local health. */
#include "core/base/minmax.h"
#include "core/base/must.h"
#include "gossip/internal.h"

#include <stdlib.h>

#define VERIFIER_COUNT 3u  /* expected number of members that verify an accusation */
#define NACK_PERCENT   80u /* send the nack at this share of the timeout (Lifeguard) */
/* Check the stream ping's link at this share of the timeout: after a delayed TCP acknowledgement,
 * but before the nacks end the probe. */
#define CHECK_PERCENT 70u
/* The distance on the ring advances by a prime above any view size, so it still visits every peer.
 * With a stride of one, network coordinates converge more slowly. */
#define RING_STRIDE              1000003u
#define SWEEP_TICKS_PER_INTERVAL 10u
#define SWEEP_PINGS_PER_TICK     10u
/* With this many probes under way, a sweep starts no further one, and no suspect is rechecked. */
#define SWEEP_PROBES_MAX 7u
#define RECHECKS_MAX     4u
/* An ack is late if its ping was among this many up to the last failed probe. */
#define LATE_SEQ_RANGE 256u
/* How long refusals count as silence after one has turned out to come from a firewall. */
#define FIREWALL_MEMORY_US UINT64_C(60000000)

static void arm_probe_timer(struct swim *s, const struct probe *probe)
{
	arm_timer(s, TIMER_PROBE_TIMEOUT, min_u64(probe->indirect_us, probe->deadline_us));
	arm_timer(s, TIMER_PROBE_TIMEOUT, probe->check_us);
}

/* Recompute the timer, so that completed probes cause no wakeup. */
static void rearm_probe_timer(struct swim *s)
{
	s->timers[TIMER_PROBE_TIMEOUT] = NEVER;
	for (uint32_t i = 0; i < PROBES_MAX; i++)
		if (s->probes[i].seq != 0)
			arm_probe_timer(s, &s->probes[i]);
	for (uint32_t i = 0; s->relays != NULL && i < RELAYS_MAX; i++) {
		const struct probe_relay *relay = &s->relays[i];

		if (relay->seq != 0)
			arm_timer(s, TIMER_PROBE_TIMEOUT,
				  min_u64(relay->nack_us, relay->deadline_us));
	}
}

static uint32_t next_seq(struct swim *s)
{
	if (++s->last_seq == 0)
		s->last_seq = 1;
	return s->last_seq;
}

static struct probe *find_probe(struct swim *s, struct id target)
{
	for (uint32_t i = 0; i < PROBES_MAX; i++)
		if (s->probes[i].seq != 0 && id_equal(s->probes[i].target, target))
			return &s->probes[i];
	return NULL;
}

static struct probe *find_unused_probe(struct swim *s)
{
	for (uint32_t i = 0; i < PROBES_MAX; i++)
		if (s->probes[i].seq == 0)
			return &s->probes[i];
	return NULL;
}

static uint64_t scaled_us(const struct swim *s, uint32_t ms)
{
	const uint64_t slowed_us = ms * UINT64_C(1000) * slowdown(s);

	if (!has_feature(s, SWIM_LHA_PROBE))
		return slowed_us;
	return max_u64(health_scale_us(&s->health, ms), slowed_us);
}

/* A recheck uses the full timeout, which limits repeated probes to one per interval. */
static uint32_t direct_timeout_ms(const struct swim *s, bool is_recheck)
{
	return has_feature(s, SWIM_ADAPTIVE_TIMEOUT) && !is_recheck
		       ? rtt_timeout_ms(&s->rtt, s->probe_timeout_ms)
		       : s->probe_timeout_ms;
}

static uint32_t indirect_timeout_ms(const struct swim *s)
{
	return s->probe_interval_ms - s->probe_timeout_ms;
}

static uint32_t active_probe_count(const struct swim *s)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < PROBES_MAX; i++)
		count += s->probes[i].seq != 0;
	return count;
}

/* --- sending probes --- */

/* A ping to a suspect includes the suspicion (Lifeguard, "Buddy System"). */
static void append_suspicion(const struct swim *s, uint32_t slot, struct buffer *out)
{
	const struct member_update update = swim_make_update(s, slot);

	if (update.state != MEMBER_ALIVE && has_feature(s, SWIM_BUDDY))
		must_ok(message_encode_update(out, &update));
}

/* The suspicion comes first, so that the refutation precedes the ack and a helper can forward
 * both. */
static void encode_ping(struct swim *s, uint32_t slot, uint32_t seq)
{
	const struct member *member = member_table_at(&s->members, slot);
	struct swim_probe_message ping = {.seq = seq, .target = member->info->id};
	struct view_digest digest = {s->members.digest, s->log.version, swim_size(s), true};

	packet_begin(s);
	append_suspicion(s, slot, &s->packet);
	must_ok(message_encode_probe(&s->packet, MESSAGE_PING, &ping));
	must_ok(message_encode_digest(&s->packet, &digest));
	director_hint_append(s, member, &s->packet);
}

void probe_ping(struct swim *s, uint32_t slot)
{
	encode_ping(s, slot, next_seq(s));
	packet_send_plain(s, slot);
}

/* Returns NULL if the member is already being probed or all probe slots are in use. */
static struct probe *start_probe(struct swim *s, uint32_t slot, bool is_recheck)
{
	const struct member *member = member_table_at(&s->members, slot);
	struct probe *probe = find_unused_probe(s);

	if (probe == NULL || find_probe(s, member->info->id) != NULL)
		return NULL;
	*probe = (struct probe){
		.seq = next_seq(s),
		.target = member->info->id,
		.is_recheck = is_recheck,
		.started_us = s->now_us,
		.indirect_us = s->now_us + scaled_us(s, direct_timeout_ms(s, is_recheck)),
		.check_us = NEVER,
	};
	probe->deadline_us = probe->indirect_us + scaled_us(s, indirect_timeout_ms(s));
	encode_ping(s, slot, probe->seq);
	packet_send(s, slot);
	arm_probe_timer(s, probe);
	return probe;
}

/* With independent orders, over a third of the members go unprobed in any interval. If all members
 * instead probe at the same distance on the ring of ids, each is probed once per interval. The wall
 * clock supplies that distance. A member whose clock or view differs only picks another target.
 *
 * The ring visits every peer only if the periods are consecutive. They are not with degraded local
 * health, or after a pause or a clock step. */
static uint32_t next_target(struct swim *s)
{
	uint64_t period = s->wall_us / probe_interval_us(s);
	bool consecutive = period == s->last_probe_period + 1;

	s->last_probe_period = period;
	if (has_feature(s, SWIM_RING_PROBE) && consecutive && s->members.live.count > 0)
		return member_table_ring_peer(&s->members, s->identity->id, period * RING_STRIDE);
	return member_table_next_probe(&s->members, &s->rng);
}

/* Two members probe one target up to two intervals apart, unless they probe at the same time. A
 * small view does that in the middle of each period. In a large one it would cause bursts. */
static uint64_t next_probe_delay_us(const struct swim *s)
{
	const uint64_t interval_us = probe_interval_us(s);
	const uint64_t delay_us = scaled_us(s, s->probe_interval_ms);

	if (!has_feature(s, SWIM_RING_PROBE) || swim_size(s) >= LARGE_VIEW_MIN)
		return delay_us;
	return delay_us + interval_us / 2 - s->wall_us % interval_us;
}

void probe_tick(struct swim *s)
{
	uint32_t slot = next_target(s);

	s->timers[TIMER_PROBE] = NEVER;
	if (slot == SLOT_NONE)
		return;
	start_probe(s, slot, false);
	s->timers[TIMER_PROBE] = s->now_us + next_probe_delay_us(s);
}

void probe_verify_suspect(struct swim *s, uint32_t slot)
{
	if (!has_feature(s, SWIM_VERIFY_SUSPECT))
		return;
	if (rng_below(&s->rng, swim_size(s)) < VERIFIER_COUNT &&
	    active_probe_count(s) < RECHECKS_MAX)
		start_probe(s, slot, true);
	else if (nat_find_source(s, slot) != NULL) /* few members may be able to tell it */
		probe_ping(s, slot);
}

static void look_for_responders(struct swim *s)
{
	const uint64_t count = min_u64(SWEEP_PINGS_PER_TICK, s->members.live.count);
	uint32_t slot;

	s->sweep.first_seq = s->last_seq + 1;
	while (s->sweep.ping_count < count && (slot = sweep_next_target(s, 1)) != SLOT_NONE) {
		probe_ping(s, slot);
		s->sweep.ping_count++;
	}
}

/* After a refusal, a small view is probed at once. One slot stays free for the regular probe. */
static void start_sweep_probes(struct swim *s, uint32_t helper_count)
{
	const bool probes_all = s->sweep.was_refused && swim_size(s) < LARGE_VIEW_MIN;
	const uint32_t max = probes_all ? PROBES_MAX - 1 : SWEEP_PROBES_MAX;

	for (uint32_t i = 0; i <= max && s->sweep.credit > 0 && active_probe_count(s) < max; i++) {
		const uint32_t slot = sweep_next_target(s, helper_count);

		if (slot == SLOT_NONE)
			break;
		struct probe *probe = start_probe(s, slot, false);

		if (probe != NULL) {
			probe->is_sweep = true;
			s->sweep.credit--;
		}
	}
}

/* Each tick and each probe costs one credit. */
void probe_sweep_tick(struct swim *s)
{
	uint32_t helpers[INDIRECT_PROBES_MAX];
	const uint32_t helper_count =
		sweep_pick_responders(s, SLOT_NONE, helpers, INDIRECT_PROBES_MAX);

	s->timers[TIMER_SWEEP] = NEVER;
	s->sweep.ping_count = 0;
	if (s->sweep.credit == 0)
		return;
	s->timers[TIMER_SWEEP] = s->now_us + probe_interval_us(s) / SWEEP_TICKS_PER_INTERVAL;
	if (helper_count < INDIRECT_PROBES_MAX)
		look_for_responders(s);
	if (helper_count > 0 || s->sweep.was_refused)
		start_sweep_probes(s, helper_count);
	if (s->sweep.credit > 0)
		s->sweep.credit--;
}

void probe_cancel_all(struct swim *s)
{
	for (uint32_t i = 0; i < PROBES_MAX; i++)
		s->probes[i].seq = 0;
}

static void send_stream_ping(struct swim *s, uint32_t slot, uint32_t seq)
{
	const struct member *member = member_table_at(&s->members, slot);
	struct peer to = {.id = member->info->id, .addr = swim_member_addr(s, member)};
	struct swim_probe_message ping = {.seq = seq, .target = member->info->id};
	struct buffer body;

	swim_frame_begin(s, &body);
	must_ok(message_encode_probe(&body, MESSAGE_PING, &ping));
	append_suspicion(s, slot, &body);
	swim_frame_send(s, &to, 0, &body);
}

static bool is_confirmed_suspect(const struct member *member)
{
	return member->state == MEMBER_SUSPECT && suspicion_is_confirmed(member->suspicion);
}

/* Take consecutive live members from a random start. Repeated probes continue from there, and so
 * eventually find a member that can reach both sides. A fully confirmed suspect needs no more nacks
 * and gets only one helper. During a sweep, its responders serve until the target is a suspect. */
static uint32_t pick_helpers(struct swim *s, struct probe *probe, uint32_t target,
			     uint32_t helpers[INDIRECT_PROBES_MAX])
{
	const struct slot_list *live = &s->members.live;
	const uint32_t proven = member_table_find(&s->members, s->proven_helper);
	uint32_t max = is_confirmed_suspect(member_table_at(&s->members, target))
			       ? 1
			       : INDIRECT_PROBES_MAX;
	uint32_t count = 0;

	if (probe->failures == 0)
		probe->helper_cursor = (uint32_t)rng_below(&s->rng, live->count);
	if (probe->failures == 0 || member_table_at(&s->members, target)->state == MEMBER_ALIVE)
		count = sweep_pick_responders(s, target, helpers, max);
	if (count > 0)
		return count;
	if (max > 1 && proven != SLOT_NONE && proven != target &&
	    member_table_at(&s->members, proven)->state == MEMBER_ALIVE)
		helpers[count++] = proven;
	for (uint32_t i = 0; i < live->count && count < max; i++) {
		uint32_t slot = live->slots[probe->helper_cursor++ % live->count];

		if (slot != target && (count == 0 || slot != helpers[0]))
			helpers[count++] = slot;
	}
	return count;
}

static uint32_t remaining_ms(const struct swim *s, const struct probe *probe)
{
	return (uint32_t)((probe->deadline_us - s->now_us) / 1000);
}

static void send_ping_req(struct swim *s, const struct probe *probe, uint32_t slot, uint32_t helper)
{
	struct swim_probe_message request = {
		.seq = probe->seq,
		.target = probe->target,
		.timeout_ms = remaining_ms(s, probe),
	};

	packet_begin(s);
	append_suspicion(s, slot, &s->packet);
	must_ok(message_encode_probe(&s->packet, MESSAGE_PING_REQ, &request));
	packet_send(s, helper);
}

static void send_ping_reqs(struct swim *s, struct probe *probe, uint32_t slot)
{
	uint32_t helpers[INDIRECT_PROBES_MAX];
	uint32_t count = pick_helpers(s, probe, slot, helpers);

	probe->confirm_after_us = s->now_us + remaining_ms(s, probe) * UINT64_C(10) * NACK_PERCENT;
	for (uint32_t i = 0; i < count; i++) {
		const struct member *member = member_table_at(&s->members, helpers[i]);

		probe->helpers[probe->helper_count++] = member->info->id;
		send_ping_req(s, probe, slot, helpers[i]);
	}
}

static int find_helper(const struct probe *probe, struct id id)
{
	for (uint32_t i = 0; i < probe->helper_count; i++)
		if (id_equal(probe->helpers[i], id))
			return (int)i;
	return -1;
}

static bool has_asked(const struct probe *probe, struct id id)
{
	for (uint32_t i = 0; i < probe->heard_helper_count; i++)
		if (id_equal(probe->heard_helpers[i], id))
			return true;
	return find_helper(probe, id) >= 0;
}

/* A refusal needs no nack, but the firewall that sent it may also hide the helpers. So also ask the
 * last member that was heard before the refusal, and the first one after it. */
static void ask_last_sender(struct swim *s, struct probe *probe)
{
	const uint32_t sender = member_table_find(&s->members, s->last_sender);
	const uint32_t slot = member_table_find(&s->members, probe->target);

	if (sender == SLOT_NONE || slot == SLOT_NONE || s->now_us >= probe->deadline_us ||
	    !member_is_live(member_table_at(&s->members, slot)) ||
	    id_equal(s->last_sender, probe->target) || has_asked(probe, s->last_sender))
		return;
	must(probe->heard_helper_count < HEARD_HELPERS_MAX);
	probe->heard_helpers[probe->heard_helper_count++] = s->last_sender;
	send_ping_req(s, probe, slot, sender);
}

void probe_record_sender(struct swim *s, struct id id)
{
	s->last_sender = id;
	for (uint32_t i = 0; i < PROBES_MAX; i++) {
		struct probe *probe = &s->probes[i];

		if (probe->seq != 0 && probe->awaits_sender) {
			probe->awaits_sender = false;
			ask_last_sender(s, probe);
		}
	}
}

/* A helper has reached a member that refuses this node, so a firewall rejects some connections. */
static void handle_firewall(struct swim *s)
{
	s->firewall_until_us = s->now_us + FIREWALL_MEMORY_US;
	if (s->sweep.was_refused)
		s->sweep.credit = 0;
}

static bool is_port_closed(const struct swim *s, const struct probe *probe)
{
	return probe->port_closed && s->now_us >= s->firewall_until_us;
}

/* The network works and this node is reading from it, so the helpers get no extra time. If another
 * node was refused too, and its helpers have failed already, they get only that suspicion's. */
static uint32_t timeout_after_refusal_ms(const struct swim *s, const struct member *member)
{
	if (member->state == MEMBER_SUSPECT && member->suspicion->port_closed)
		return (uint32_t)min_u64(member->suspicion->port_closed_ms, indirect_timeout_ms(s));
	return indirect_timeout_ms(s);
}

static void handle_refusal(struct swim *s, struct probe *probe)
{
	if (probe->port_closed)
		return;
	probe->port_closed = true;
	if (!is_port_closed(s, probe))
		return;
	const uint32_t timeout_ms = timeout_after_refusal_ms(s, swim_find(s, probe->target));

	probe->deadline_us = min_u64(probe->deadline_us, s->now_us + timeout_ms * UINT64_C(1000));
	probe->awaits_sender = true;
	if (probe->indirect_us != NEVER)
		probe->indirect_us = s->now_us;
	else
		ask_last_sender(s, probe);
	arm_probe_timer(s, probe);
	if (!probe->is_recheck) {
		sweep_extend(s);
		s->sweep.was_refused = true;
	}
}

/* A broken stream starts an extra probe with short timeouts. A connection that is refused during a
 * probe shows that the process is gone. Any other break may be a slow peer's timeout. */
void probe_handle_broken_link(struct swim *s, struct id id, bool refused)
{
	uint32_t slot = member_table_find(&s->members, id);
	struct probe *probe = find_probe(s, id);
	uint64_t timeout_us = (uint64_t)s->probe_timeout_ms * 1000;

	if (slot == SLOT_NONE || slot == s->self_slot ||
	    !member_is_live(member_table_at(&s->members, slot)))
		return;
	if (probe != NULL && refused) {
		handle_refusal(s, probe);
		return;
	}
	if (probe == NULL)
		probe = start_probe(s, slot, false);
	if (probe == NULL || probe->indirect_us == NEVER || (is_overloaded(s) && !refused))
		return;
	probe->indirect_us = min_u64(probe->indirect_us, s->now_us + timeout_us / 5);
	probe->deadline_us = min_u64(probe->deadline_us, s->now_us + timeout_us);
	arm_probe_timer(s, probe);
}

/* Whatever closes a connection is not stalled. It may be a proxy for a member that has exited. And
 * the check could now find another link, which is idle and so has nothing to acknowledge. */
void probe_handle_link_lost(struct swim *s, struct id id)
{
	struct probe *probe = find_probe(s, id);

	if (probe == NULL)
		return;
	probe->check_us = NEVER;
	probe->stalled = false;
}

/* --- timeouts --- */

/* Return whether a failed probe is evidence against its target. If no helper replied either, and no
 * host refused a connection, the fault is probably local. If that lasts, this node is isolated and
 * marks all others dead. */
static bool check_connectivity(struct swim *s, const struct probe *probe)
{
	if (!has_feature(s, SWIM_NACK_CONFIRM) || probe->helper_count == 0 ||
	    probe->nack_mask != 0 || is_port_closed(s, probe))
		return true;
	if (s->now_us >= transition_isolation_deadline_us(s))
		transition_all_to_dead(s);
	return false;
}

static bool may_be_due_to_overload(const struct swim *s, const struct member *member)
{
	return is_overloaded(s) &&
	       (member->state != MEMBER_ALIVE || member->silent_us < overload_delay_us(s));
}

/* Gossip can miss a member for longer than the suspicion of a closed port lasts, or than what is
 * left of one when a stall is found. */
static void send_suspicion_to_all(struct swim *s, uint32_t suspect)
{
	const struct member_update update = swim_make_update(s, suspect);

	packet_begin(s);
	must_ok(message_encode_update(&s->packet, &update));
	for (uint32_t i = 0; i < s->members.live.count; i++) {
		const uint32_t peer = s->members.live.slots[i];

		if (member_table_at(&s->members, peer)->state == MEMBER_ALIVE)
			packet_send_plain(s, peer);
	}
}

/* Suspect the target, unless it has a history of refutations: that suggests a lossy link, and every
 * accusation costs a cluster-wide broadcast.
 *
 * Then keep probing it, so that it learns of the suspicion in time to refute it. Failed rechecks do
 * not affect local health, and rechecks of suspects leave most probe slots free. */
static void handle_probe_failure(struct swim *s, struct probe *probe, uint32_t slot)
{
	uint32_t nacks = (uint32_t)__builtin_popcount(probe->nack_mask);
	struct member *member = member_table_at(&s->members, slot);
	/* A refutation or restart during the probe is newer than its silence or refusal. */
	const bool is_outdated =
		member->state == MEMBER_ALIVE && member->since_us > probe->started_us;
	const uint32_t failures = is_outdated ? 0 : probe->failures + 1;
	const uint32_t helper_cursor = probe->helper_cursor;
	const struct accusation accusation = {s->identity->id, member->incarnation,
					      (uint32_t)__builtin_popcount(probe->confirm_mask),
					      is_port_closed(s, probe) && !is_outdated,
					      probe->stalled && !is_outdated};
	const bool heard_nobody = s->last_received_us < probe->started_us;

	must(nacks <= probe->helper_count);
	if (!probe->is_recheck) {
		if (!is_port_closed(s, probe))
			health_degrade(&s->health,
				       (probe->is_sweep ? 0u : 1u) + probe->helper_count - nacks);
		s->failed_seq = probe->seq;
		if (probe->confirm_mask != 0 || !probe->is_sweep)
			sweep_extend(s);
	}
	probe->seq = 0;
	if (member->state == MEMBER_ALIVE && !is_outdated)
		member->silent_us += probe->deadline_us - probe->started_us;
	const bool is_silent = !may_be_due_to_overload(s, member) &&
			       failures > transition_tolerated_failures(s, member);

	if (check_connectivity(s, probe) && (accusation.port_closed || is_silent))
		transition_to_suspect(s, slot, &accusation);
	if (accusation.port_closed && has_feature(s, SWIM_PORT_CLOSED)) {
		member->suspicion->refused_here = true;
		arm_timer(s, TIMER_SUSPICION, s->now_us);
		if (swim_size(s) < LARGE_VIEW_MIN)
			send_suspicion_to_all(s, slot);
		return;
	}
	const bool is_tolerated = member->state == MEMBER_ALIVE && nacks > 0;

	if (member_is_live(member) && has_feature(s, SWIM_REPROBE) &&
	    (is_tolerated || active_probe_count(s) < RECHECKS_MAX)) {
		probe = start_probe(s, slot, true);
		must(probe != NULL);
		probe->failures = failures;
		probe->helper_cursor = helper_cursor;
		/* Local health allows for late replies. Without any, it would only delay the
		 * verdict of isolation, or the end of the silence. Nor does it lengthen a
		 * suspicion, so a suspect must hear of it just as often. */
		if ((heard_nobody || member->state == MEMBER_SUSPECT) && !is_overloaded(s)) {
			probe->indirect_us = s->now_us + s->probe_timeout_ms * UINT64_C(1000);
			probe->deadline_us = s->now_us + probe_interval_us(s);
		}
	}
}

static void advance_probe(struct swim *s, struct probe *probe)
{
	uint32_t slot = member_table_find(&s->members, probe->target);

	if (s->now_us >= probe->check_us) {
		probe->check_us = NEVER;
		outbox_check_link(s->outbox, &(struct peer){.id = probe->target}, PURPOSE_GOSSIP);
	}
	if (slot == SLOT_NONE || !member_is_live(member_table_at(&s->members, slot))) {
		probe->seq = 0;
	} else if (s->now_us >= probe->deadline_us) {
		handle_probe_failure(s, probe, slot);
	} else if (s->now_us >= probe->indirect_us) {
		probe->indirect_us = NEVER;
		send_ping_reqs(s, probe, slot);
		if (is_port_closed(s, probe))
			ask_last_sender(s, probe);
		send_stream_ping(s, slot, probe->seq);
		probe->check_us =
			s->now_us + (probe->deadline_us - s->now_us) * CHECK_PERCENT / 100;
	}
}

static void answer_requester(struct swim *s, const struct probe_relay *relay,
			     enum swim_message_type type)
{
	struct swim_probe_message answer = {.seq = relay->requester_seq, .target = relay->target};

	packet_begin(s);
	must_ok(message_encode_probe(&s->packet, type, &answer));
	packet_send_back(s, relay->requester);
}

static void advance_relay(struct swim *s, struct probe_relay *relay)
{
	if (s->now_us >= relay->deadline_us) {
		relay->seq = 0;
		return;
	}
	if (s->now_us >= relay->nack_us) {
		relay->nack_us = NEVER;
		answer_requester(s, relay, MESSAGE_NACK);
	}
}

void probe_turn(struct swim *s)
{
	for (uint32_t i = 0; i < PROBES_MAX; i++)
		if (s->probes[i].seq != 0)
			advance_probe(s, &s->probes[i]);
	for (uint32_t i = 0; s->relays != NULL && i < RELAYS_MAX; i++)
		if (s->relays[i].seq != 0)
			advance_relay(s, &s->relays[i]);
	rearm_probe_timer(s);
}

/* --- incoming messages --- */

/* Ignore pings for a node that previously had this address, so that its failure is detected. */
void probe_handle_ping(struct swim *s, const struct swim_probe_message *ping)
{
	struct swim_probe_message ack = {ping->seq, ping->target, .has_coordinate = true,
					 .coordinate = s->vivaldi.coordinate};

	if (id_equal(ping->target, s->identity->id))
		reply_probe(s, MESSAGE_ACK, &ack);
}

/* Only a datagram ack that arrives before the indirect phase updates the coordinate. */
static void record_rtt(struct swim *s, const struct probe *probe,
		       const struct swim_probe_message *ack)
{
	uint64_t rtt_us = s->now_us - probe->started_us;

	rtt_add_sample(&s->rtt, rtt_us);
	if (ack->has_coordinate && probe->indirect_us != NEVER && !s->reply.sender.stream &&
	    !s->reply.sender.tunnelled)
		vivaldi_update(&s->vivaldi, &ack->coordinate, rtt_us);
}

static void handle_unmatched_ack(struct swim *s, uint32_t seq)
{
	const bool answers_sweep = seq - s->sweep.first_seq < s->sweep.ping_count;
	const bool is_late = s->failed_seq - seq < LATE_SEQ_RANGE;

	if (answers_sweep) {
		health_improve(&s->health);
	} else if (is_late) {
		transition_postpone_deaths(s, 2 * probe_interval_us(s));
		s->failed_seq = 0;
	}
}

static void end_silence(struct swim *s, struct id id)
{
	const uint32_t slot = member_table_find(&s->members, id);

	if (slot != SLOT_NONE && member_table_at(&s->members, slot)->state == MEMBER_ALIVE)
		member_table_at(&s->members, slot)->silent_us = 0;
}

void probe_handle_ack(struct swim *s, const struct swim_probe_message *ack)
{
	struct id from = s->reply.sender.id;
	bool ends_probe = false, is_expected = false;

	for (uint32_t i = 0; i < PROBES_MAX; i++) {
		struct probe *probe = &s->probes[i];

		if (probe->seq == 0 || probe->seq != ack->seq ||
		    !id_equal(probe->target, ack->target))
			continue;
		if (!id_equal(from, probe->target) && !has_asked(probe, from))
			continue;
		probe->seq = 0;
		ends_probe = is_expected = true;
		health_improve(&s->health);
		if (id_equal(from, probe->target)) {
			record_rtt(s, probe, ack);
			continue;
		}
		s->proven_helper = from;
		if (probe->port_closed)
			handle_firewall(s);
	}
	for (uint32_t i = 0; s->relays != NULL && i < RELAYS_MAX; i++) {
		struct probe_relay *relay = &s->relays[i];

		if (relay->seq != 0 && relay->seq == ack->seq &&
		    id_equal(relay->target, ack->target) && id_equal(from, relay->target)) {
			answer_requester(s, relay, MESSAGE_ACK);
			is_expected = true;
			relay->seq = 0;
		}
	}
	end_silence(s, ack->target); /* a late ack counts too */
	if (ends_probe && !s->has_answered_probe) {
		s->has_answered_probe = true;
		if (s->members.suspect_count > 0)
			arm_timer(s, TIMER_SUSPICION, s->now_us);
	}
	if (!is_expected)
		handle_unmatched_ack(s, ack->seq);
	/* Peers reject the datagrams of a node that a clone has replaced, although UDP works. */
	tunnel_observe_ack(s, ack, ends_probe && addr_is_none(swim_conflict_addr(s)));
	rearm_probe_timer(s);
}

void probe_handle_nack(struct swim *s, const struct swim_probe_message *nack)
{
	struct probe *probe = find_probe(s, nack->target);

	if (probe == NULL || probe->seq != nack->seq)
		return;
	int helper = find_helper(probe, s->reply.sender.id);
	if (helper < 0)
		return;
	probe->nack_mask |= (uint8_t)(1u << helper);
	if (s->now_us >= probe->confirm_after_us)
		probe->confirm_mask |= (uint8_t)(1u << helper);
	if (has_feature(s, SWIM_ADAPTIVE_TIMEOUT) && !probe->is_recheck &&
	    __builtin_popcount(probe->confirm_mask) == probe->helper_count) {
		probe->deadline_us = s->now_us; /* all helpers have confirmed the failure */
		arm_probe_timer(s, probe);
	}
}

/* If the member is a suspect already, the other members' timers are running. */
void probe_handle_link_acked(struct swim *s, struct id id)
{
	const uint32_t slot = member_table_find(&s->members, id);
	struct probe *probe = find_probe(s, id);

	if (slot == SLOT_NONE)
		return;
	s->last_acked_us = s->now_us;
	if (probe != NULL)
		probe->stalled = true;
	if (member_table_at(&s->members, slot)->state != MEMBER_SUSPECT)
		return;
	if (transition_mark_stalled(s, slot) && swim_size(s) < LARGE_VIEW_MIN)
		send_suspicion_to_all(s, slot);
}

static struct probe_relay *find_unused_relay(struct swim *s)
{
	if (s->relays == NULL)
		s->relays = must_calloc(RELAYS_MAX, sizeof(*s->relays));
	for (uint32_t i = 0; i < RELAYS_MAX; i++)
		if (s->relays[i].seq == 0)
			return &s->relays[i];
	return NULL;
}

/* To prevent reflection attacks, serve only known members and ping only the addresses in our own
 * tables. If the ping cannot be sent, nack at once so that the requester's health does not
 * suffer. */
void probe_handle_ping_req(struct swim *s, const struct swim_probe_message *request)
{
	uint32_t slot = member_table_find(&s->members, request->target);
	uint32_t requester = member_table_find(&s->members, s->reply.sender.id);
	struct probe_relay *relay = find_unused_relay(s);

	if (requester == SLOT_NONE || s->reply.sender.stream)
		return;
	if (slot == SLOT_NONE || slot == s->self_slot || relay == NULL) {
		reply_probe(s, MESSAGE_NACK, request);
		return;
	}
	uint64_t timeout_us = (uint64_t)request->timeout_ms * 1000;
	*relay = (struct probe_relay){
		.seq = next_seq(s),
		.requester_seq = request->seq,
		.target = request->target,
		.requester = s->reply.sender.addr,
		.nack_us = s->now_us + timeout_us * NACK_PERCENT / 100,
		.deadline_us = s->now_us + timeout_us + 1,
	};
	/* A late helper may miss the deadline for its nack, and without any the requester accuses
	 * nobody. In an overload that is intended. */
	if (overload_own_report(&s->overload, s->now_us).remaining_ms > 0 && !is_overloaded(s))
		reply_probe(s, MESSAGE_NACK, request);
	encode_ping(s, slot, relay->seq);
	packet_send(s, slot);
	arm_timer(s, TIMER_PROBE_TIMEOUT, relay->nack_us);
}
