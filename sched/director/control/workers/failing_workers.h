/* Keeps an owner's jobs away from a worker on which they fail quickly while they do well elsewhere.
 *
 *     counting -- three quick failures, and a reference --> paused <-------------+
 *        ^                                                    | its time is up   | the job fails
 *        |                                                    v                  | quickly
 *        +--- a job succeeds or keeps running there,    awaiting trial ---> on trial
 *             or no reference is left                               one job
 *
 * A reference is another worker that runs a job of the owner, or has lately finished one, and has no
 * such streak that is still growing. A broken worker fails hundreds of jobs before the others have
 * finished any, so a job that has only just started is enough. If it fails too, its worker soon stops
 * being a reference and the pause ends.
 *
 * A related reference has the same array, or a job that was submitted with or after those that fail.
 * Any other may just be busy with older work while the new jobs are faulty. It counts only as long as
 * one worker fails them, and keeps the pauses short. So do related references that the failing
 * workers outnumber.
 *
 * Nothing is stored. A new director replays the outcomes in the latest job records. */
#pragma once

#include "sched/director/model/job_index.h"

struct director;

struct failing_workers_state {
	uint64_t check_us; /* when an owner's streaks next need a review */
};

void failing_workers_start(struct director *d);
void failing_workers_stop(struct director *d);
/* Call before the result of the entry's attempt is applied to `job`. */
void failing_workers_observe(struct director *d, const struct job_entry *entry,
			     const struct job *job, const struct attempt_report *report);
/* Likewise when the last task of a multi-node job succeeds. Only then does it count, on all nodes. */
void failing_workers_observe_gang_success(struct director *d, const struct job_entry *last_task,
					  const struct job *job,
					  const struct attempt_report *report);
/* The worker has no room for the job's input, which counts like a quick failure. Returns whether
 * the fault is the worker's: there is a reference, and the job can wait for another worker. Call
 * once the worker is backing off. */
bool failing_workers_observe_no_room(struct director *d, const struct job_entry *entry,
				     const struct job *job);
/* Call for each new attempt, which may be the worker's trial. */
void failing_workers_assigned(struct director *d, const struct job_entry *entry);
/* The worker may have been repaired: end its pauses now, with a trial. */
void failing_workers_try_again(struct director *d, const struct worker_entry *worker);
/* An operator says that it has been repaired. */
void failing_workers_forget(struct director *d, const struct worker_entry *worker);
/* Describe the worker's pauses for operators. Returns false if it has none. */
bool failing_workers_describe(const struct director *d, const struct worker_entry *worker,
			      char out[WORKER_ENTRY_REASON_MAX]);

/* Call before jobs are assigned. */
void failing_workers_turn(struct director *d);
uint64_t failing_workers_deadline_us(const struct director *d);
