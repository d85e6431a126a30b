/* Passes the parts of an upload to a process that was spawned before they arrived, or withdraws its
 * start (invariant 5 of keeper.h). */
#include "sched/worker/keeper/internal.h"

void slot_withdraw_early_start(struct keeper *k, struct slot *slot, struct outbox *outbox)
{
	slot->upload = UPLOAD_WITHDRAWN;
	if (slot->state == SLOT_RUNNING)
		slot_kill_now(k, slot, outbox);
}

void keeper_withdraw_early_starts(struct keeper *k, struct outbox *outbox)
{
	for (uint32_t i = 0; i < k->slot_capacity; i++)
		if (k->slots[i].upload == UPLOAD_ARRIVING)
			slot_withdraw_early_start(k, &k->slots[i], outbox);
}

void keeper_handle_parts(struct keeper *k, const struct keeper_message *message)
{
	struct slot *slot = slot_find(k, message->attempt);

	if (slot == NULL)
		return;
	slot->arrived_parts = message->part_count;
	k->any_parts_arrived = true;
}

/* The attempt starts now, and so does its timeout. */
static void complete_early_start(struct keeper *k, struct slot *slot, const struct event *event,
				 struct outbox *outbox)
{
	slot->upload = UPLOAD_WHOLE;
	keeper_postpone_start(k, (uint64_t)(slot - k->slots), event->now_us - slot->started_us);
	slot_watch_deadline(k, slot);
	keeper_send_pid(k, KEEPER_SPAWNED, slot, outbox);
}

void keeper_pass_parts(struct keeper *k, const struct event *event, keeper_part_passer *pass,
		       void *context, struct outbox *outbox)
{
	for (uint32_t i = 0; k->any_parts_arrived && i < k->slot_capacity; i++) {
		struct slot *slot = &k->slots[i];
		const uint32_t count = slot->arrived_parts;

		if (count == 0 || slot->upload != UPLOAD_ARRIVING || slot->state != SLOT_RUNNING)
			continue;
		const bool has_lease = !slot_needs_lease(slot) ||
				       event->now_us < keeper_start_deadline_us(k, slot->own_lease);

		slot->arrived_parts = 0;
		if (!has_lease || !pass(context, slot->pid, count))
			slot_withdraw_early_start(k, slot, outbox);
		else if (count == KEEPER_ALL_PARTS)
			complete_early_start(k, slot, event, outbox);
	}
	k->any_parts_arrived = false;
}
