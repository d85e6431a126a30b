/* Decides when a checkpoint is copied, and records the outcome in its job. */
#include "sched/director/control/results/checkpoints.h"

#include "sched/director/control/context.h"
#include "sched/director/control/results/checkpoint_loss.h"
#include "sched/director/control/results/file_need.h"
#include "sched/director/control/results/result_terms.h"
#include "sched/director/control/role/schema_upgrade.h"
#include "sched/director/control/txn.h"
#include "sched/shared/auth/owner_limits.h"

/* --- Checkpoints on workers --- */

bool checkpoints_is_held(const struct director *d, const struct job_entry *entry)
{
	return entry->has_checkpoint_holder && file_is_needed(d, entry, FILE_CHECKPOINT);
}

/* This reads the record, because the entry may show a pinned copy that is not committed. */
bool checkpoints_is_held_for(const struct director *d, const struct job_entry *entry,
			     struct attempt attempt)
{
	struct job job;

	if (!entry || !file_is_needed(d, entry, FILE_CHECKPOINT))
		return false;
	if (txn_read_job(d, entry, &job) != OK)
		return true;
	return !id_is_none(checkpoint_holder(&job)) &&
	       attempt.number == checkpoint_held_attempt(&job);
}

bool checkpoints_is_to_keep(const struct director *d, struct attempt attempt)
{
	const struct job_entry *entry = job_index_find(&d->jobs, attempt.job);
	struct job job;

	if (!entry || !entry->has_checkpoint)
		return false;
	if (txn_read_job(d, entry, &job) == OK &&
	    checkpoint_is_unusable(&job.checkpoint, attempt.number))
		return true;
	return checkpoints_is_held_for(d, entry, attempt);
}

bool checkpoints_may_be_evicted(const struct director *d, struct attempt attempt)
{
	const struct job_entry *entry = job_index_find(&d->jobs, attempt.job);
	struct job job;

	return entry && entry->ended && file_is_needed(d, entry, FILE_CHECKPOINT) &&
	       txn_read_job(d, entry, &job) == OK && job.checkpoint.copy == CHECKPOINT_COPY_OLD &&
	       job.checkpoint.attempt == attempt.number;
}

bool checkpoints_lacks_copy(const struct director *d, const struct job *job)
{
	if (job->checkpoint.copy != CHECKPOINT_COPY_SPARE)
		return true;
	return d->config.has_blob && !d->config.has_blob(d->config.context, &job->checkpoint.blob);
}

static bool is_held_without_copy(const struct director *d, const struct job_entry *entry)
{
	return checkpoints_is_held(d, entry) && !entry->has_spare_checkpoint &&
	       !result_terms_have_expired(d, entry);
}

bool checkpoints_retain_job(const struct director *d, const struct job_entry *job)
{
	const struct array_state *array = job_index_as_array(&d->jobs, job);

	if (!array || !job->has_checkpoint)
		return is_held_without_copy(d, job);
	for (const struct job_entry *element = job_list_first(&array->ended[ELEMENT_FAILED]);
	     element; element = job_list_next(element))
		if (is_held_without_copy(d, element))
			return true;
	return false;
}

/* The schedulers judge by the element's record alone (sched/shared/api/file_references.h). */
bool checkpoints_release_unneeded(struct director *d, const struct job_entry *entry)
{
	const bool has_failed = entry->state == JOB_FAILED || entry->state == JOB_ABORTED;
	struct job job;

	if (!has_failed || !entry->has_checkpoint || file_is_needed(d, entry, FILE_CHECKPOINT))
		return true;
	if (txn_read_job(d, entry, &job) != OK || job.checkpoint.blob.size == 0 ||
	    job.checkpoint.copy == CHECKPOINT_COPY_OLD)
		return true;
	if (!txn_has_capacity(d))
		return false;
	checkpoint_replace(&job.checkpoint, &job.checkpoint.blob, job.checkpoint.attempt, id_none,
			   CHECKPOINT_COPY_OLD);
	(void)txn_stage_job(d, job_index_find(&d->jobs, entry->id), &job);
	return true;
}

