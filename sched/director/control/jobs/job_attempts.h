/* State changes of a single attempt: assigned, refused or lost.
 *
 * These functions only stage changes. Workers are told after the commit (worker_command.h). */
#pragma once

#include <stdint.h>

#include "core/machine/event.h"
#include "sched/director/control/module.h"
#include "sched/director/model/job_index.h"
#include "sched/director/model/pending_batch.h"
#include "sched/director/model/worker_table.h"
#include "sched/shared/job/cause_rules.h"
#include "sched/shared/job/job.h"
#include "sched/shared/job/parallel_steps.h"
#include "sched/shared/proto/messages/worker_protocol.h"

struct director;

extern const struct director_module job_attempts_module;

/* Assign a queued job's next attempt to `worker`, accepting the job if it is new. Returns the
 * batch. */
struct pending_batch *job_attempts_assign(struct director *d, struct job_entry *entry,
					  struct worker_entry *worker, struct job *job);

/* The same for all the tasks of a gang; see gang_assign(). */
struct pending_batch *job_attempts_assign_gang(struct director *d, struct job_entry *entry,
					       struct job *job, struct parallel_step *tasks);

/* When `batch` commits, tell the worker that it may forget the attempt. */
void job_attempts_ack_on_commit(struct pending_batch *batch, struct attempt attempt,
				const struct peer *peer);

/* Count an attempt without a result against max_lost_attempts, and apply the job's on_lost policy.
 * If only the lease has expired, pass false for `confirmed_gone`: an attempt with on_lost = hold
 * may still be running and is left alone. */
void job_attempts_lose(struct director *d, struct job_entry *entry, enum job_loss scope,
		       const char *reason, bool confirmed_gone);
/* The worker has no result of the attempt, because of `cause`, which may be "". Its inventory or a
 * report says so, whichever arrives first. */
void job_attempts_lose_result(struct director *d, struct job_entry *entry, enum job_loss scope,
			      const char *cause);

/* The worker did not start the attempt. Requeue the job, or fail it after JOB_REFUSALS_MAX refusals.
 * Refusals caused by the worker's machine do not count. Unless the job's input is the cause, back off
 * from the worker. */
void job_attempts_handle_refusal(struct director *d, struct job_entry *entry,
				 const struct attempt_report *report, const struct peer *peer);

/* See director_take_suspect_upload(). */
bool job_attempts_take_suspect_upload(struct director *d, struct blob_id *out);
/* Count an interruption against max_lost_attempts, if its cause does. */
void job_attempts_count_loss(const struct director *d, struct job *job, enum attempt_cause cause);
