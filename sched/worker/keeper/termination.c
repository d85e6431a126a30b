/* Stops an attempt: SIGTERM, a grace period, and SIGKILL. */
#include <signal.h>
#include <stdio.h>

#include "core/base/minmax.h"
#include "core/base/must.h"
#include "sched/shared/proto/end_reason.h"
#include "sched/worker/keeper/internal.h"

#define SAVE_GRACE_US UINT64_C(60000000) /* after kill_after; see keeper_let_save() */

static void send_signal(const struct keeper *k, const struct slot *slot, int signal,
			struct outbox *outbox)
{
	char cgroup[KEEPER_TEXT_MAX];

	must(slot->pid > 0);
	slot_cgroup_path(k, slot, cgroup);
	outbox_kill(outbox, slot->pid, signal, cgroup);
}

void slot_set_reason(struct slot *slot, enum end_reason reason, const char *text)
{
	slot->result.end_reason = reason;
	snprintf(slot->reason, sizeof(slot->reason), "%.*s", (int)sizeof(slot->reason) - 1,
		 text ? text : end_reason_wire_text(reason));
}

void slot_set_reason_once(struct slot *slot, enum end_reason reason, const char *text)
{
	if (slot->result.end_reason == END_REASON_NONE)
		slot_set_reason(slot, reason, text);
}

void slot_kill_now(struct keeper *k, struct slot *slot, struct outbox *outbox)
{
	must(slot->state == SLOT_RUNNING || slot->state == SLOT_TERMINATING);
	slot->state = SLOT_KILLED;
	slot->kill_deadline_us = k->now_us + STUCK_AFTER_US;
	k->next_enforce_us = min_u64(k->next_enforce_us, slot->kill_deadline_us);
	send_signal(k, slot, SIGKILL, outbox);
}

void slot_terminate(const struct keeper *k, struct slot *slot, enum end_reason reason,
		    const char *text, uint64_t kill_deadline_us, struct outbox *outbox)
{
	must(slot->state == SLOT_RUNNING);
	slot_set_reason_once(slot, reason, text);
	slot->state = SLOT_TERMINATING;
	slot->kill_deadline_us = kill_deadline_us;
	send_signal(k, slot, SIGTERM, outbox);
}

uint64_t slot_grace_period_us(const struct slot *slot)
{
	return max_u64(slot->kill_after_ms, slot->min_grace_ms) * 1000;
}

/* Takes back what keeper_let_save() has granted. */
static void interrupt_saving(const struct keeper *k, struct slot *slot, enum end_reason reason,
			     const char *text, uint64_t now_us, struct outbox *outbox)
{
	slot->is_saving = false;
	slot_set_reason(slot, reason, text);
	slot->kill_deadline_us =
		min_u64(slot->kill_deadline_us, now_us + slot_grace_period_us(slot));
	send_signal(k, slot, SIGTERM, outbox);
}

void slot_request_kill(struct keeper *k, struct slot *slot, bool force, enum end_reason reason,
		       const char *text, uint64_t now_us, struct outbox *outbox)
{
	slot->is_hurried |= force || end_reason_interrupts_saving(reason);
	if (slot->state == SLOT_STARTING) {
		slot_set_reason_once(slot, reason, text);
		slot->kill_requested = true;
		slot->kill_force |= force;
		return;
	}
	k->next_enforce_us = 0;
	if (slot->state == SLOT_RUNNING)
		slot_terminate(k, slot, reason, text, now_us + slot_grace_period_us(slot), outbox);
	else if (slot->state == SLOT_TERMINATING && slot->is_saving &&
		 end_reason_interrupts_saving(reason))
		interrupt_saving(k, slot, reason, text, now_us, outbox);
	if (slot->state == SLOT_TERMINATING && force)
		slot_kill_now(k, slot, outbox);
}

static bool has_neighbour(const struct keeper *k, const struct slot *slot)
{
	for (uint32_t i = 0; i < k->slot_capacity; i++) {
		const struct slot *other = &k->slots[i];

		if (other != slot && other->state != SLOT_FREE && other->state != SLOT_ENDED &&
		    !other->is_stuck)
			return true;
	}
	return false;
}

bool keeper_evict(struct keeper *k, int32_t pid, enum end_reason reason, const char *text,
		  struct outbox *outbox)
{
	struct slot *slot = slot_find_process(k, pid);

	if (slot == NULL || slot->state == SLOT_KILLED || slot->is_packing)
		return true;
	if (slot->state == SLOT_TERMINATING && !has_neighbour(k, slot))
		return false;
	/* An earlier reason stays, so that a drain, for example, still costs no retry. */
	if (slot->state == SLOT_TERMINATING)
		outbox_log(outbox, LOG_LEVEL_WARN, "job loses its grace period: job=%s why=\"%s\"",
			   id_text(slot->attempt.job).s, text);
	slot_set_reason_once(slot, reason, text);
	slot_kill_now(k, slot, outbox);
	return true;
}

bool keeper_let_save(struct keeper *k, int32_t pid)
{
	struct slot *slot = slot_find_process(k, pid);

	if (slot == NULL || slot->state != SLOT_TERMINATING || slot->is_packing ||
	    end_reason_interrupts_saving(slot->result.end_reason))
		return false;
	uint64_t deadline_us = slot->kill_deadline_us + SAVE_GRACE_US;

	if (slot->run_deadline_us != UINT64_MAX)
		deadline_us =
			min_u64(deadline_us, slot->run_deadline_us + slot_grace_period_us(slot));
	slot->kill_deadline_us = max_u64(slot->kill_deadline_us, deadline_us);
	slot->is_saving = true;
	return true;
}
