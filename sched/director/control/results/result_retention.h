/* Applies the rule of file_need.h: records confirmations and deletions, and tells workers which
 * archives may go. */
#pragma once

#include "sched/director/control/module.h"
#include "sched/director/control/reply.h"
#include "sched/director/control/results/file_need.h"
#include "sched/director/model/job_index.h"

struct director;

extern const struct director_module result_retention_module;

/* Add what the worker says about an attempt's results to `job`. */
void result_retention_record_report(struct job *job, const struct attempt_report *report);
/* Call before job_retry(), which forgets that the owner has released the results. */
void result_retention_record_retry(const struct director *d, struct job *job);
/* Record RESULTS_CONFIRMED or RESULTS_DELETED for an ended job, whose entry is committed. */
struct pending_batch *result_retention_stage(struct director *d, struct job_entry *entry,
					     struct job *job, enum results_fate fate);
/* Tell the job's workers which of its archives may go. */
void result_retention_notify(struct director *d, struct id job);
/* A confirmed archive may have waited for this record of its copy. */
void result_retention_copy_applied(struct director *d, struct bytes record);
void result_retention_job_committed(struct director *d, const struct job_entry *entry);
/* Call with an archive that a worker keeps. If it is from the job's lost last attempt, it replaces
 * the earlier results. Returns true until that is committed. */
bool result_retention_record_return(struct director *d, struct job_entry *entry,
				    struct attempt attempt, struct id worker);
/* Handle FRAME_RESULT_CHECKS. */
void result_retention_handle_checks(struct director *d, const struct event *event);
void result_retention_turn(struct director *d);

/* The history must keep the job's record: for its results, or for a checkpoint on its worker. */
bool result_retention_needs_record(const struct director *d, const struct job_entry *entry);
/* Whether the results of a job or element count towards its worker's quota, or that for records. */
bool result_retention_uses_quota(const struct director *d, const struct job_entry *entry);
