/* State transitions of a job that is in a parallel block (sched/job/parallel_steps.h).
 *
 * Attempts, retries and losses are implemented once, in job.c. To apply them to one parallel step,
 * take a view of the job in which that step is the only one running:
 *
 *     parallel_select_step -> any transition of job.h -> parallel_merge_step */
#ifndef SCHED_JOB_PARALLEL_BLOCK_H
#define SCHED_JOB_PARALLEL_BLOCK_H

#include "core/base/bytes.h"
#include "sched/job/parallel_steps.h"

/* What a change writes anew; the job borrows from it. */
struct parallel_buffers {
	struct buffer *step_results;
	struct buffer *parallel_steps;
};

/* What became of that, back into the whole as it was then. */
void parallel_merge_step(struct job *job, const struct job *view, uint64_t stamp_us,
			 struct parallel_buffers buffers);

/* A person's act on a job that has strands: only where job_action_check says NULL. */
void parallel_apply_action(struct job *job, enum job_action action, uint64_t stamp_us,
			   struct parallel_buffers buffers);
/* As job_skip. */
const char *parallel_skip_step(struct job *job, uint32_t step, uint64_t stamp_us,
			       struct parallel_buffers buffers);
/* A strand that is being cancelled, and whose worker never came back. */
void parallel_force_cancel_step(struct job *job, uint32_t step, uint64_t stamp_us,
				struct parallel_buffers buffers);

#endif
