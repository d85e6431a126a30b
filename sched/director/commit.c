/* The outcome of this director's own batches: on-commit actions and rollback. */
#include "sched/director/commit.h"

#include "core/base/must.h"
#include "sched/director/control/arrays/arrays.h"
#include "sched/director/control/context.h"
#include "sched/director/control/jobs/admission.h"
#include "sched/director/control/jobs/dependencies.h"
#include "sched/director/control/jobs/job_timers.h"
#include "sched/director/control/jobs/job_watch.h"
#include "sched/director/control/jobs/timeout_changes.h"
#include "sched/director/control/queue/given_back.h"
#include "sched/director/control/reply.h"
#include "sched/director/control/results/inputs.h"
#include "sched/director/control/results/result_copies.h"
#include "sched/director/control/results/result_quota.h"
#include "sched/director/control/results/result_retention.h"
#include "sched/director/control/results/spare_copies.h"
#include "sched/director/control/role/failover.h"
#include "sched/director/control/txn.h"
#include "sched/director/control/workers/announce.h"
#include "sched/director/control/workers/attach.h"
#include "sched/director/control/workers/lease_extension.h"
#include "sched/director/control/workers/leases.h"
#include "sched/director/control/workers/outage_grace.h"
#include "sched/director/control/workers/reports.h"
#include "sched/director/control/workers/worker_admin.h"
#include "sched/director/control/workers/worker_command.h"
#include "sched/director/control/workers/worker_registry.h"
#include "sched/director/modules.h"
#include "sched/director/rpc/drill.h"
#include "sched/director/rpc/job_actions.h"
#include "sched/director/rpc/workers.h"

static void finish_worker_write(struct director *d, const struct commit_action *action,
				bool committed)
{
	struct worker_entry *worker = worker_table_find(&d->workers, action->subject);

	if (!worker)
		return;
	worker_registry_batch_done(d, worker, committed);
	worker_admin_check_now(d);
}

static void run_commit_action(struct director *d, const struct commit_action *action)
{
	struct job_entry *entry = job_index_find_step(&d->jobs, action->attempt);

	switch (action->kind) {
	case ON_COMMIT_REPLY_SUBMITTED:
		admission_committed(d, action);
		break;
	case ON_COMMIT_REPLY_OK:
		if (action->body.len > 0)
			reply_body(&action->reply, buffer_bytes(&action->body), d->outbox);
		else if (action->is_retry && !action->warning)
			admission_confirm_retry(d, action->subject, &action->reply);
		else
			reply_ok_with_warning(d, &action->reply, action->warning);
		break;
	case ON_COMMIT_START_ATTEMPT:
		if (entry && attempt_equal(job_entry_attempt(entry), action->attempt))
			worker_command_start_committed(d, entry);
		break;
	case ON_COMMIT_START_STEPS:
		if (entry)
			worker_command_start_steps(d, job_entry_root(entry));
		break;
	case ON_COMMIT_END_ATTEMPT:
		if (entry && attempt_equal(job_entry_attempt(entry), action->attempt))
			worker_command_cancel(d, entry);
		break;
	case ON_COMMIT_SET_TIMEOUT:
		timeout_changes_batch_done(d, action->subject, true);
		break;
	case ON_COMMIT_RELEASE_RESULTS:
		result_retention_notify(d, action->subject);
		break;
	case ON_COMMIT_ACK_REPORT:
		reports_committed(d, action);
		break;
	case ON_COMMIT_ACK_ATTACH:
		finish_worker_write(d, action, true);
		attach_registration_committed(d, action);
		break;
	case ON_COMMIT_WORKER_UPDATED:
		finish_worker_write(d, action, true);
		rpc_workers_committed(d, action);
		break;
	case ON_COMMIT_GRANT_GRACE:
		finish_worker_write(d, action, true);
		leases_grant_restart_grace(d, action);
		break;
	case ON_COMMIT_EXTEND_LEASE:
		finish_worker_write(d, action, true);
		lease_extension_write_done(d, action->subject, true);
		break;
	case ON_COMMIT_START_DRILL:
		rpc_drill_committed(d, action);
		break;
	case ON_COMMIT_ROLE_RECORDED:
	case ON_COMMIT_HAND_OVER:
		failover_committed(d, action);
		break;
	}
}

/* Jobs are marked as committed first, because an action may stage their next change. */
static void complete_batch(struct director *d, struct pending_batch *batch, uint64_t position)
{
	/* The store sends NOTIFY_APPLIED before NOTIFY_COMMITTED. */
	must(position <= txn_applied_position(d));
	outage_grace_batch_done(d, batch->token, true);
	d->stats.failed += batch->failed_jobs;
	for (uint32_t i = 0; i < batch->job_count; i++) {
		struct job_entry *entry = job_index_find(&d->jobs, batch->jobs[i]);

		if (!entry || entry->pending_token != batch->token)
			continue;
		job_index_set_pending(&d->jobs, entry, 0);
		dependencies_job_committed(d, entry);
		inputs_job_committed(d, entry);
		result_copies_job_committed(d, entry);
		spare_copies_job_committed(d, entry);
		result_retention_job_committed(d, entry);
		result_quota_job_changed(d, entry);
		arrays_job_committed(d, entry);
		job_timers_job_committed(d, entry);
	}
	for (uint32_t i = 0; i < batch->action_count; i++)
		run_commit_action(d, &batch->actions[i]);
	for (uint32_t i = 0; i < batch->job_count; i++) {
		const struct job_entry *entry = job_index_find(&d->jobs, batch->jobs[i]);

		if (entry)
			job_watch_notify(d, entry);
	}
}

