/* Has the schedulers copy the result archives that file_need.h asks for, and keeps their records
 * (copy_records.h) true. The transfer core moves the content.
 *
 * Nothing but the records is replicated: a new director begins with an audit, which confirms
 * or repairs every needed copy. So does a change among the schedulers. The audit also covers the
 * copies of output that output_moves.h has pinned. */
#pragma once

#include "sched/director/control/module.h"
#include "sched/director/director.h"
#include "sched/director/model/job_index.h"
#include "sched/shared/job/records/result_sources.h"

enum copy_retry {
	COPY_RETRY_NONE,
	COPY_RETRY_QUEUED,
	COPY_RETRY_FAILED,
};

struct director;

extern const struct director_module result_copies_module;

/* Call when a scheduler comes or goes, or a batch has failed. */
void result_copies_audit_soon(struct director *d);
/* For the archive, as it is recorded. */
struct copy_task result_copies_make_task(const struct director *d, const struct job *job,
					 struct attempt attempt, struct id worker);
/* Tell the task of the cluster's present state, and have the transfer core work on it. */
struct copy_outcome result_copies_run_task(struct director *d, struct copy_task *task,
					   copy_lookup *lookup, void *context);
bool result_copies_is_on_director(const struct director *d, const struct result_copy *copy);
void result_copies_worker_attached(struct director *d);
void result_copies_job_committed(struct director *d, struct job_entry *entry);
/* Copy the checkpoint of an attempt that has ended, or with CHECKPOINT_LATER_TRY the held one. */
void result_copies_queue_checkpoint(struct director *d, const struct job_entry *entry,
				    uint32_t attempt);
/* Copy the interim results (result_sources.h). Repeat the call until their record is committed. */
void result_copies_move_interim(struct director *d, struct job_entry *entry);
void result_copies_apply(struct director *d, struct bytes record);
/* Try a failed move again, once until `copy_retry` is reset. Returns true while that is under way. */
bool result_copies_retry_once(struct director *d, struct job_entry *entry, struct attempt attempt);
/* See director_copy_results(). */
void result_copies_run_tasks(struct director *d, copy_lookup *lookup, void *context);
/* Also applies to a node that has stopped serving. */
uint64_t result_copies_deadline_us(const struct director *d);

/* Whether the worker may have the only copy of a waiting job's input. During a backlog, any may. */
bool result_copies_may_need(const struct director *d, const struct worker_entry *worker);
/* Whether a result or checkpoint of the worker is being copied. During a backlog, any may be. */
bool result_copies_may_read(const struct director *d, const struct worker_entry *worker);
