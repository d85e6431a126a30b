/* Decides what a job does when its latest checkpoint cannot be read.
 *
 *     its worker is away, and there is an earlier one     use that after JOB_REFUSALS_MAX refusals
 *     its worker is away, and there is none               stop until the worker is back
 *     it is lost, and there is an earlier one             use that
 *     it is lost, and there is none                       stop until the user lets the job start over */
#pragma once

#include "sched/director/model/job_index.h"

struct director;

/* Whether the worker that holds the job's checkpoint is not attached. */
bool checkpoint_holder_is_away(const struct director *d, const struct job *job);
/* A copy task has found that the held checkpoint is gone. */
void checkpoint_loss_record(struct director *d, struct job_entry *entry, struct job *job);
/* A worker has refused the job's attempt, which `rejections` counts already. Returns true if the
 * checkpoint is the cause, and this has put the job back. The caller stages it. */
bool checkpoint_loss_handle_refusal(const struct director *d, struct job_entry *entry,
				    struct job *job);
/* Whether the job has a held checkpoint that attempts have not got, or cannot get now. */
bool checkpoint_loss_is_unreadable(const struct director *d, const struct job *job);
/* For --discard-checkpoint: give that up. */
void checkpoint_loss_discard_unreadable(const struct director *d, struct job *job);
