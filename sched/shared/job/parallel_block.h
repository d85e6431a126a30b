/* State transitions of a job that is in a parallel block (sched/shared/job/parallel_steps.h).
 *
 * Attempts, retries and losses are implemented once, in job.c. To apply them to one parallel step,
 * take a view of the job in which that step is the only one running:
 *
 *     parallel_select_step -> any transition of job.h -> parallel_merge_step */
#pragma once

#include "core/base/bytes.h"
#include "sched/shared/job/parallel_steps.h"

/* Scratch space for re-encoded fields. The job borrows from it afterwards. */
struct parallel_buffers {
	struct buffer *step_results;
	struct buffer *parallel_steps;
};

/* Merge a modified view back into the job from which it was taken. */
void parallel_merge_step(struct job *job, const struct job *view, uint64_t stamp_us,
			 struct parallel_buffers buffers);

/* Apply an operator action other than skip. The block must be in progress, and job_action_check
 * must allow the action. */
void parallel_apply_action(struct job *job, enum job_action action, uint64_t stamp_us,
			   struct parallel_buffers buffers);
/* job_skip for a job whose block is in progress. */
const char *parallel_skip_step(struct job *job, uint32_t step, uint64_t stamp_us,
			       struct parallel_buffers buffers);
/* job_force_cancel for one step, whose worker did not return. */
void parallel_force_cancel_step(struct job *job, uint32_t step, uint64_t stamp_us,
				struct parallel_buffers buffers);
