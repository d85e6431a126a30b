/* Decides when a checkpoint is copied, and records the outcome in its job. */
#include "sched/director/control/jobs/checkpoints.h"

#include "sched/auth/owner_limits.h"
#include "sched/director/control/context.h"

static bool read_unchecked(const struct director *d, const struct job_entry *entry, struct job *job)
{
	return entry && entry->has_checkpoint && !entry->resolves_image &&
	       job_state_is_assigned(entry->state) && entry->state != JOB_CANCELLING &&
	       job_entry_is_committed(entry) && txn_read_job(d, entry, job) == OK &&
	       job->checkpoint.checked_attempt != job->attempt;
}

bool checkpoints_delay_report(const struct director *d, const struct job_entry *entry,
			      const struct attempt_report *report)
{
	/* A job may exit with 0 on SIGTERM, and still be run again. */
	const bool succeeds = report->code == 0 && report->signal == 0 &&
			      report->end_reason != END_REASON_DRAINED &&
			      entry->state != JOB_ABORTING;
	struct job job;

	return report->kind == REPORT_ENDED && !succeeds &&
	       report->end_reason != END_REASON_DRAINED_UNSTARTED && read_unchecked(d, entry, &job);
}

bool checkpoints_prepare_task(const struct director *d, const struct job_entry *entry,
			      struct copy_task *out)
{
	struct job job;

	if (!read_unchecked(d, entry, &job))
		return false;
	const struct owner owner = OWNER_OF(d->map, &job);

	*out = (struct copy_task){.copy = {.attempt = job_attempt(&job), .worker = job.worker},
				  .uid = job.uid,
				  .owner_limit = owner_limits_stored_files(d->map, &owner)};
	out->copy.attempt.step |= ATTEMPT_CHECKPOINT;
	return true;
}

static enum checkpoint_outcome outcome_of(const struct director *d, enum copy_state state)
{
	if (copy_state_is_stored(state))
		return CHECKPOINT_STORED;
	if (state == COPY_NO_QUOTA)
		return CHECKPOINT_NO_QUOTA;
	if (state == COPY_DISK_FAILED)
		return CHECKPOINT_DISK_FAILED;
	if (state == COPY_DAMAGED && schema_upgrade_reached(d, SCHEMA_CHECKSUMS))
		return CHECKPOINT_DAMAGED;
	return CHECKPOINT_NOT_SAVED;
}

static void record_outcome(const struct director *d, struct job *job,
			   const struct copy_outcome *outcome)
{
	struct job_checkpoint *checkpoint = &job->checkpoint;

	checkpoint->checked_attempt = job->attempt;
	checkpoint->outcome = outcome_of(d, outcome->state);
	if (checkpoint->outcome == CHECKPOINT_STORED) {
		checkpoint->blob = outcome->blob;
		checkpoint->attempt = job->attempt;
	}
	/* Its user decides whether the job starts from nothing. */
	if ((checkpoint_is_unstored(checkpoint, job->attempt) || outcome->state == COPY_DAMAGED) &&
	    checkpoint->blob.size == 0) {
		job->requeue = false;
		if (job->state == JOB_EXECUTING)
			job_stop(job);
	}
}

void checkpoints_finish_task(struct director *d, const struct copy_task *task,
			     const struct copy_outcome *outcome)
{
	struct job_entry *entry = job_index_find(&d->jobs, task->copy.attempt.job);
	struct job job;

	/* The worker's next report starts another task. */
	if (outcome->state == COPY_UNREACHABLE || !read_unchecked(d, entry, &job) ||
	    job.attempt != task->copy.attempt.number)
		return;
	record_outcome(d, &job, outcome);
	/* Either command makes the worker repeat its report at once. */
	pending_batch_on_commit(txn_stage_job(d, entry, &job),
				&(struct commit_action){.kind = job.state == JOB_ABORTING
									? ON_COMMIT_END_ATTEMPT
									: ON_COMMIT_START_ATTEMPT,
							.attempt = job_attempt(&job)});
}

bool checkpoints_is_unstored(const struct director *d, struct attempt attempt)
{
	const struct job_entry *entry = job_index_find(&d->jobs, attempt.job);
	struct job job;

	return entry && entry->has_checkpoint && txn_read_job(d, entry, &job) == OK &&
	       checkpoint_is_unstored(&job.checkpoint, attempt.number);
}
