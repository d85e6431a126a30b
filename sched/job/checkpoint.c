/* The description of a job's checkpoint. */
#include "sched/job/checkpoint.h"

#include <stdio.h>

#include "sched/job/job.h"
#include "sched/job/records/attempt_history.h"

bool checkpoint_save_has_failed(const struct job_checkpoint *checkpoint)
{
	return checkpoint->outcome == CHECKPOINT_SAVE_KILLED ||
	       checkpoint->outcome == CHECKPOINT_SAVE_NO_ROOM ||
	       checkpoint->outcome == CHECKPOINT_SAVE_IO_ERROR;
}

bool checkpoint_is_unstored(const struct job_checkpoint *checkpoint, uint32_t attempt)
{
	return checkpoint->checked_attempt == attempt && checkpoint->outcome != CHECKPOINT_STORED &&
	       checkpoint->outcome != CHECKPOINT_NOT_SAVED &&
	       !checkpoint_save_has_failed(checkpoint);
}

static bool awaits_user(const struct job *job)
{
	return job->state == JOB_STOPPED || job->state == JOB_ABORTED || job->state == JOB_FAILED;
}

bool checkpoint_blocks_job(const struct job *job)
{
	return awaits_user(job) && job->checkpoint.blob.size == 0 &&
	       checkpoint_is_unstored(&job->checkpoint, job->attempt);
}

static bool lacked_room(const struct job_checkpoint *checkpoint)
{
	return checkpoint->outcome == CHECKPOINT_NO_QUOTA ||
	       checkpoint->outcome == CHECKPOINT_OVER_OWNER_LIMIT ||
	       checkpoint->outcome == CHECKPOINT_OVER_FILES_MAX ||
	       checkpoint->outcome == CHECKPOINT_DISK_FAILED;
}

struct id checkpoint_holder(const struct job *job)
{
	struct past_attempt last;

	if (!awaits_user(job) || !lacked_room(&job->checkpoint) ||
	    job->checkpoint.checked_attempt != job->attempt)
		return id_none;
	return attempt_history_find(job->history, job->attempt, &last) ? last.worker : job->worker;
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
			 "`witan job %s %s` continues it if there is room; --discard-checkpoint "
			 "starts it over",
			 action, id_text(job->id).s);
	else
		snprintf(text.s, sizeof(text.s),
			 "`witan job %s %s --discard-checkpoint` starts it over, without its work "
			 "so far",
			 action, id_text(job->id).s);
	return text;
}
