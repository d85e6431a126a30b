/* After a failed probe, chooses further members to check. probe.c sends the packets.
 *
 * If most of the view is gone, so are most random helpers and gossip targets. A sweep pings members
 * until a few have responded, and then uses only those. Each failure that they confirm pays for
 * SWEEP_CREDIT more probes, so a sweep lasts while it keeps finding failures.
 *
 * A node that is cut off finds no responder, and accuses nobody. After a refused connection it needs
 * none. Any sign of overload ends the sweep; see transition_postpone_deaths(). */
#include "core/base/minmax.h"
#include "gossip/internal.h"

#define CREDIT_MAX 32u

void sweep_extend(struct swim *s)
{
	if (!has_feature(s, SWIM_SWEEP) || s->now_us < s->deaths_postponed_us || is_overloaded(s))
		return;
	if (s->sweep.credit == 0) {
		s->sweep.was_refused = false;
		s->sweep.cursor = (uint32_t)rng_below(&s->rng, s->members.live.count);
		arm_timer(s, TIMER_SWEEP, s->now_us);
	}
	s->sweep.credit = (uint32_t)min_u64(s->sweep.credit + SWEEP_CREDIT, CREDIT_MAX);
}

/* Renews the sender's entry, or else replaces the oldest. */
void sweep_record_sender(struct swim *s, struct id id)
{
	struct responder *entry = &s->sweep.responders[0];

	if (s->timers[TIMER_SWEEP] == NEVER)
		return;
	for (uint32_t i = 1; i < RESPONDERS_MAX && !id_equal(entry->id, id); i++) {
		struct responder *responder = &s->sweep.responders[i];

		if (id_equal(responder->id, id) || responder->expires_us < entry->expires_us)
			entry = responder;
	}
	*entry = (struct responder){id, s->now_us + probe_interval_us(s)};
}

uint32_t sweep_pick_responders(struct swim *s, uint32_t except, uint32_t *out, uint32_t max)
{
	uint32_t slots[RESPONDERS_MAX];
	struct slot_list list = {.slots = slots};

	for (uint32_t i = 0; i < RESPONDERS_MAX; i++) {
		if (s->sweep.responders[i].expires_us <= s->now_us)
			continue;
		const uint32_t slot = member_table_find(&s->members, s->sweep.responders[i].id);

		if (slot != SLOT_NONE && slot != except &&
		    member_is_live(member_table_at(&s->members, slot)))
			slots[list.count++] = slot;
	}
	return slot_list_sample(&list, &s->rng, SLOT_NONE, out, max);
}

static bool is_responder(const struct swim *s, const struct member *member)
{
	for (uint32_t i = 0; i < RESPONDERS_MAX; i++)
		if (s->sweep.responders[i].expires_us > s->now_us &&
		    id_equal(s->sweep.responders[i].id, member->info->id))
			return true;
	return false;
}

uint32_t sweep_next_target(struct swim *s, uint32_t confirmations)
{
	const struct slot_list *live = &s->members.live;

	for (uint32_t i = 0; i < live->count; i++) {
		const uint32_t slot = live->slots[s->sweep.cursor++ % live->count];
		const struct member *member = member_table_at(&s->members, slot);
		const bool needs_check = member->state == MEMBER_ALIVE ||
					 member->suspicion->confirmations < confirmations;

		if (needs_check && !is_responder(s, member))
			return slot;
	}
	return SLOT_NONE;
}
