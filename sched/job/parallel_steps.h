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
 *     block_look: the job as it is for this step -> job.c moves that -> block_join: back into the whole, which follows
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

struct strand {
	uint32_t step;
	enum job_state state;
	uint32_t number; /* of its last attempt; 0: it had none */
	struct id worker;
	uint64_t worker_boot;
	uint32_t refusals;
	uint64_t assigned_us;
	uint32_t tries;
	uint64_t due_us;
};

#define STRANDS_MAX (STEPS_MAX * 72u) /* bytes of all */

/* What a change writes anew; the job borrows from it. */
struct block_room {
	struct buffer *stepped;
	struct buffer *strands;
};

/* More than one step runs now, or would if the job did. */
bool block_is_wide(const struct job *job);
/* Of a job that is wide, in the order of their steps; how many there are. */
uint32_t block_strands(const struct job *job, struct strand out[STEPS_MAX]);
/* One of these, where the bytes have it. */
bool strand_find(struct bytes strands, uint32_t step, struct strand *out);
/* Another strand than the one that is looked at is where steps share a directory, or may be. */
bool block_is_at_home(const struct job *job);

/* `job`, which is wide, as it is for this step of the block; false when there is none such. */
bool block_look(struct job *job, uint32_t step);
void block_as(struct job *job, const struct strand *s); /* the same, for one of block_strands */
/* What became of that, back into the whole as it was then. */
void block_join(struct job *all, const struct job *one, uint64_t stamp_us, struct block_room room);

/* A person's act on a job that has strands: only where act_refusal says NULL. */
void block_act(struct job *job, enum job_act act, uint64_t stamp_us, struct block_room room);
/* As job_skip. */
const char *block_skip(struct job *job, uint32_t step, uint64_t stamp_us, struct block_room room);
/* A strand that is being cancelled, and whose worker never came back. */
void block_give_up(struct job *job, uint32_t step, uint64_t stamp_us, struct block_room room);

/* The strands of a record, each checked; borrowed. `anew`: as in struct job. */
struct bytes strands_take(struct unpack *u, bool *anew);
/* And they are what such a job's can be. */
bool block_fits(const struct job *job);

#endif
