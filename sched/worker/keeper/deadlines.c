/* Enforces each attempt's timeout and the lease (invariants 2 and 4 of keeper.h). */
#include "core/base/minmax.h"
#include "core/base/must.h"
#include "sched/shared/proto/end_reason.h"
#include "sched/shared/proto/messages/attempt_lease.h"
#include "sched/worker/keeper/internal.h"

#define TIMEOUT_MAX_MS (UINT64_MAX / 2000) /* longer timeouts could overflow and are ignored */

static struct attempt_lease lease_without_terms(const struct keeper *k, struct own_lease own)
{
	return (struct attempt_lease){.own = own,
				      .renewed_us = k->renewed_us,
				      .worker_expires_us = k->lease_expires_us,
				      .worker_lease_ms = k->lease_ms};
}

static struct attempt_lease lease_of(const struct keeper *k, const struct slot *slot)
{
	struct attempt_lease lease = lease_without_terms(k, slot->own_lease);

	lease.grace_until_us = slot->grace_until_us;
	lease.extended_until_us = slot->extended_until_us;
	return lease;
}

uint64_t keeper_start_deadline_us(const struct keeper *k, struct own_lease lease)
{
	return attempt_lease_start_deadline_us(lease_without_terms(k, lease));
}

static uint64_t lease_expiry_us(const struct keeper *k, const struct slot *slot)
{
	return attempt_lease_expiry_us(lease_of(k, slot));
}

uint64_t slot_lease_sigterm_us(const struct keeper *k, const struct slot *slot)
{
	return attempt_lease_sigterm_us(lease_of(k, slot), slot->kill_after_ms);
}

uint64_t slot_deadline_us(const struct keeper *k, const struct slot *slot)
{
	uint64_t due_us = UINT64_MAX;

	if (slot->state == SLOT_RUNNING && !slot_is_starting(slot)) {
		due_us = slot->run_deadline_us;
		if (slot_needs_lease(slot))
			due_us = min_u64(due_us, slot_lease_sigterm_us(k, slot));
	} else if (slot->state == SLOT_TERMINATING) {
		due_us = slot->kill_deadline_us;
		if (slot_needs_lease(slot) && !slot->is_packing)
			due_us = min_u64(due_us, lease_expiry_us(k, slot));
	} else if (slot->state == SLOT_KILLED && !slot->is_stuck && !slot_is_starting(slot)) {
		due_us = slot->kill_deadline_us;
	}
	return due_us;
}

void slot_watch_deadline(struct keeper *k, const struct slot *slot)
{
	k->next_enforce_us = min_u64(k->next_enforce_us, slot_deadline_us(k, slot));
}

void keeper_stop_unhealthy(struct keeper *k, int32_t pid, uint64_t now_us, struct outbox *outbox)
{
	struct slot *slot = slot_find_process(k, pid);

	if (slot == NULL || slot->state != SLOT_RUNNING)
		return;
	slot_terminate(k, slot, END_REASON_CHECK_FAILED, NULL, now_us + slot_grace_period_us(slot),
		       outbox);
	slot_watch_deadline(k, slot);
}

uint64_t slot_run_deadline_us(const struct slot *slot, uint64_t timeout_ms)
{
	const bool is_limited = timeout_ms > 0 && timeout_ms < TIMEOUT_MAX_MS;

	return is_limited ? slot->started_us + timeout_ms * 1000 : UINT64_MAX;
}

void slot_change_timeout(struct keeper *k, struct slot *slot, uint64_t timeout_ms)
{
	const uint64_t deadline_us = slot_run_deadline_us(slot, timeout_ms);

	if (slot->reads_deadline && deadline_us != slot->run_deadline_us)
		slot->deadline_moved = k->any_deadline_moved = true;
	slot->run_deadline_us = deadline_us;
	slot_watch_deadline(k, slot);
}

void keeper_postpone_start(struct keeper *k, uint64_t token, uint64_t delay_us)
{
	must(token < k->slot_capacity);
	struct slot *slot = &k->slots[token];

	slot->started_us += delay_us;
	slot->result.started_wall_us += delay_us;
	if (slot->run_deadline_us == UINT64_MAX)
		return;
	slot->run_deadline_us += delay_us;
	if (slot->reads_deadline)
		slot->deadline_moved = k->any_deadline_moved = true;
}

bool keeper_take_moved_deadline(struct keeper *k, struct moved_deadline *out)
{
	for (uint32_t i = 0; k->any_deadline_moved && i < k->slot_capacity; i++) {
		struct slot *slot = &k->slots[i];

		/* A deadline that has passed stops the job in the same step. */
		if (!slot->deadline_moved ||
		    (slot->state != SLOT_RUNNING && slot->state != SLOT_TERMINATING))
			continue;
		slot->deadline_moved = false;
		*out = (struct moved_deadline){slot->pid, slot->run_deadline_us,
					       min_u64(slot->first_timeout_ms, TIMEOUT_MAX_MS)};
		return true;
	}
	k->any_deadline_moved = false;
	return false;
}

void keeper_enforce_deadlines(struct keeper *k, uint64_t now_us, struct outbox *outbox)
{
	if (now_us < k->next_enforce_us)
		return;
	k->next_enforce_us = UINT64_MAX;
	for (uint32_t i = 0; i < k->slot_capacity; i++) {
		struct slot *slot = &k->slots[i];

		slot_watch_deadline(k, slot); /* if it is due, the next step scans again */
		if (now_us < slot_deadline_us(k, slot))
			continue;
		if (slot->state == SLOT_KILLED)
			slot->is_stuck = k->any_newly_stuck = true;
		else if (slot->state == SLOT_RUNNING && now_us >= slot->run_deadline_us)
			slot_terminate(k, slot, END_REASON_TIMEOUT, NULL,
				       now_us + slot_grace_period_us(slot), outbox);
		else if (slot->state == SLOT_RUNNING)
			slot_terminate(k, slot, END_REASON_LEASE_EXPIRED, NULL,
				       lease_expiry_us(k, slot), outbox);
		if (slot->state == SLOT_TERMINATING && now_us >= slot_deadline_us(k, slot))
			slot_kill_now(k, slot, outbox);
	}
}

void keeper_apply_terms(struct keeper *k, const struct lease_terms *terms, uint64_t from_us)
{
	struct bytes graces = terms->graces;
	struct attempt_grace grace;

	if (terms->extension_serial != 0 && terms->extension_ms == 0)
		for (uint32_t i = 0; i < k->slot_capacity; i++)
			k->slots[i].extended_until_us = 0;
	while (attempt_graces_next(&graces, &grace)) {
		struct slot *slot = slot_find(k, grace.attempt);

		if (slot == NULL)
			continue;
		slot->grace_until_us =
			max_u64(slot->grace_until_us, from_us + grace.grace_ms * UINT64_C(1000));
		if (terms->extension_ms > 0)
			slot->extended_until_us =
				from_us + attempt_lease_extension_us(slot->own_lease, terms);
	}
}
