/* Decides how long result files stay:
 *
 *     A job's result files, and with them its record, stay for output_keep_s after it ends, and while
 *     a dependent needs them. They can go sooner only once their owner has confirmed a complete copy,
 *     or deletes them.
 *
 * The answer follows from the job's record alone (struct job_results), so it survives a failover.
 * The history (retention.h), the copies (result_copies.h) and the workers
 * (sched/proto/result_checks.h) all ask here. result_quota.h bounds the promise. */
#pragma once

#include "sched/director/control/reply.h"
#include "sched/director/model/job_index.h"

struct director;

struct result_retention_state {
	/* Dependents that have ended, and whose inputs are yet to be confirmed or released. A
	 * failover forgets them, which only keeps the inputs for longer. */
	struct id *dependents;
	uint32_t count, capacity;
};

/* --- The rule, for a job, an element or an array --- */

/* That of its own record, or of its array's. */
enum results_fate results_fate(const struct director *d, const struct job_entry *entry);
/* When they expire, by the wall clock. UINT64_MAX for an element whose array has not ended. */
uint64_t results_expiry_us(const struct director *d, const struct job_entry *entry);
/* They are not confirmed, deleted or expired. */
bool results_await_owner(const struct director *d, const struct job_entry *entry);
/* It has succeeded, and is an input of a job that may still run. */
bool results_await_dependent(const struct director *d, const struct job_entry *entry);
bool results_are_promised(const struct director *d, const struct job_entry *entry);

/* --- Changes --- */

/* Add what the worker says about an attempt's results to `job`. */
void result_retention_record_report(const struct director *d, struct job *job,
				    const struct attempt_report *report);
/* Record RESULTS_CONFIRMED or RESULTS_DELETED for an ended job, whose entry is committed. */
struct pending_batch *result_retention_stage(struct director *d, struct job_entry *entry,
					     struct job *job, enum results_fate fate);
/* Tell the job's workers which of its archives may go. */
void result_retention_notify(struct director *d, struct id job);
void result_retention_job_committed(struct director *d, const struct job_entry *entry);
/* Handle FRAME_RESULT_CHECKS. */
void result_retention_handle_checks(struct director *d, const struct event *event);
void result_retention_turn(struct director *d);
void result_retention_fini(struct director *d);

/* For users: where the results are, or what has become of them. Empty if there are none. */
const char *result_retention_describe(const struct director *d, const struct job_entry *entry,
				      const struct job *job, char out[REASON_TEXT_MAX]);
