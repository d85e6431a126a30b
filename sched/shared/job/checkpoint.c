/* The description of a job's checkpoint. */
#include "sched/shared/job/checkpoint.h"

#include <stdio.h>

#include "sched/shared/job/job.h"
#include "sched/shared/job/records/attempt_history.h"

bool checkpoint_is_valid(const struct job_checkpoint *checkpoint)
{
	if (checkpoint->blob.parts_size > 0 || checkpoint->earlier_blob.parts_size > 0)
		return false;
	if (checkpoint->copy == CHECKPOINT_COPY_OLD)
		return id_is_none(checkpoint->worker) && !checkpoint->awaits_worker &&
		       checkpoint->earlier_blob.size == 0 && checkpoint->earlier_attempt == 0;
	return !checkpoint_is_relayed(checkpoint) || checkpoint->blob.size > 0;
}

bool checkpoint_save_has_failed(const struct job_checkpoint *checkpoint)
{
	return checkpoint->outcome == CHECKPOINT_SAVE_KILLED ||
	       checkpoint->outcome == CHECKPOINT_SAVE_NO_ROOM ||
	       checkpoint->outcome == CHECKPOINT_SAVE_IO_ERROR;
}

bool checkpoint_is_unusable(const struct job_checkpoint *checkpoint, uint32_t attempt)
{
	return checkpoint->checked_attempt == attempt && checkpoint->attempt != attempt &&
	       checkpoint->outcome != CHECKPOINT_STORED &&
	       checkpoint->outcome != CHECKPOINT_NOT_SAVED &&
	       !checkpoint_save_has_failed(checkpoint);
}

bool checkpoint_is_relayed(const struct job_checkpoint *checkpoint)
{
	return checkpoint->copy == CHECKPOINT_COPY_SPARE ||
	       checkpoint->copy == CHECKPOINT_COPY_NONE;
}

struct blob_id checkpoint_pinned_blob(const struct job_checkpoint *checkpoint)
{
	return checkpoint_is_relayed(checkpoint) ? checkpoint->earlier_blob : checkpoint->blob;
}

void checkpoint_replace(struct job_checkpoint *checkpoint, const struct blob_id *blob,
			uint32_t attempt, struct id worker, enum checkpoint_copy copy)
{
	if (copy != CHECKPOINT_COPY_NONE) {
		checkpoint->earlier_blob = (struct blob_id){0};
		checkpoint->earlier_attempt = 0;
	} else if (!checkpoint_is_relayed(checkpoint)) {
		checkpoint->earlier_blob = checkpoint->blob;
		checkpoint->earlier_attempt = checkpoint->attempt;
	}
	checkpoint->blob = *blob;
	checkpoint->attempt = attempt;
	checkpoint->worker = worker;
	checkpoint->copy = copy;
}

/* The worker deletes its original only when its report is acknowledged. So if the job ends with the
 * attempt that saved the checkpoint, the worker can keep it, and a failure takes no room from uploads. */
void checkpoint_follow_transition(struct job *job, enum job_state to)
{
	struct job_checkpoint *checkpoint = &job->checkpoint;

	if (job->state == JOB_STOPPED)
		checkpoint->awaits_worker = false;
	if ((to == JOB_FAILED || to == JOB_ABORTED) && job_state_is_assigned(job->state) &&
	    checkpoint->copy == CHECKPOINT_COPY_PINNED && checkpoint->attempt == job->attempt)
		checkpoint->copy = CHECKPOINT_COPY_SPARE;
}

void checkpoint_give_up(struct job *job)
{
	struct job_checkpoint *checkpoint = &job->checkpoint;
	const struct blob_id earlier = checkpoint->earlier_blob;

	checkpoint->checked_attempt = job->attempt;
	checkpoint->awaits_worker = false;
	if (!checkpoint_is_relayed(checkpoint)) {
		checkpoint->outcome = CHECKPOINT_DAMAGED;
		return;
	}
	checkpoint->outcome = CHECKPOINT_GIVEN_UP;
	checkpoint_replace(checkpoint, &earlier, checkpoint->earlier_attempt, id_none,
			   CHECKPOINT_COPY_PINNED);
}

bool checkpoint_awaits_user(const struct job *job)
{
	return job->state == JOB_STOPPED || job->state == JOB_ABORTED || job->state == JOB_FAILED;
}

