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

#include "sched/shared/job/parallel_block.h"

/* The `worker_boot` of a task that its worker has given back unstarted, and that no agent has. */
#define GANG_BOOT_NONE UINT64_MAX

/* Start an attempt of a queued job. Each task has its `worker`, `worker_boot` and `devices` set. */
void gang_assign(struct job *job, struct parallel_step *tasks, uint64_t stamp_us,
		 struct parallel_buffers buffers);
/* Keep a task assigned that its worker has given back. Its `due_us` stays set for the rest of the
 * attempt. */
void gang_give_back_task(struct job *job, uint32_t rank, uint64_t due_us, const char *reason,
			 struct parallel_buffers buffers);
/* Assign that task to the present agent of its worker. */
void gang_resume_task(struct job *job, uint32_t rank, uint64_t worker_boot,
		      struct parallel_buffers buffers);
/* Whether `view` is of a task that was given back in this attempt, even if it was assigned again. */
bool gang_task_was_given_back(const struct job *view);
/* Whether it is a Slurm job whose script starts only once all nodes have joined. */
bool gang_script_awaits_tasks(const struct job *job);
/* Store the view of a task that has ended. */
void gang_merge_task(struct job *job, const struct job *view, uint64_t stamp_us,
		     struct parallel_buffers buffers);
/* Apply the results of different tasks at once; the job borrows from `reports`. None may be a failure
 * that changes the job's state while other tasks run. */
void gang_finish_tasks(struct job *job, const struct attempt_report *reports, uint32_t count,
		       uint64_t stamp_us, struct parallel_buffers buffers);
/* The same for one success in an executing job, while other tasks run. It decodes no other task, and
 * returns this one. The job must not borrow from `buffers`. */
struct parallel_step gang_record_success(struct job *job, const struct attempt_report *report,
					 uint64_t stamp_us, struct parallel_buffers buffers);
/* Move the job and its running tasks to JOB_ABORTING or JOB_CANCELLING. */
void gang_terminate(struct job *job, enum job_state state, struct parallel_buffers buffers);
/* job_force_cancel for one task, whose worker did not return. */
void gang_force_cancel_task(struct job *job, uint32_t rank, uint64_t stamp_us,
			    struct parallel_buffers buffers);
