/* Transitions between standby and active director, which start and stop the control modules. */
#include "sched/director/leadership.h"

#include "core/base/must.h"
#include "sched/director/commit.h"
#include "sched/director/control/context.h"
#include "sched/director/control/queue/given_back.h"
#include "sched/director/control/workers/attach.h"

static void start_serving(struct director *d, const struct notification *notification)
{
	must(!d->serving);
	must(pending_batches_is_empty(&d->batches));
	d->serving = true;
	d->fence = (struct fence){.store = notification->leader.store,
				  .epoch = notification->leader.epoch};
	d->serving_since_us = d->now_us;
	txn_start(d);
	usage_ledger_start(&d->accounting.ledger, d->map, d->fence.epoch);
	job_timers_start(d);
	job_attempts_reset(d);
	given_back_start(d);
	admission_start(d);
	job_numbers_start(d);
	event_log_start(d);
	result_copies_start(d);
	attach_reset_sessions(d);
	leases_start(d);
	worker_admin_check_now(d);
	limit_records_start(d);
	failing_workers_start(d);
	fair_queue_reconsider(&d->jobs.fair_queue);
	failover_start(d);
	calendar_runner_start(d);
	outbox_log(d->outbox, LOG_LEVEL_INFO, "director began to act: epoch=%llu jobs=%u queued=%u",
		   (unsigned long long)d->fence.epoch.term, d->jobs.active.count,
		   d->jobs.queued_count);
	announce_start(d);
}

void leadership_stop(struct director *d, const char *reason)
{
	if (!d->serving)
		return;
	commit_roll_back_all(d);
	reports_drop_deferred(d);
	admission_stop(d);
	backup_stop(d);
	deferred_actions_stop(d);
	timeout_changes_stop(d);
	assign_stop(d);
	failing_workers_stop(d);
	job_watch_stop(d);
	failover_stop(d);
	calendar_runner_stop(d);
	for (uint32_t i = 0; i < d->workers.count; i++)
		worker_entry_detach(d->workers.entries[i]);
	d->serving = false;
	share_records_configure(d);
	announce_stop(d);
	read_fence_stop(d);
	outbox_log(d->outbox, LOG_LEVEL_INFO, "director stopped acting: epoch=%llu why=\"%s\"",
		   (unsigned long long)d->fence.epoch.term, reason);
}

void leadership_handle_change(struct director *d, const struct notification *notification)
{
	bool should_serve = notification->leader.is_self && notification->leader.serving;

	schema_upgrade_set_announced(d, notification->leader.schema_version);
	failover_set_split_brain(d,
				 notification->leader.is_self && notification->leader.split_brain);
	if (d->serving && should_serve &&
	    epoch_cmp(d->fence.epoch, notification->leader.epoch) == 0)
		return;
	leadership_stop(d, should_serve ? "the epoch changed" : "no longer the leader");
	failover_handle_leader(d, notification);
	if (should_serve)
		start_serving(d, notification);
}