bool checkpoint_needs_consent(const struct job *job)
{
	return checkpoint_awaits_user(job) &&
	       checkpoint_is_unusable(&job->checkpoint, job->attempt);
}

bool checkpoint_blocks_job(const struct job *job)
{
	return checkpoint_needs_consent(job) && job->checkpoint.blob.size == 0;
}

static bool lacked_room(const struct job_checkpoint *checkpoint)
{
	return checkpoint->outcome == CHECKPOINT_NO_QUOTA ||
	       checkpoint->outcome == CHECKPOINT_OVER_OWNER_LIMIT ||
	       checkpoint->outcome == CHECKPOINT_OVER_FILES_MAX ||
	       checkpoint->outcome == CHECKPOINT_DISK_FAILED;
}

/* Before SCHEMA_HELD_CHECKPOINTS, one that found no room was not hashed. A later try does that. */
static bool awaits_hash(const struct job *job)
{
	return checkpoint_needs_consent(job) && lacked_room(&job->checkpoint);
}

struct id checkpoint_holder(const struct job *job)
{
	struct past_attempt last;

	if (job_state_is_ended(job->state) && !checkpoint_awaits_user(job))
		return id_none;
	if (checkpoint_is_relayed(&job->checkpoint))
		return job->checkpoint.worker;
	if (!awaits_hash(job))
		return id_none;
	return attempt_history_find(job->history, job->attempt, &last) ? last.worker : job->worker;
}

uint32_t checkpoint_held_attempt(const struct job *job)
{
	return checkpoint_is_relayed(&job->checkpoint) ? job->checkpoint.attempt : job->attempt;
}

static bool exceeded_limit_with_results(const struct job_checkpoint *checkpoint)
{
	return (checkpoint->outcome == CHECKPOINT_OVER_OWNER_LIMIT ||
		checkpoint->outcome == CHECKPOINT_OVER_FILES_MAX) &&
	       checkpoint->results_attempt >= checkpoint->checked_attempt;
}

struct checkpoint_text checkpoint_reason(const struct job_checkpoint *checkpoint)
{
	static const char *const reasons[CHECKPOINT_OUTCOME_COUNT] = {
		[CHECKPOINT_NOT_SAVED] = "saved none",
		[CHECKPOINT_NO_QUOTA] =
			"saved one, but there was no room in files_max or the owner's limit",
		[CHECKPOINT_OVER_OWNER_LIMIT] =
			"saved one, but there was no room in the owner's --stored-files limit",
		[CHECKPOINT_OVER_FILES_MAX] = "saved one, but there was no room in files_max",
		[CHECKPOINT_DISK_FAILED] =
			"saved one, but the director's disk or disk quota was full",
		[CHECKPOINT_DAMAGED] =
			"saved one, but out.checkpoint is damaged on its worker, or gone",
		[CHECKPOINT_SAVE_KILLED] = "was killed before one was packed; see kill_after",
		[CHECKPOINT_SAVE_NO_ROOM] =
			"wrote one, but its worker's disk or disk quota had no room to pack it",
		[CHECKPOINT_SAVE_IO_ERROR] =
			"wrote one, but it could not be packed: its stderr has the error",
		[CHECKPOINT_GIVEN_UP] =
			"left none: the worker that had the latest one is gone, or lost it",
	};
	struct checkpoint_text text = {""};

	if (checkpoint->outcome != CHECKPOINT_STORED)
		snprintf(text.s, sizeof(text.s), "attempt %u %s%s", checkpoint->checked_attempt,
			 reasons[checkpoint->outcome],
			 exceeded_limit_with_results(checkpoint)
				 ? " (it includes the result files; --download fewer to shrink it)"
				 : "");
	return text;
}

struct checkpoint_text checkpoint_remedy(const struct job *job)
{
	struct checkpoint_text text;
	const char *action = job->state == JOB_STOPPED ? "resume" : "retry";

	if (lacked_room(&job->checkpoint))
		snprintf(text.s, sizeof(text.s),
			 "`witan job %s %s` continues it once there is room; --discard-checkpoint "
			 "starts it over",
			 action, id_text(job->id).s);
	else
		snprintf(text.s, sizeof(text.s),
			 "`witan job %s %s --discard-checkpoint` starts it over, without its work "
			 "so far",
			 action, id_text(job->id).s);
	return text;
}
