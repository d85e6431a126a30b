/* A job that is queued or assigned gives up its checkpoint only when a worker has refused it, because
 * its attempt may have read the file already. */
#include "sched/director/control/results/checkpoint_loss.h"

#include <stdio.h>

#include "sched/director/control/context.h"
#include "sched/director/control/txn.h"

bool checkpoint_holder_is_away(const struct director *d, const struct job *job)
{
	const struct worker_entry *holder = worker_table_find(&d->workers, checkpoint_holder(job));

	return !holder || !worker_entry_is_attached(holder);
}

static void give_up(const struct director *d, struct job *job)
{
	outbox_log(d->outbox, LOG_LEVEL_WARN,
		   "checkpoint was given up: job=%s attempt=%u worker=%s", id_text(job->id).s,
		   checkpoint_held_attempt(job), id_text(checkpoint_holder(job)).s);
	checkpoint_give_up(job);
	job->rejections = 0;
}

void checkpoint_loss_record(struct director *d, struct job_entry *entry, struct job *job)
{
	entry->has_lost_checkpoint = true;
	if (!checkpoint_awaits_user(job))
		return;
	give_up(d, job);
	(void)txn_stage_job(d, entry, job);
}

static void stop_until_return(const struct director *d, struct job *job)
{
	const struct worker_entry *holder = worker_table_find(&d->workers, checkpoint_holder(job));
	char reason[JOB_REASON_MAX], name[NAME_MAX_LEN + 1];

	snprintf(reason, sizeof(reason), "waits for worker %.64s, which has its checkpoint",
		 holder ? worker_entry_name(holder, name) : id_text(checkpoint_holder(job)).s);
	job->rejections = 0;
	job->checkpoint.awaits_worker = true;
	job_stop(job);
	job_requeue(job, reason);
}

static bool is_lost(const struct director *d, const struct job_entry *entry, const struct job *job)
{
	if (entry->has_lost_checkpoint)
		return true;
	return job->checkpoint.copy == CHECKPOINT_COPY_NONE &&
	       worker_table_is_removed(&d->workers, job->checkpoint.worker);
}

bool checkpoint_loss_handle_refusal(const struct director *d, struct job_entry *entry,
				    struct job *job)
{
	if (!checkpoint_is_relayed(&job->checkpoint) || job->state != JOB_EXECUTING)
		return false;
	const bool has_earlier = job->checkpoint.earlier_blob.size > 0;

	if (!is_lost(d, entry, job)) {
		if (!checkpoint_holder_is_away(d, job)) {
			entry->doubts_checkpoint = true;
			return false;
		}
		if (!has_earlier) {
			stop_until_return(d, job);
			return true;
		}
		if (job->rejections < JOB_REFUSALS_MAX)
			return false;
	}
	give_up(d, job);
	if (!has_earlier)
		job_stop(job);
	job_requeue(job, "its latest checkpoint cannot be read");
	return true;
}

bool checkpoint_loss_is_unreadable(const struct director *d, const struct job *job)
{
	return job->checkpoint.copy == CHECKPOINT_COPY_NONE &&
	       (job->rejections >= JOB_REFUSALS_MAX || checkpoint_holder_is_away(d, job));
}

void checkpoint_loss_discard_unreadable(const struct director *d, struct job *job)
{
	if (checkpoint_loss_is_unreadable(d, job))
		give_up(d, job);
}
