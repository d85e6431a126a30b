/* Records which workers are absent, and removes those that stay absent. */
#include "sched/director/control/workers/worker_expiry.h"

#include <stdio.h>
#include <sys/param.h>

#include "core/base/text.h"
#include "core/machine/log_event.h"
#include "sched/director/control/context.h"
#include "sched/director/control/results/holders.h"
#include "sched/director/control/role/wall_clock.h"
#include "sched/director/control/txn.h"
#include "sched/director/control/workers/drains.h"
#include "sched/director/control/workers/worker_registry.h"

/* Delay before revisiting a worker whose change is due but cannot be made yet. */
#define RECHECK_US              UINT64_C(10000000)
#define SEARCH_PAUSE_PER_JOB_US UINT64_C(1000)
/* For a machine to come back after its window, or for somebody to notice that it has not. */
#define AFTER_WINDOW_US (3600 * SECOND_US)

struct worker_expiry_state {
	uint64_t results_searched_us;
};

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

/* Many workers can be due at once, and those with results stay due for days. So one search serves all
 * in a turn, and a worker that had results waits for a pause that grows with the search. */
static void search_for_results(struct director *d, const struct worker_entry *worker)
{
	const uint64_t pause_us = RECHECK_US + d->jobs.count * SEARCH_PAUSE_PER_JOB_US;
	const uint64_t elapsed_us = d->now_us - d->worker_expiry->results_searched_us;

	if (elapsed_us == 0 || (worker->has_sole_files && elapsed_us < pause_us))
		return;
	d->worker_expiry->results_searched_us = d->now_us;
	holders_mark_workers(d);
}

static uint64_t expire(struct director *d, struct worker_entry *worker)
{
	char text[AUDIT_TEXT_MAX], name[NAME_MAX_LEN + 1];

	if (worker_entry_job_count(worker) > 0 || worker_entry_has_pinned_jobs(worker) ||
	    !txn_has_capacity(d))
		return RECHECK_US;
	struct pending_batch *batch = pending_batches_current(&d->batches);

	pending_batch_on_commit(batch, &(struct commit_action){.kind = ON_COMMIT_WORKER_UPDATED,
							       .subject = worker->id});
	drains_stage_removal(d, worker, batch);
	worker_registry_stage_removal(d, worker, batch);
	snprintf(text, sizeof(text), "%s %s", worker_entry_name(worker, name),
		 id_text(worker->id).s);
	txn_audit(d, batch, &(struct reply_target){0}, "expire", text);
	outbox_log_event(d->outbox, LOG_LEVEL_INFO, LOG_EVENT_OTHER,
			 log_subject_named(worker->id, name),
			 "removing expired worker: id=%s name=%s absent_since=%s",
			 id_text(worker->id).s, name, text_time(worker->absence.since_us).s);
	return UINT64_MAX;
}

static uint64_t keep_for_results(struct director *d, struct worker_entry *worker)
{
	char name[NAME_MAX_LEN + 1];

	worker_entry_name(worker, name);
	if (worker->expiry.logged_absence_us != worker->absence.since_us)
		outbox_log_event(
			d->outbox, LOG_LEVEL_WARN, LOG_EVENT_OTHER,
			log_subject_named(worker->id, name),
			"an absent worker stays listed, because it has the only copy of "
			"results; jobs that need them wait. Start it, or give them up with "
			"`witan node remove --force`: name=%s",
			name);
	worker->expiry.logged_absence_us = worker->absence.since_us;
	return RECHECK_US;
}

uint64_t worker_expiry_check(struct director *d, struct worker_entry *worker)
{
	const uint64_t since_us = worker->absence.since_us;

	if (!worker->registered || worker->pending_writes > 0)
		return UINT64_MAX;
	if (worker_entry_is_attached(worker) || worker_entry_is_live(worker))
		return since_us ? mark_present(d, worker) : UINT64_MAX;

	/* This also gives every worker one lease to find a new director. */
	const uint64_t expiry_us = worker_entry_lease_expiry_us(worker, d->config.lease_ms);
	if (d->now_us < expiry_us)
		return expiry_us - d->now_us;
	if (since_us == 0)
		return mark_absent(d, worker);
	/* Its removal would let the other reboots go on, as if it had come back. */
	if (d->config.worker_expiry_s == 0 || worker->reboot.state == REBOOT_RESTARTING)
		return UINT64_MAX;
	if (worker_entry_is_disabled(worker) && !worker_table_is_replaced(&d->workers, worker))
		return UINT64_MAX;

	const uint64_t due_us = since_us + d->config.worker_expiry_s * UINT64_C(1000000);
	const uint64_t now_us = wall_clock_expiry_us(d);

	if (now_us < due_us)
		return wall_clock_has_stepped_ahead(d) ? MIN(due_us - now_us, RECHECK_US)
						       : due_us - now_us;
	if (window_table_covers(&d->window_table, worker))
		worker->expiry.kept_until_us = d->now_us + AFTER_WINDOW_US;
	if (d->now_us < worker->expiry.kept_until_us)
		return RECHECK_US;
	search_for_results(d, worker);
	if (worker->has_sole_files)
		return keep_for_results(d, worker);
	return expire(d, worker);
}

const struct director_module worker_expiry_module = {
	.state = MODULE_STATE(worker_expiry),
};
