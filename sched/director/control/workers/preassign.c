/* Pre-assignment: committed assignments that wait at the director for a free slot. */
#include "sched/director/control/workers/preassign.h"

#include "sched/director/control/context.h"
#include "sched/director/control/txn.h"
#include "sched/director/control/workers/leases.h"

#define SHORT_JOB_US         UINT64_C(20000)
#define PREASSIGN_TIMEOUT_US UINT64_C(100000)

/* used_slots includes `entry` itself. A worker that offers no slots is draining, and still
 * finishes the jobs whose workdir it has. */
static bool has_slot(const struct worker_entry *worker, const struct job_entry *entry)
{
	if (entry->is_always)
		return true;
	uint32_t sent = worker->used_slots - worker->preassigned - !job_entry_is_preassigned(entry);

	return (worker->slots == 0 && entry->delivery != DELIVERY_PREASSIGNED) ||
	       sent < worker->slots;
}

static void mark(struct director *d, struct job_entry *entry, enum delivery delivery)
{
	struct worker_entry *worker = entry->worker;

	if (worker->preassigned == 0)
		worker->preassign_progress_us = d->now_us;
	delivery_move(entry, delivery);
	leases_schedule_check(d, worker->preassign_progress_us + PREASSIGN_TIMEOUT_US);
}

void preassign_mark_if_full(struct director *d, struct job_entry *entry)
{
	if (!entry->worker || entry->is_always || entry->worker->slots == 0 ||
	    entry->worker->used_slots <= entry->worker->slots)
		return;
	mark(d, entry, DELIVERY_PREASSIGNED);
}

/* A withheld assignment is requeued after a while, which repeats a job that has already run. An
 * inventory omits lost attempts, so only a repeated assignment shows whether one has. */
static bool may_withhold(const struct job_entry *entry)
{
	return job_entry_is_preassigned(entry) ||
	       (entry->on_lost == ON_LOST_RESTART && !job_entry_is_acknowledged(entry) &&
		!entry->has_vacated);
}

bool preassign_claim_slot(struct director *d, struct job_entry *entry)
{
	struct worker_entry *worker = entry->worker;

	if (has_slot(worker, entry) || !may_withhold(entry)) {
		if (!job_entry_is_acknowledged(entry))
			delivery_move(entry, DELIVERY_UNCONFIRMED);
		worker->preassign_progress_us = d->now_us;
		return true;
	}
	if (!job_entry_is_preassigned(entry))
		mark(d, entry, DELIVERY_WITHHELD);
	return false;
}

void preassign_record_duration(struct worker_entry *worker, uint64_t took_us)
{
	if (took_us >= SHORT_JOB_US)
		worker_entry_forget_short_attempts(worker);
	else if (worker->short_attempts < worker->slots)
		worker_entry_count_short_attempt(worker);
}

/* The worker's list is newest first. Entries with an uncommitted change are skipped. */
static struct job_entry *oldest_preassigned(const struct worker_entry *worker)
{
	struct job_entry *first = NULL;

	for (struct job_entry *entry = worker_jobs_first(worker); entry;
	     entry = worker_jobs_next(entry))
		first = job_entry_is_preassigned(entry) && job_entry_is_committed(entry) ? entry
											 : first;
	return first;
}

struct job_entry *preassign_next(const struct director *d, const struct worker_entry *worker)
{
	if (worker->preassigned == 0 || !worker_entry_is_schedulable(&d->workers, worker))
		return NULL;
	struct job_entry *entry = oldest_preassigned(worker);
	return entry && has_slot(worker, entry) ? entry : NULL;
}

void preassign_expire(struct director *d, struct worker_entry *worker)
{
	if (worker->preassigned == 0)
		return;
	if (d->now_us < worker->preassign_progress_us + PREASSIGN_TIMEOUT_US) {
		leases_schedule_check(d, worker->preassign_progress_us + PREASSIGN_TIMEOUT_US);
		return;
	}
	worker_entry_forget_short_attempts(worker);
	for (struct job_entry *entry = worker_jobs_first(worker), *next; entry; entry = next) {
		struct job job;

		next = worker_jobs_next(entry);
		if (!job_entry_is_preassigned(entry) || !job_entry_is_committed(entry) ||
		    entry->state != JOB_EXECUTING || txn_read_job(d, entry, &job) != OK)
			continue;
		if (entry->delivery == DELIVERY_PREASSIGNED)
			job_withdraw(&job);
		else
			job_requeue(&job, "no slot was free in time");
		(void)txn_stage_job(d, entry, &job);
	}
	if (worker->preassigned > 0)
		leases_schedule_check(d, d->now_us + PREASSIGN_TIMEOUT_US);
}
