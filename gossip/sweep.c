/* After a failed probe, checks whether other members have failed too.
 *
 * If most of the view is gone, so are most random helpers and gossip targets. A sweep pings members
 * until a few have responded, and then uses only those. Each failure that they confirm pays for
 * CREDIT_PER_FAILURE more probes, so a sweep lasts while it keeps finding failures.
 *
 * A node that is cut off finds no responder, and accuses nobody. Any sign of overload ends the
 * sweep; see transition_postpone_deaths(). */
#include "core/base/minmax.h"
#include "gossip/internal.h"

#define CREDIT_PER_FAILURE 8u
#define CREDIT_MAX         32u
#define TICKS_PER_INTERVAL 10u
#define PINGS_PER_TICK     10u

void sweep_extend(struct swim *s)
{
	/* In a smaller view, every member is a helper of every probe. */
	if (!has_feature(s, SWIM_SWEEP) || s->members.live.count <= INDIRECT_PROBES_MAX + 1 ||
	    s->now_us < s->deaths_postponed_us)
		return;
	if (s->sweep.credit == 0) {
		s->sweep.cursor = (uint32_t)rng_below(&s->rng, s->members.live.count);
		arm_timer(s, TIMER_SWEEP, s->now_us);
	}
	s->sweep.credit = (uint32_t)min_u64(s->sweep.credit + CREDIT_PER_FAILURE, CREDIT_MAX);
}

void sweep_record_sender(struct swim *s, struct id id)
{
	struct responder *oldest = &s->sweep.responders[0];

	if (s->timers[TIMER_SWEEP] == NEVER)
		return;
	for (uint32_t i = 1; i < RESPONDERS_MAX && !id_equal(oldest->id, id); i++) {
		struct responder *responder = &s->sweep.responders[i];

		if (id_equal(responder->id, id) || responder->expires_us < oldest->expires_us)
			oldest = responder;
	}
	*oldest = (struct responder){id, s->now_us + s->probe_interval_ms * UINT64_C(1000)};
}

uint32_t sweep_pick_responders(struct swim *s, uint32_t except, uint32_t *out, uint32_t max)
{
	uint32_t slots[RESPONDERS_MAX];
	struct slot_list list = {.slots = slots};

	for (uint32_t i = 0; i < RESPONDERS_MAX; i++) {
		if (s->sweep.responders[i].expires_us <= s->now_us)
			continue;
		const uint32_t slot = member_table_find(&s->members, s->sweep.responders[i].id);

		if (slot != SLOT_NONE && slot != except)
			slots[list.count++] = slot;
	}
	return slot_list_sample(&list, &s->rng, SLOT_NONE, out, max);
}

/* Ping or probe the next members whose failure has fewer `confirmations`. Returns how many. */
static uint32_t visit(struct swim *s, bool (*send)(struct swim *s, uint32_t slot),
		      uint32_t confirmations, uint32_t max)
{
	const struct slot_list *live = &s->members.live;
	uint32_t count = 0;

	for (uint32_t i = 0; i < live->count && count < max; i++) {
		const uint32_t slot = live->slots[s->sweep.cursor++ % live->count];
		const struct member *member = member_table_at(&s->members, slot);

		if (member->state == MEMBER_ALIVE ||
		    member->suspicion->confirmations < confirmations)
			count += send(s, slot);
	}
	return count;
}

void sweep_tick(struct swim *s)
{
	uint32_t helpers[INDIRECT_PROBES_MAX], cost = 1;
	const uint32_t helper_count =
		sweep_pick_responders(s, SLOT_NONE, helpers, INDIRECT_PROBES_MAX);

	s->timers[TIMER_SWEEP] = NEVER;
	if (s->sweep.credit == 0)
		return;
	s->timers[TIMER_SWEEP] =
		s->now_us + s->probe_interval_ms * UINT64_C(1000) / TICKS_PER_INTERVAL;
	s->sweep.first_seq = s->last_seq + 1;
	if (helper_count < INDIRECT_PROBES_MAX)
		(void)visit(s, probe_ping, 1, PINGS_PER_TICK);
	s->sweep.ping_count = s->last_seq + 1 - s->sweep.first_seq;
	if (helper_count > 0)
		cost = (uint32_t)max_u64(
			cost, visit(s, probe_for_sweep, helper_count, probe_spare_count(s)));
	s->sweep.credit -= (uint32_t)min_u64(cost, s->sweep.credit);
}