static void abort_commit_action(struct director *d, const struct commit_action *action)
{
	switch (action->kind) {
	case ON_COMMIT_WORKER_UPDATED:
		finish_worker_write(d, action, false);
		if (action->reply.request_id == 0)
			break;
		[[fallthrough]];
	case ON_COMMIT_REPLY_SUBMITTED:
	case ON_COMMIT_REPLY_OK:
	case ON_COMMIT_START_DRILL:
		reply_outcome_unknown(&action->reply,
				      "cannot confirm that the change was committed; try again",
				      d->outbox);
		break;
	case ON_COMMIT_ACK_ATTACH:
		attach_registration_failed(d, action);
		finish_worker_write(d, action, false);
		break;
	case ON_COMMIT_GRANT_GRACE:
		finish_worker_write(d, action, false);
		break;
	case ON_COMMIT_EXTEND_LEASE:
		finish_worker_write(d, action, false);
		lease_extension_write_done(d, action->subject, false);
		break;
	case ON_COMMIT_ROLE_RECORDED:
	case ON_COMMIT_HAND_OVER:
		failover_rolled_back(d, action);
		break;
	case ON_COMMIT_SET_TIMEOUT:
		timeout_changes_batch_done(d, action->subject, false);
		break;
	case ON_COMMIT_START_ATTEMPT:
	case ON_COMMIT_START_STEPS:
	case ON_COMMIT_END_ATTEMPT:
	case ON_COMMIT_RELEASE_RESULTS:
	case ON_COMMIT_ACK_REPORT:
		break; /* workers resend their reports, and jobs are scheduled again */
	}
}

/* Tell the batch's clients to retry, and reset its jobs to what the map holds. */
static void roll_back(struct director *d, struct pending_batch *batch)
{
	for (uint32_t i = 0; i < batch->action_count; i++)
		abort_commit_action(d, &batch->actions[i]);
	for (uint32_t i = 0; i < batch->job_count; i++) {
		struct job_entry *entry = job_index_find(&d->jobs, batch->jobs[i]);

		if (!entry || entry->pending_token != batch->token)
			continue;
		struct array_state *array = job_index_parent_array(&d->jobs, entry);

		if (array) { /* it may have passed over an element whose cancellation has now failed */
			array_state_rewind(array);
			dependency_index_mark_dirty(&d->jobs.dependencies, array->job);
		}
		admission_drop_pending(d, entry->id);
		txn_reload_job(d, entry->id);
		given_back_watch(d, job_index_find(&d->jobs, batch->jobs[i]));
	}
	outage_grace_batch_done(d, batch->token, false);
	d->stats.rolled_back++;
}

static void release_batch(struct director *d, struct pending_batch *batch)
{
	modules_batch_done(d, batch->token);
	pending_batch_free(batch);
}

void commit_handle_result(struct director *d, const struct notification *notification)
{
	struct pending_batch *batch = pending_batches_take(&d->batches, notification->batch.token);

	if (!batch)
		return;
	txn_note_outcome(d, notification->batch.err == OK);
	if (notification->batch.err == OK) {
		complete_batch(d, batch, notification->batch.position);
	} else {
		next_runs_batch_failed(&d->next_runs, batch->token);
		roll_back(d, batch);
		txn_back_off(d);
		result_copies_audit_soon(d);
		outbox_log(d->outbox, LOG_LEVEL_WARN,
			   "batch was not committed, rolling back: why=\"%s\" jobs=%u",
			   err_text(notification->batch.err), batch->job_count);
	}
	release_batch(d, batch);
	reports_process_deferred(d);
	rpc_job_actions_run_deferred(d);
	announce_reattach_flagged(d);
}

void commit_roll_back_all(struct director *d)
{
	struct pending_batch *batch;

	while ((batch = pending_batches_pop(&d->batches))) {
		roll_back(d, batch);
		release_batch(d, batch);
	}
}

void director_for_each_pending_record(const struct director *d,
				      void (*visit)(void *context, struct bytes key,
						    struct bytes record),
				      void *context)
{
	const struct pending_batch *pending;
	struct bytes key, record;
	bool is_delete;

	for (const struct pending_submit *submit = pending_submits_first(&d->pending_submits);
	     submit; submit = pending_submits_next(submit)) {
		const struct state_key job_key = state_key_job(submit->job);

		if (submit->batch_token == 0)
			visit(context, state_key_bytes(&job_key), buffer_bytes(&submit->record));
	}
	TAILQ_FOREACH (pending, &d->batches.list, link) {
		struct batch_reader reader = {.remaining = buffer_bytes(&pending->batch.ops),
					      .count = pending->batch.count};

		while (batch_reader_next(&reader, &key, &record, &is_delete) == OK)
			if (!is_delete)
				visit(context, key, record);
	}
}
