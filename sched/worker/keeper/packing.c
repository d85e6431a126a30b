/* An attempt whose supervisor was killed before it had saved the result files goes on until a fresh
 * process, the packer, has done that. The job's own processes are gone by then, so the packer needs
 * no lease. */
#include <stdlib.h>

#include "core/base/minmax.h"
#include "core/base/must.h"
#include "sched/worker/keeper/internal.h"

/* After that the packer is killed, and the files stay unpacked. */
#define PACKING_LIMIT_US (600 * SECOND_US)
#define HURRIED_LIMIT_US (10 * SECOND_US) /* or the grace period, after a cancel or an abort */

static uint64_t packing_limit_us(const struct keeper *k, const struct slot *slot)
{
	if (k->stopping)
		return slot_grace_period_us(slot);
	return slot->is_hurried ? max_u64(slot_grace_period_us(slot), HURRIED_LIMIT_US)
				: PACKING_LIMIT_US;
}

void slot_await_packer(struct slot *slot)
{
	slot->state = SLOT_AWAITING_PACKER;
	slot->is_packing = true;
	slot->is_saving = slot->is_stuck = false;
	slot->kill_deadline_us = UINT64_MAX;
}

void slot_hurry_packer(struct keeper *k, struct slot *slot, bool force, enum end_reason reason,
		       uint64_t now_us)
{
	slot->is_hurried |= end_reason_interrupts_saving(reason);
	if (slot->state == SLOT_KILLED || (slot->state == SLOT_AWAITING_PACKER && !force))
		return;
	slot->kill_deadline_us =
		min_u64(slot->kill_deadline_us, now_us + (force ? 0 : packing_limit_us(k, slot)));
	slot_watch_deadline(k, slot);
}

/* An early start has a packer only if another process has forged its status. */
static void finish(struct keeper *k, struct slot *slot, const char *unpacked_directory,
		   uint64_t now_us, struct outbox *outbox)
{
	if (slot->upload == UPLOAD_WHOLE)
		slot_end(k, slot, unpacked_directory, now_us, outbox);
	else
		slot_refuse(k, slot, END_REASON_OTHER, WITHDRAWN_REASON, outbox);
}

void slot_packer_spawned(struct keeper *k, struct slot *slot, const struct event *event,
			 struct outbox *outbox)
{
	if (event->spawned.err != OK) {
		outbox_log(outbox, LOG_LEVEL_WARN,
			   "cannot start a process to save the files of a killed job: job=%s",
			   id_text(slot->attempt.job).s);
		finish(k, slot, event->spawned.unpacked_directory, event->now_us, outbox);
		return;
	}
	slot->pid = event->spawned.pid;
	slot->state = SLOT_TERMINATING;
	slot->kill_deadline_us =
		min_u64(slot->kill_deadline_us, event->now_us + packing_limit_us(k, slot));
	slot_watch_deadline(k, slot);
}

void slot_packer_exited(struct keeper *k, struct slot *slot, const struct event *event,
			struct outbox *outbox)
{
	struct keeper_exit *result = &slot->result;

	result->ended_wall_us = max_u64(result->ended_wall_us, event->wall_us);
	result->out_size = max_u64(result->out_size, event->exited.out_size);
	result->err_size = max_u64(result->err_size, event->exited.err_size);
	slot_set_gaps(slot, event);
	result->cpu_us += event->exited.cpu_us;
	finish(k, slot, event->exited.unpacked_directory, event->now_us, outbox);
}
