/* Decides when a checkpoint is copied, and records the outcome in its job. */
#include "sched/director/control/results/checkpoints.h"

#include "sched/auth/owner_limits.h"
#include "sched/director/control/context.h"
#include "sched/director/control/results/file_need.h"
#include "sched/director/control/results/result_copies.h"
#include "sched/director/control/txn.h"

struct checkpoints_state {
	uint64_t tried_us;
};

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
			      !end_reason_is_drained(report->end_reason) &&
			      entry->state != JOB_ABORTING;
	struct job job;

	return report->kind == REPORT_ENDED && !succeeds &&
	       report->end_reason != END_REASON_DRAINED_UNSTARTED && read_unchecked(d, entry, &job);
}

static bool read_awaiting_room(const struct director *d, const struct job_entry *entry,
			       struct job *job)
{
	return entry && entry->has_checkpoint_holder && job_entry_is_committed(entry) &&
	       txn_read_job(d, entry, job) == OK;
}

/* If the job awaits room all the same, the checkpoint has been evicted. */
static bool latest_was_stored(const struct job *job)
{
	return job->checkpoint.blob.size > 0 && job->checkpoint.attempt == job->attempt;
}

bool checkpoints_prepare_task(const struct director *d, const struct job_entry *entry,
			      struct copy_task *out)
{
	struct job job;
	const bool is_first_try = read_unchecked(d, entry, &job);

	if (!is_first_try && !read_awaiting_room(d, entry, &job))
		return false;
	const struct owner owner = OWNER_OF(d->map, &job);
	const struct id worker = is_first_try ? job.worker : checkpoint_holder(&job);

	*out = (struct copy_task){.copy = {.attempt = job_attempt(&job), .worker = worker},
				  .uid = job.uid,
				  .waits_for_room = is_first_try || latest_was_stored(&job),
				  .replaced = job.checkpoint.blob,
				  .owner_limit = owner_limits_stored_files(d->map, &owner)};
	out->copy.attempt.step |= ATTEMPT_CHECKPOINT;
	return true;
}

static enum checkpoint_outcome outcome_of(const struct copy_outcome *outcome)
{
	const enum copy_state state = outcome->state;

	if (copy_state_is_stored(state))
		return CHECKPOINT_STORED;
	if (state == COPY_NO_QUOTA)
		return outcome->exceeds_owner_limit ? CHECKPOINT_OVER_OWNER_LIMIT
						    : CHECKPOINT_OVER_FILES_MAX;
	if (state == COPY_DISK_FAILED)
		return CHECKPOINT_DISK_FAILED;
	if (state == COPY_DAMAGED)
		return CHECKPOINT_DAMAGED;
	return CHECKPOINT_NOT_SAVED;
}

static void record_outcome(struct job *job, const struct copy_outcome *outcome)
{
	struct job_checkpoint *checkpoint = &job->checkpoint;

	checkpoint->checked_attempt = job->attempt;
	checkpoint->outcome = outcome_of(outcome);
	if (checkpoint->outcome == CHECKPOINT_STORED) {
		checkpoint->blob = outcome->blob;
		checkpoint->attempt = job->attempt;
	}
}

static void record_save_failure(struct director *d, struct job *job, enum save_failure failure)
{
	static const enum checkpoint_outcome outcomes[SAVE_FAILURE_COUNT] = {
		[SAVE_FAILURE_KILLED] = CHECKPOINT_SAVE_KILLED,
		[SAVE_FAILURE_NO_ROOM] = CHECKPOINT_SAVE_NO_ROOM,
		[SAVE_FAILURE_IO] = CHECKPOINT_SAVE_IO_ERROR,
	};

	if (failure == SAVE_FAILURE_NONE)
		return;
	job->checkpoint.outcome = outcomes[failure];
	outbox_log(d->outbox, LOG_LEVEL_WARN, "checkpoint was not saved: job=%s why=\"%s\"",
		   id_text(job->id).s, checkpoint_reason(&job->checkpoint).s);
}

static void finish_first_try(struct director *d, struct job_entry *entry,
			     const struct copy_outcome *outcome)
{
	struct job job;

	/* The worker's next report starts another task. */
	if (outcome->state == COPY_UNREACHABLE || !read_unchecked(d, entry, &job))
		return;
	record_outcome(&job, outcome);
	if (job.checkpoint.outcome == CHECKPOINT_NOT_SAVED)
		record_save_failure(d, &job, entry->save_failure);
	/* Its user decides whether the job starts from nothing. */
	if ((checkpoint_is_unstored(&job.checkpoint, job.attempt) ||
	     outcome->state == COPY_DAMAGED) &&
	    job.checkpoint.blob.size == 0) {
		job.requeue = false;
		if (job.state == JOB_EXECUTING)
			job_stop(&job);
	}
	/* Either command makes the worker repeat its report at once. */
	pending_batch_on_commit(txn_stage_job(d, entry, &job),
				&(struct commit_action){.kind = job.state == JOB_ABORTING
									? ON_COMMIT_END_ATTEMPT
									: ON_COMMIT_START_ATTEMPT,
							.attempt = job_attempt(&job)});
}

