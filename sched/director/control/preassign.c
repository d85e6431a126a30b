/* Orders that wait for a slot.
 *
 * Between the end of a job and the next one's beginning lies a commit, and meanwhile the slot does nothing: of jobs that take a
 * millisecond that is half of the time. So a worker whose jobs are over at once is given some more than it has slots for. Their
 * assignment is committed as ever, and their order goes out with the word that a slot is free.
 *
 * Nobody is to wait long for that: behind one that takes its time after all a job goes back to the queue. Nor may it matter that
 * a new director does not know whether the order went out: only who may begin again (`on_lost = restart`) stands behind others. */
#include "core/base/must.h"
#include "sched/director/control/internal.h"

#define SHORT_JOB_US         UINT64_C(20000)
#define PREASSIGN_TIMEOUT_US UINT64_C(100000)

/* A worker without slots drains, and ends what goes on there. */
static bool has_slot(const struct worker_entry *worker, const struct job_entry *entry)
{
	uint32_t sent = worker->used_slots - worker->preassigned - !entry->preassigned;

	return worker->slots == 0 || sent < worker->slots;
}

bool preassign_claim_slot(struct director *d, struct job_entry *entry)
{
	struct worker_entry *worker = entry->worker;

	if (has_slot(worker, entry)) {
		worker->preassigned -= entry->preassigned;
		entry->preassigned = false;
		worker->preassign_progress_us = d->now_us;
		return true;
	}
	if (!entry->preassigned) {
		if (worker->preassigned++ == 0)
			worker->preassign_progress_us = d->now_us;
		entry->preassigned = true;
		if (worker->preassign_progress_us + PREASSIGN_TIMEOUT_US < d->due_us)
			d->due_us = worker->preassign_progress_us + PREASSIGN_TIMEOUT_US;
	}
	return false;
}

/* Who was assigned first, and is not just being changed: what is said of it then decides. */
static struct job_entry *oldest_preassigned(const struct worker_entry *worker)
{
	struct job_entry *first = NULL;

	for (struct job_entry *entry = worker->jobs; entry; entry = entry->worker_next)
		first = entry->preassigned && job_entry_is_committed(entry) ? entry : first;
	return first;
}

void start_preassigned(struct director *d, struct worker_entry *worker, uint64_t took_us,
		       struct outbox *outbox)
{
	if (took_us >= SHORT_JOB_US)
		worker->short_attempts = 0;
	else if (worker->short_attempts < worker->slots)
		worker->short_attempts++;
	while (worker->preassigned > 0 && worker_entry_is_schedulable(&d->workers, worker)) {
		struct job_entry *entry = oldest_preassigned(worker);

		if (!entry || !has_slot(worker, entry))
			return;
		worker_command_start(d, entry, outbox);
		if (entry->preassigned)
			return;
	}
}

void preassign_expire(struct director *d, struct worker_entry *worker)
{
	if (worker->preassigned == 0)
		return;
	if (d->now_us < worker->preassign_progress_us + PREASSIGN_TIMEOUT_US) {
		if (worker->preassign_progress_us + PREASSIGN_TIMEOUT_US < d->due_us)
			d->due_us = worker->preassign_progress_us + PREASSIGN_TIMEOUT_US;
		return;
	}
	worker->short_attempts = 0;
	for (struct job_entry *entry = worker->jobs, *next; entry; entry = next) {
		struct job job;

		next = entry->worker_next;
		if (!entry->preassigned || !job_entry_is_committed(entry) ||
		    entry->state != JOB_EXECUTING || txn_read_job(d, entry, &job) != OK)
			continue;
		job_requeue(&job, "no slot was free in time");
		(void)txn_stage_job(d, entry, &job);
	}
	if (worker->preassigned > 0 && d->now_us + PREASSIGN_TIMEOUT_US < d->due_us)
		d->due_us = d->now_us + PREASSIGN_TIMEOUT_US;
}

void preassign_reset(struct worker_entry *worker)
{
	for (struct job_entry *entry = worker->jobs; entry; entry = entry->worker_next)
		entry->preassigned = false;
	worker->preassigned = 0;
}
