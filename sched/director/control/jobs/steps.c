/* A job's progress from one attempt to the next: further steps, retries and the shared workdir. */
#include "sched/director/control/jobs/steps.h"

#include <stdio.h>

#include "sched/director/control/context.h"
#include "sched/director/control/queue/pinned_jobs.h"
#include "sched/director/control/queue/shortage_waits.h"
#include "sched/director/control/results/job_directories.h"
#include "sched/director/control/results/result_retention.h"
#include "sched/director/control/role/failover.h"
#include "sched/director/control/txn.h"
#include "sched/director/control/workers/worker_admin.h"
#include "sched/director/placement/window_fit.h"
#include "sched/shared/job/arrays/row_files.h"
#include "sched/shared/job/end_cause.h"
#include "sched/shared/job/gang.h"

/* A worker may run the next step of its job even while it accepts no other jobs. */
static bool may_continue(const struct director *d, const struct worker_entry *worker,
			 const struct job *job)
{
	if (worker && job->spec.preemptible && window_find_obstacle(&d->workers, worker, NULL))
		return false;
	return failover_may_assign(d) && worker && worker_entry_is_reconciled(worker) &&
	       !worker_admin_drain_expired(d, worker);
}

/* A preemption that comes after the command's end has only to keep the next step out of the slot.
 * Returns whether there was one. */
static bool drop_late_preemption(struct job *job, const struct attempt_report *report)
{
	if (!job->preempted || job->state != JOB_ABORTING || job->is_step_view ||
	    !report_ended_by_itself(report))
		return false;
	job->state = job->requeue ? JOB_EXECUTING : JOB_STOPPING; /* as before it */
	job->preempted = job->requeue = false;
	return true;
}

struct pending_batch *steps_finish_attempt(struct director *d, struct job_entry *entry,
					   struct job *job, const struct attempt_report *report)
{
	struct worker_entry *worker = entry->worker;
	const bool must_yield = drop_late_preemption(job, report) || entry->has_vacated;

	job->ended_first = job_entry_command_has_ended(entry) && report_ended_by_itself(report);
	bool continues = job_finish_attempt(job, report, txn_stamp(d), &d->scratch.step_results);

	if (continues && (must_yield || !may_continue(d, worker, job))) {
		job_requeue(job, "its next step waits for the worker");
		continues = false;
	}
	if (continues)
		job->worker_boot = worker->boot;
	/* Timers follow the wall clock; txn_stamp() can be ahead of it. */
	if (job->state == JOB_SCHEDULED) {
		job->due_us = d->wall_us + job_start_delay_us(job);
		shortage_waits_observe(d, entry, job);
	}
	job_directories_record_report(d, job, report);
	struct pending_batch *batch = txn_stage_job(d, entry, job);
	if (continues)
		pending_batch_on_commit(batch,
					&(struct commit_action){.kind = ON_COMMIT_START_ATTEMPT,
								.attempt = job_attempt(job)});
	return batch;
}

static bool is_final(const struct job_entry *entry)
{
	return job_entry_is_committed(entry) &&
	       (entry->state == JOB_DONE || entry->state == JOB_CANCELLED);
}

/* A failed element stays so when its array is archived, but can no longer be retried. */
static bool may_run_again(const struct director *d, const struct job_entry *entry)
{
	const struct array_state *array = job_index_parent_array(&d->jobs, entry);

	if (array && array->entry && is_final(array->entry))
		return false;
	return !is_final(entry);
}

bool steps_workdir_is_obsolete(const struct director *d, struct attempt run, struct id node,
			       bool *known)
{
	const struct job_entry *entry = job_index_find(&d->jobs, run.job);
	struct job job;

	*known = !entry || job_entry_is_committed(entry);
	if (!entry || !*known || txn_read_job(d, entry, &job) != OK)
		return *known;
	return !may_run_again(d, entry) || !id_equal(job.workdir_worker, node) ||
	       job.workdir_attempt != run.number;
}

/* Whether the job would wait in vain for the worker with its shared workdir. */
static bool workdir_is_lost(const struct director *d, const struct job *job)
{
	const struct worker_entry *worker = worker_table_find(&d->workers, job->workdir_worker);

	if (id_is_none(job->workdir_worker) || job->spec.on_lost == ON_LOST_HOLD)
		return job_workdir_is_lost(job);
	return !worker || pinned_jobs_worker_is_lost(d, worker);
}

void steps_retry_job(struct director *d, struct job *job)
{
	job->losses = (struct job_losses){0};
	job->shortages = (struct job_shortages){0};
	result_retention_record_retry(d, job);
	/* Any step may be the one that should have written the missing file. */
	if (workdir_is_lost(d, job) || job->end_reason == END_REASON_MISSING_OUTPUT)
		job_reset_steps(job, &d->scratch.step_results);
	if (job->parallel_steps.len > 0)
		parallel_apply_action(job, JOB_ACTION_RETRY, txn_stamp(d), txn_step_buffers(d));
	else
		job_retry(job);
	if (job_is_array(job))
		job->progress.retried_us = txn_stamp(d);
}

void steps_replace_upload(struct director *d, struct job *job, const struct blob_id *upload)
{
	struct exec_options *options = &job->spec.exec_options;
	const struct blob_id stored = row_files_stored_upload(&job->spec);

	if (blob_id_equal(&stored, upload))
		return;
	options->files.upload = *upload;
	if (job_image_is_in_job_directory(&options->image))
		job_image_unpin(&options->image);
	job_reset_steps(job, &d->scratch.step_results);
}

void steps_prepare_resize(struct director *d, struct job *job, const struct job_spec *from,
			  const struct job_spec *to)
{
	const bool grows = to->layouts.processes == 0 &&
			   (to->exec_options.limits.memory > from->exec_options.limits.memory ||
			    job_spec_cpu_percent(to) > job_spec_cpu_percent(from));

	if (grows && !id_is_none(job->workdir_worker))
		job_reset_steps(job, &d->scratch.step_results);
}

void steps_cancel_job(struct director *d, struct job *job, const char *reason)
{
	if (job->parallel_steps.len == 0) {
		job_cancel(job, reason, txn_stamp(d));
	} else if (job_spec_is_gang(&job->spec)) {
		gang_terminate(job, JOB_CANCELLING, txn_step_buffers(d));
		job_explain(job, "%s", reason);
	} else {
		parallel_apply_action(job, JOB_ACTION_CANCEL, txn_stamp(d), txn_step_buffers(d));
	}
}