static void finish_later_try(struct director *d, struct job_entry *entry,
			     struct copy_outcome outcome)
{
	struct job job;

	if (!read_awaiting_room(d, entry, &job))
		return; /* a commit starts another task */
	const enum checkpoint_outcome before = job.checkpoint.outcome;
	const bool is_awaited = entry->checkpoint_retry == COPY_RETRY_QUEUED;

	if (outcome.state == COPY_LOST)
		outcome.state = COPY_DAMAGED; /* it did exist */
	if (outcome.state != COPY_UNREACHABLE)
		record_outcome(&job, &outcome);
	if (is_awaited) {
		/* An absent worker must not hold up the retry of an array's other elements. */
		const bool may_wait = outcome.state != COPY_UNREACHABLE || !job_is_element(&job);
		const bool has_no_other =
			job.checkpoint.blob.size == 0 || (latest_was_stored(&job) && may_wait);

		entry->checkpoint_retry = outcome.may_improve && has_no_other ? COPY_RETRY_POSTPONED
									      : COPY_RETRY_FAILED;
		d->checkpoints->tried_us = d->now_us;
	}
	if (is_awaited || job.checkpoint.outcome != before)
		pending_batch_on_commit(txn_stage_job(d, entry, &job),
					&(struct commit_action){.kind = ON_COMMIT_RELEASE_RESULTS,
								.subject = job.id});
}

void checkpoints_finish_task(struct director *d, const struct copy_task *task,
			     const struct copy_outcome *outcome)
{
	struct job_entry *entry = job_index_find(&d->jobs, task->copy.attempt.job);

	if (!entry || entry->attempt != task->copy.attempt.number)
		return;
	if (entry->has_checkpoint_holder)
		finish_later_try(d, entry, *outcome);
	else
		finish_first_try(d, entry, outcome);
}

bool checkpoints_is_unstored(const struct director *d, struct attempt attempt)
{
	const struct job_entry *entry = job_index_find(&d->jobs, attempt.job);
	struct job job;

	return entry && entry->has_checkpoint && txn_read_job(d, entry, &job) == OK &&
	       checkpoint_is_unstored(&job.checkpoint, attempt.number);
}

/* --- Checkpoints that the schedulers may evict --- */

static bool read_evictable(const struct director *d, const struct job_entry *entry, struct job *job)
{
	return entry && entry->has_checkpoint &&
	       (entry->state == JOB_FAILED || entry->state == JOB_ABORTED) &&
	       txn_read_job(d, entry, job) == OK && job->checkpoint.outcome == CHECKPOINT_STORED &&
	       latest_was_stored(job);
}

bool checkpoints_may_be_evicted(const struct director *d, struct attempt attempt)
{
	struct job job;

	return read_evictable(d, job_index_find(&d->jobs, attempt.job), &job) &&
	       job.attempt == attempt.number;
}

bool checkpoints_notice_eviction(struct director *d, struct job_entry *entry)
{
	struct job job;

	if (!job_entry_is_committed(entry) || !txn_has_capacity(d) ||
	    !read_evictable(d, entry, &job) || !d->config.has_blob ||
	    d->config.has_blob(d->config.context, &job.checkpoint.blob))
		return false;
	job.checkpoint.outcome = CHECKPOINT_NO_QUOTA;
	(void)txn_stage_job(d, entry, &job);
	return true;
}

/* --- Checkpoints for which there was no room --- */

bool checkpoints_job_may_continue(const struct director *d, const struct job_entry *entry)
{
	const struct array_state *array = job_index_parent_array(&d->jobs, entry);

	if (!array || !entry->ended)
		return true;
	if (!array->entry || array->progress.cancelled)
		return false;
	return (!array->entry->ended || array->entry->state == JOB_FAILED) &&
	       entry->ended_us >= array->progress.retried_us;
}

bool checkpoints_await_room(const struct director *d, const struct job_entry *entry)
{
	return file_is_needed(d, entry, FILE_CHECKPOINT);
}

bool checkpoints_await_room_for(const struct director *d, const struct job_entry *entry,
				struct attempt attempt)
{
	return attempt.number == entry->attempt && checkpoints_await_room(d, entry);
}

uint64_t checkpoints_last_try_us(const struct director *d)
{
	return d->checkpoints->tried_us;
}

const struct director_module checkpoints_module = {
	.state = MODULE_STATE(checkpoints),
};
