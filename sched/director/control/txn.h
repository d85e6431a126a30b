/* Reading job records, and staging writes to the replicated state.
 *
 * Decisions are staged into the current pending batch, and the batches are proposed at
 * the end of a turn. The job index shows a staged change at once; the map shows it only once
 * applied. A job has at most one uncommitted change. sched/director/commit.h handles the
 * outcome. */
#pragma once

#include <stdint.h>

#include "sched/director/control/module.h"
#include "sched/director/control/stamps.h"
#include "sched/director/model/job_index.h"
#include "sched/director/model/pending_batch.h"
#include "sched/shared/job/job.h"
#include "sched/shared/job/parallel_block.h"

struct audit_record;
struct director;

extern const struct director_module txn_module;

void txn_set_applied_position(struct director *d, uint64_t position);

/* Decode the job's last applied record, or its pending submission. For the entry of a parallel
 * step, `out` is that step's view of the job. `out` borrows from the record. Fails with
 * ERR_NOT_FOUND or a decoding error. */
MUST_USE enum err txn_read_job(const struct director *d, const struct job_entry *entry,
			       struct job *out);

/* Scratch buffers for changing a job with parallel steps. Stage the job before changing another. */
struct parallel_buffers txn_step_buffers(struct director *d);

/* Write `job` into the current batch, which is returned, and update the job index. The entry
 * must have no other change in a pending batch. */
struct pending_batch *txn_stage_job(struct director *d, struct job_entry *entry,
				    const struct job *job);
/* The same if one task of a multi-node job has ended, and neither the job's state nor any other task
 * has changed. */
struct pending_batch *txn_stage_task_end(struct director *d, struct job_entry *entry,
					 const struct job *job,
					 const struct parallel_step *only_ended);

/* When `batch` commits, end those of the job's attempts that are cancelling or aborting. */
void txn_end_attempts_on_commit(struct pending_batch *batch, const struct job_entry *entry);

/* Reset the job's index entry to what the map holds. Frees the entry if there is no record. */
void txn_reload_job(struct director *d, struct id id);

/* Add an audit record for the caller of `request`, evicting the oldest if the log is full. */
void txn_audit(struct director *d, struct pending_batch *batch, const struct reply_target *request,
	       const char *action, const char *text);

/* Add the audit record of an action that happened outside the director at `time_us`, unless the log
 * has it already. */
void txn_audit_once(struct director *d, struct audit_record *record, uint64_t time_us);

/* Whether the unsent batches can take more. Loops that stage many changes stop when they cannot. */
bool txn_has_capacity(const struct director *d);

/* Whether commits are backing off or the window of batches in flight is full. */
bool txn_is_blocked(const struct director *d);

/* Whether to propose batches in this turn. If not, a commit result or txn_deadline_us() triggers
 * another turn. */
bool txn_may_flush(const struct director *d);

/* Pause proposals for DIRECTOR_RETRY_MS after a failed commit. */
void txn_back_off(struct director *d);

/* End the back-off if its time has come. Returns true if this call ended it. */
bool txn_expire_backoff(struct director *d);

uint64_t txn_deadline_us(const struct director *d);

/* The log position of the last applied batch. */
uint64_t txn_applied_position(const struct director *d);
/* Whether that batch, or an earlier one, has yet to commit or fail. */
bool txn_is_uncommitted(const struct director *d, uint64_t batch_token);
bool txn_last_commit_failed(const struct director *d);
/* Whether a commit has just failed. */
bool txn_is_backing_off(const struct director *d);
/* Call with the store's answer to a batch. */
void txn_note_outcome(struct director *d, bool is_committed);
