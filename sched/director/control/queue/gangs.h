/* Starts multi-node jobs (sched/shared/job/gang.h) on all their workers at once, and frees those together. */
#pragma once

#include "sched/director/control/module.h"
#include "sched/director/model/job_index.h"
#include "sched/director/model/pending_batch.h"

struct director;

extern const struct director_module gangs_module;

/* `workers` has one entry for each of its nodes. Returns NULL if nothing was staged. */
struct pending_batch *gangs_assign(struct director *d, struct job_entry *entry, struct job *job,
				   struct worker_entry *const *workers);
/* Call before staging a task's result. Tasks end together, but report one by one. Small jobs would
 * take the first workers before the planner sees that a reserved job can start on all of them. So
 * while jobs wait, the worker takes no job until the gang has ended, or for a second. */
void gangs_task_ended(struct director *d, const struct job_entry *task);
/* Whether a task's result can share a change with others: it leaves the rest of the gang as it is. */
bool gangs_result_is_independent(const struct job_entry *task, const struct attempt_report *report);
/* Stage such results, of different tasks of `job`, as one change. Returns its batch. */
struct pending_batch *gangs_record_results(struct director *d, struct job_entry *entry,
					   struct job *job, const struct attempt_report *reports,
					   uint32_t count);
