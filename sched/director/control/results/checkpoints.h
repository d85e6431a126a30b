/* Stores the checkpoints of attempts that have ended (sched/shared/job/checkpoint.h). Their copy tasks run
 * among those of result_copies.h.
 *
 * The first try delays the attempt's report. While a worker then holds the checkpoint, each audit tries
 * again, as do a drain and each change of a job that runs again. Nobody waits for those, because the worker can serve it. */
#pragma once

#include "sched/director/model/job_index.h"
#include "sched/shared/job/records/result_copy.h"

struct director;

/* A drain's request for a pinned copy. */
enum checkpoint_move { CHECKPOINT_MOVE_NONE, CHECKPOINT_MOVE_QUEUED, CHECKPOINT_MOVE_FAILED };

/* Stands for the attempt in a try that is not the first. */
#define CHECKPOINT_LATER_TRY 0u

/* Whether this report about the entry's current attempt has to wait for a checkpoint. */
bool checkpoints_delay_report(const struct director *d, const struct job_entry *entry,
			      const struct attempt_report *report);
/* Returns false if there is nothing to copy. Accepts a NULL entry. */
bool checkpoints_prepare_task(const struct director *d, const struct job_entry *entry,
			      uint32_t attempt, struct copy_task *out);
void checkpoints_finish_task(struct director *d, const struct copy_task *task,
			     const struct copy_outcome *outcome);
/* Whether the job runs again, and the first try has not pinned its checkpoint. */
bool checkpoints_need_pin(const struct director *d, const struct job_entry *entry);

/* Whether the job's checkpoint is needed, and no scheduler has pinned a copy. */
bool checkpoints_is_held(const struct director *d, const struct job_entry *entry);
/* Whether the worker of this attempt has to keep its checkpoint. Accepts a NULL entry. */
bool checkpoints_is_held_for(const struct director *d, const struct job_entry *entry,
			     struct attempt attempt);
/* For the acknowledgement of its report: the same, or its user may want to repair it. */
bool checkpoints_is_to_keep(const struct director *d, struct attempt attempt);
/* UPGRADE_FROM(0.6.0): delete this and `may_need_checkpoint`, which apply below SCHEMA_HELD_CHECKPOINTS. */
bool checkpoints_may_be_evicted(const struct director *d, struct attempt attempt);
/* Whether a held checkpoint was never stored, or is gone from the director. */
bool checkpoints_lacks_copy(const struct director *d, const struct job *job);
/* Unpin the checkpoint and the upload of a failed element, once its array cannot be retried. Returns
 * false if that has to be repeated. */
bool checkpoints_release_unneeded(struct director *d, const struct job_entry *entry);
/* Whether the history has to keep the job or array for a checkpoint that the schedulers never had. That
 * ends with the job's term. */
bool checkpoints_retain_job(const struct director *d, const struct job_entry *job);
