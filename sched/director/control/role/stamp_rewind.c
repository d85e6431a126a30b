/* Brings timestamps back after the wall clock was ahead. */
#include "sched/director/control/role/stamp_rewind.h"

#include "core/base/minmax.h"
#include "core/base/text.h"
#include "sched/director/control/context.h"
#include "sched/director/control/txn.h"
#include "sched/director/control/workers/worker_registry.h"

#define RETRY_US UINT64_C(1000000)
/* Earlier than every assignment; 0 means that the worker is not registered. */
#define REGISTERED_FIRST_US 1u

struct stamp_rewind_state {
	uint64_t retry_us; /* when to try again */
};

/* The earliest registration that keeps the worker's stale attempts stale. */
static uint64_t earliest_registration_us(const struct director *d,
					 const struct worker_entry *worker)
{
	uint64_t earliest_us = REGISTERED_FIRST_US;
	struct job job;

	for (const struct job_entry *entry = worker_jobs_first(worker); entry;
	     entry = worker_jobs_next(entry)) {
		if (!entry->stale)
			continue;
		if (txn_read_job(d, entry, &job) != OK)
			return UINT64_MAX;
		earliest_us = max_u64(earliest_us, job.assigned_us + 1);
	}
	return earliest_us;
}

static bool waits_for_commit(const struct director *d, const struct worker_entry *worker)
{
	return worker->pending_writes > 0 &&
	       (worker->registered_us > d->wall_us ||
		worker->registered_us == earliest_registration_us(d, worker));
}

/* An attempt that was assigned before its worker registered is stale, so a registration in the
 * future has to move first. Returns true once the committed registration is in the past. */
static bool rewind_registration(struct director *d, struct worker_entry *worker)
{
	if (waits_for_commit(d, worker))
		return false;
	if (worker->registered_us <= d->wall_us)
		return true;
	if (!txn_has_capacity(d))
		return false;
	if (!worker->registered) {
		worker_registry_set_time(worker, 0);
		return true;
	}
	const uint64_t registered_us = earliest_registration_us(d, worker);

	if (registered_us > d->wall_us) {
		d->stamp_rewind->retry_us = d->now_us + RETRY_US;
		return false;
	}
	worker_registry_set_time(worker, registered_us);
	worker_registry_update(d, worker, ON_COMMIT_WORKER_UPDATED);
	return false;
}

static bool stamps_are_ahead(const struct director *d)
{
	return d->serving && txn_stamps_are_ahead(d);
}

bool stamp_rewind_is_due(const struct director *d)
{
	return stamps_are_ahead(d) && d->now_us >= d->stamp_rewind->retry_us;
}

void stamp_rewind_try(struct director *d)
{
	bool ready = true;

	if (!stamp_rewind_is_due(d))
		return;
	for (uint32_t i = 0; i < d->workers.count; i++)
		if (!rewind_registration(d, d->workers.entries[i]))
			ready = false;
	/* A batch must not hold stamps from both sides of the rewind. */
	if (!ready || d->batches.unsent_bytes > 0)
		return;
	outbox_log(d->outbox, LOG_LEVEL_WARN,
		   "recorded times are ahead of this clock, continuing from the clock: latest=%s",
		   text_time(txn_last_stamp(d)).s);
	txn_rewind_stamp(d, d->wall_us);
}

static uint64_t stamp_rewind_deadline_us(const struct director *d)
{
	if (!stamps_are_ahead(d))
		return UINT64_MAX;
	if (d->now_us < d->stamp_rewind->retry_us)
		return d->stamp_rewind->retry_us;
	for (uint32_t i = 0; i < d->workers.count; i++)
		if (waits_for_commit(d, d->workers.entries[i]))
			return UINT64_MAX;
	return d->batches.unsent_bytes > 0 ? UINT64_MAX : d->now_us;
}

const struct director_module stamp_rewind_module = {
	.state = MODULE_STATE(stamp_rewind),
	.deadline_us = stamp_rewind_deadline_us,
};
