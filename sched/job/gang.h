/* Multi-node jobs, or gangs: tasks that start together and fail together.
 *
 * A gang waits like a job with one step. While it runs, its tasks are the steps of one parallel
 * block (parallel_steps.h), and the step number is the rank. Each task thus has its own slot,
 * reservation, output and result.
 *
 *     queued -> executing -> every task succeeds -> done
 *                   | a task fails, is lost or is refused
 *                   v
 *                failing: the others are aborted -> all have certainly ended -> queued or failed
 *
 * Invariants:
 *  1. One record assigns all tasks, with the same attempt number.
 *  2. The job has a block exactly while a task is assigned, and no task is ever queued.
 *  3. While the job is executing, each task is executing or has succeeded. */
#pragma once

#include "sched/job/parallel_block.h"

/* Start an attempt of a queued job. Each task has its `worker`, `worker_boot` and `devices` set. */
void gang_assign(struct job *job, struct parallel_step *tasks, uint64_t stamp_us,
		 struct parallel_buffers buffers);
/* Store the view of a task that has ended. */
void gang_merge_task(struct job *job, const struct job *view, uint64_t stamp_us,
		     struct parallel_buffers buffers);
/* Apply the results of different tasks at once; the job borrows from `reports`. None may be a failure
 * that changes the job's state while other tasks run. */
void gang_finish_tasks(struct job *job, const struct attempt_report *reports, uint32_t count,
		       uint64_t stamp_us, struct parallel_buffers buffers);
/* Move the job and its running tasks to JOB_ABORTING or JOB_CANCELLING. */
void gang_terminate(struct job *job, enum job_state state, struct parallel_buffers buffers);
/* job_force_cancel for one task, whose worker did not return. */
void gang_force_cancel_task(struct job *job, uint32_t rank, uint64_t stamp_us,
			    struct parallel_buffers buffers);
