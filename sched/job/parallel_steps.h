/* Steps that run beside each other: a block is a step and those behind it that say `beside`.
 *
 *     build -> unit | lint | docs -> deploy
 *
 * They begin together, each as an attempt of its own at whatever worker may take it; when all have ended well the next block
 * begins. One that fails leaves the others alone: they run to their end, tries included, and then the job has failed. So what a
 * block comes to does not hang on who was first, nor on how many slots there were.
 *
 * While a block of more than one is under way the record says where each of its steps stands: a strand. One strand looks like a
 * job of one step, so what an attempt, its loss, its next try and its end are stands in job.c alone:
 *
 *     parallel_select_step: the job as it is for this step -> job.c moves that -> parallel_merge_step: back into the whole, which follows
 *
 * Invariants:
 *  1. The whole's state follows from its strands, by state_of in block.c; it has no attempt of its own.
 *  2. Where the directory that steps share is lost the job begins anew, but not before its last strand has surely ended.
 *  3. A job without `beside` has no strands, and its record is what it always was. */
#ifndef SCHED_JOB_PARALLEL_STEPS_H
#define SCHED_JOB_PARALLEL_STEPS_H

#include <stdbool.h>
#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/limits.h"
#include "core/base/pack.h"
#include "sched/job/job.h"

struct parallel_step {
	uint32_t step;
	enum job_state state;
	uint32_t attempt; /* of its last attempt; 0: it had none */
	struct id worker;
	uint64_t worker_boot;
	uint32_t rejections;
	uint64_t assigned_us;
	uint32_t failed_tries;
	uint64_t due_us;
};

#define PARALLEL_STEPS_SIZE_MAX (STEPS_MAX * 72u) /* bytes of all */

/* More than one step runs now, or would if the job did. */
bool job_in_parallel_block(const struct job *job);
/* Of a job that is wide, in the order of their steps; how many there are. */
uint32_t parallel_steps_list(const struct job *job, struct parallel_step out[STEPS_MAX]);
/* One of these, where the bytes have it. */
bool parallel_steps_find(struct bytes encoded, uint32_t step, struct parallel_step *out);
/* Another strand than the one that is looked at is where steps share a directory, or may be. */
bool parallel_sibling_uses_workdir(const struct job *job);

/* `job`, which is wide, as it is for this step of the block; false when there is none such. */
bool parallel_select_step(struct job *job, uint32_t step);
void parallel_view_step(
	struct job *job,
	const struct parallel_step *member); /* the same, for one of parallel_steps_list */
/* The index of the first step after the job's current block. */
uint32_t parallel_block_end(const struct job *job);
/* The state of a job whose block has these steps; JOB_EXECUTED if all of them succeeded. */
enum job_state parallel_aggregate_state(enum job_state previous, const struct parallel_step *steps,
					uint32_t n);

/* Replace the contents of `out` with the encoded block and return them. */
struct bytes parallel_steps_encode(bool restart_pending, const struct parallel_step *steps,
				   uint32_t n, struct buffer *out);
/* The strands of a record, each checked; borrowed. `anew`: as in struct job. */
struct bytes parallel_steps_decode(struct unpack *u, bool *restart_pending);
/* And they are what such a job's can be. */
bool parallel_block_is_valid(const struct job *job);

/* Moved; include these directly. */
#include "sched/job/parallel_block.h"

#endif