bool checkpoints_need_pin(const struct director *d, const struct job_entry *entry)
{
	return entry->has_checkpoint_holder && !entry->has_vacated &&
	       file_need(d, entry, FILE_CHECKPOINT).is_pinned;
}

/* --- Tasks --- */

static bool read_unchecked(const struct director *d, const struct job_entry *entry, struct job *job)
{
	return entry && entry->has_checkpoint && !entry->resolves_image &&
	       job_state_is_assigned(entry->state) && entry->state != JOB_CANCELLING &&
	       job_entry_is_committed(entry) && txn_read_job(d, entry, job) == OK &&
	       job->checkpoint.checked_attempt != job->attempt;
}

static bool read_held(const struct director *d, const struct job_entry *entry, struct job *job)
{
	return entry && checkpoints_is_held(d, entry) && job_entry_is_committed(entry) &&
	       txn_read_job(d, entry, job) == OK;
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

static struct copy_task task_for(const struct director *d, const struct job *job, struct id worker,
				 uint32_t attempt)
{
	const struct owner owner = OWNER_OF(d->map, job);
	struct copy_task task = {.copy = {.attempt = job_attempt(job), .worker = worker},
				 .uid = job->uid,
				 .skips_hash = !schema_upgrade_reached(d, SCHEMA_HELD_CHECKPOINTS),
				 .replaced = checkpoint_pinned_blob(&job->checkpoint),
				 .owner_limit = owner_limits_stored_files(d->map, &owner)};

	task.copy.attempt.number = attempt;
	task.copy.attempt.step = ATTEMPT_CHECKPOINT;
	return task;
}

static bool needs_pinned_copy(const struct director *d, const struct job_entry *entry,
			      const struct job *job)
{
	const struct worker_entry *holder = worker_table_find(&d->workers, checkpoint_holder(job));

	return file_need(d, entry, FILE_CHECKPOINT).is_pinned || !holder ||
	       !worker_entry_is_attached(holder) || worker_entry_is_draining(holder) ||
	       entry->checkpoint_move == CHECKPOINT_MOVE_QUEUED;
}

static bool can_restore_spare(const struct director *d, const struct job *job)
{
	return checkpoints_lacks_copy(d, job) && d->config.spare_room &&
	       job->checkpoint.blob.size < d->config.spare_room(d->config.context);
}

/* No limit refuses the spare copy of a worker that is away, because it may be the last. */
static void describe_known_copy(const struct director *d, const struct job *job,
				struct copy_task *task)
{
	const bool is_spare = job->checkpoint.copy == CHECKPOINT_COPY_SPARE;

	task->copy.blob = job->checkpoint.blob;
	task->copy.state = is_spare ? COPY_SINGLE : COPY_NO_QUOTA;
	task->copy.needed = is_spare && checkpoint_holder_is_away(d, job);
	if (is_spare)
		task->replaced = job->checkpoint.blob; /* it must not count twice */
}

bool checkpoints_prepare_task(const struct director *d, const struct job_entry *entry,
			      uint32_t attempt, struct copy_task *out)
{
	struct job job;

	if (attempt != CHECKPOINT_LATER_TRY) {
		if (!read_unchecked(d, entry, &job) || job.attempt != attempt)
			return false;
		*out = task_for(d, &job, job.worker, attempt);
		out->waits_for_room = true;
		return true;
	}
	if (!read_held(d, entry, &job))
		return false;
	if (job.checkpoint.copy == CHECKPOINT_COPY_SPARE && !needs_pinned_copy(d, entry, &job) &&
	    !can_restore_spare(d, &job))
		return false;
	*out = task_for(d, &job, checkpoint_holder(&job), checkpoint_held_attempt(&job));
	if (checkpoint_is_relayed(&job.checkpoint))
		describe_known_copy(d, &job, out);
	out->is_suspect = entry->doubts_checkpoint || entry->has_lost_checkpoint;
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

/* `pins` says whether a stored copy is to be pinned. */
static void record_outcome(const struct director *d, struct job *job, const struct copy_task *task,
			   const struct copy_outcome *outcome, bool pins)
{
	struct job_checkpoint *checkpoint = &job->checkpoint;
	const bool is_stored = copy_state_is_stored(outcome->state);
	const bool is_hashed = outcome->blob.size > 0 && (outcome->state == COPY_NO_QUOTA ||
							  outcome->state == COPY_DISK_FAILED);
	const uint32_t attempt = task->copy.attempt.number;

	if (checkpoint->checked_attempt == attempt)
		checkpoint->outcome = outcome_of(outcome);
	if (!schema_upgrade_reached(d, SCHEMA_HELD_CHECKPOINTS)) {
		if (is_stored)
			checkpoint_replace(checkpoint, &outcome->blob, attempt, id_none,
					   CHECKPOINT_COPY_OLD);
	} else if (is_stored) {
		checkpoint_replace(checkpoint, &outcome->blob, attempt, task->copy.worker,
				   pins ? CHECKPOINT_COPY_PINNED : CHECKPOINT_COPY_SPARE);
	} else if (is_hashed) {
		checkpoint_replace(checkpoint, &outcome->blob, attempt, task->copy.worker,
				   CHECKPOINT_COPY_NONE);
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

static void finish_first_try(struct director *d, struct job_entry *entry, struct job *job,
			     const struct copy_task *task, const struct copy_outcome *outcome)
{
	if (outcome->state == COPY_UNREACHABLE)
		return; /* the worker's next report starts another task */
	job->checkpoint.checked_attempt = job->attempt;
	record_outcome(d, job, task, outcome, true);
	if (job->checkpoint.outcome == CHECKPOINT_NOT_SAVED)
		record_save_failure(d, job, entry->save_failure);
	if (job->checkpoint.attempt == job->attempt) {
		job->rejections = 0; /* checkpoint_loss.h counts those for this checkpoint */
		entry->has_lost_checkpoint = false;
		entry->checkpoint_move = CHECKPOINT_MOVE_NONE;
	}
	/* Its user decides whether the job starts from nothing. */
	if (checkpoint_is_unusable(&job->checkpoint, job->attempt) &&
	    job->checkpoint.blob.size == 0) {
		job->requeue = false;
		if (job->state == JOB_EXECUTING)
			job_stop(job);
	}
	/* Either command makes the worker repeat its report at once. */
	pending_batch_on_commit(txn_stage_job(d, entry, job),
				&(struct commit_action){.kind = job->state == JOB_ABORTING
									? ON_COMMIT_END_ATTEMPT
									: ON_COMMIT_START_ATTEMPT,
							.attempt = job_attempt(job)});
}

static void finish_later_try(struct director *d, struct job_entry *entry, struct job *job,
			     const struct copy_task *task, const struct copy_outcome *outcome)
{
	const struct job_checkpoint before = job->checkpoint;
	const bool pins = needs_pinned_copy(d, entry, job);

	if (entry->checkpoint_move == CHECKPOINT_MOVE_QUEUED &&
	    !copy_state_is_stored(outcome->state))
		entry->checkpoint_move = CHECKPOINT_MOVE_FAILED;
	if (outcome->state == COPY_UNREACHABLE)
		return;
	if (task->is_suspect)
		entry->doubts_checkpoint = false;
	if (outcome->state == COPY_LOST || outcome->state == COPY_DAMAGED) {
		if (checkpoints_lacks_copy(d, job))
			checkpoint_loss_record(d, entry, job);
		return;
	}
	entry->has_lost_checkpoint = false;
	record_outcome(d, job, task, outcome, pins);
	if (job->checkpoint.awaits_worker && job->state == JOB_STOPPED)
		job_resume(job);
	if (job->checkpoint.copy != before.copy || job->checkpoint.outcome != before.outcome ||
	    job->checkpoint.awaits_worker != before.awaits_worker)
		(void)txn_stage_job(d, entry, job);
}

void checkpoints_finish_task(struct director *d, const struct copy_task *task,
			     const struct copy_outcome *outcome)
{
	struct job_entry *entry = job_index_find(&d->jobs, task->copy.attempt.job);
	const uint32_t attempt = task->copy.attempt.number;
	struct job job;

	if (read_unchecked(d, entry, &job) && job.attempt == attempt)
		finish_first_try(d, entry, &job, task, outcome);
	else if (read_held(d, entry, &job) && checkpoint_held_attempt(&job) == attempt)
		finish_later_try(d, entry, &job, task, outcome);
}
