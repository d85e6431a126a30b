/* Records which workers are absent, and removes those that stay absent. */
#include "sched/director/control/workers/worker_expiry.h"

#include <stdio.h>
#include <sys/param.h>

#include "core/base/text.h"
#include "sched/director/control/context.h"
#include "sched/director/control/workers/worker_registry.h"

/* Delay before revisiting a worker whose change is due but cannot be made yet. */
#define RECHECK_US UINT64_C(10000000)

static uint64_t mark_present(struct director *d, struct worker_entry *worker)
{
	if (!txn_has_capacity(d))
		return RECHECK_US;
	worker->absence = (struct worker_absence){0};
	worker_registry_update(d, worker, ON_COMMIT_WORKER_UPDATED);
	return UINT64_MAX;
}

static uint64_t mark_absent(struct director *d, struct worker_entry *worker)
{
	const bool left = worker_entry_has_left(worker);
	char name[NAME_MAX_LEN + 1];

	if (!txn_has_capacity(d))
		return RECHECK_US;
	worker->absence = (struct worker_absence){.since_us = d->wall_us, .left = left};
	worker_registry_update(d, worker, ON_COMMIT_WORKER_UPDATED);
	outbox_log(d->outbox, LOG_LEVEL_INFO, "worker is absent: id=%s name=%s why=\"%s\"",
		   id_text(worker->id).s, worker_entry_name(worker, name),
		   left ? "shut down" : "unreachable");
	return UINT64_MAX;
}

/* Reads no records, because many workers can expire at once. So it misses earlier steps. */
static void warn_of_results(struct director *d, const struct worker_entry *worker, const char *name)
{
	struct id first = id_none;
	uint32_t count = 0;

	for (uint32_t i = 0; i < d->jobs.order.count; i++) {
		const struct job_entry *entry = d->jobs.order.slots[i].entry;

		if (!entry || !entry->ended || !id_equal(entry->worker_id, worker->id) ||
		    !results_are_promised(d, entry) ||
		    result_copies_has_stored(d, job_entry_attempt(entry)))
			continue;
		if (count++ == 0)
			first = entry->id;
	}
	if (count > 0)
		outbox_log(
			d->outbox, LOG_LEVEL_WARN,
			"an expired worker has the only copy of results; start it to fetch them: "
			"name=%s jobs=%u oldest=%s",
			name, count, id_text(first).s);
}

static uint64_t expire(struct director *d, struct worker_entry *worker)
{
	char text[AUDIT_TEXT_MAX], name[NAME_MAX_LEN + 1];

	if (worker->used_slots > 0 || worker_entry_first_pinned(worker) || !txn_has_capacity(d))
		return RECHECK_US;
	struct pending_batch *batch = pending_batches_current(&d->batches);

	pending_batch_on_commit(batch, &(struct commit_action){.kind = ON_COMMIT_WORKER_UPDATED,
							       .subject = worker->id});
	worker_registry_stage_removal(d, worker, batch);
	snprintf(text, sizeof(text), "%s %s", worker_entry_name(worker, name),
		 id_text(worker->id).s);
	txn_audit(d, batch, &(struct reply_target){0}, "expire", text);
	outbox_log(d->outbox, LOG_LEVEL_INFO,
		   "removing expired worker: id=%s name=%s absent_since=%s", id_text(worker->id).s,
		   name, text_time(worker->absence.since_us).s);
	warn_of_results(d, worker, name);
	return UINT64_MAX;
}

uint64_t worker_expiry_check(struct director *d, struct worker_entry *worker)
{
	const uint64_t since_us = worker->absence.since_us;

	if (!worker->registered || worker->pending_writes > 0)
		return UINT64_MAX;
	if (worker->attached || worker_entry_is_live(worker))
		return since_us ? mark_present(d, worker) : UINT64_MAX;

	/* This also gives every worker one lease to find a new director. */
	const uint64_t expiry_us = worker_entry_lease_expiry_us(worker, d->config.lease_ms);
	if (d->now_us < expiry_us)
		return expiry_us - d->now_us;
	if (!schema_upgrade_reached(d, SCHEMA_ADMIN_STATE))
		return RECHECK_US;
	if (since_us == 0)
		return mark_absent(d, worker);
	if (d->config.worker_expiry_s == 0 || worker->admin.disabled)
		return UINT64_MAX;

	const uint64_t due_us = since_us + d->config.worker_expiry_s * UINT64_C(1000000);
	const uint64_t now_us = clock_step_expiry_us(&d->wall_clock.step);

	if (now_us >= due_us)
		return expire(d, worker);
	return d->wall_clock.step.ahead_us ? MIN(due_us - now_us, RECHECK_US) : due_us - now_us;
}
