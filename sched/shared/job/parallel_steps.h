/* Parallel steps. A block is a step together with the following steps that have `beside = yes`:
 *
 *     build -> unit | lint | docs -> deploy
 *
 * The steps of a block are queued together, and each runs as its own attempt. The next block starts
 * when all have succeeded. If one fails, the others still run to completion, including retries,
 * before the job fails. The outcome therefore depends neither on timing nor on the number of free
 * slots.
 *
 * While a block of several steps is in progress, the job's record has a parallel_step for each.
 *
 * Invariants:
 *  1. The job's state is parallel_aggregate_state of its steps. It has no attempt of its own.
 *  2. If the shared workdir is lost, the job restarts only after every step has certainly ended.
 *  3. A job without `beside` has no parallel_step. */
#pragma once

#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/limits.h"
#include "core/base/pack.h"
#include "sched/shared/job/job.h"

struct parallel_step {
	uint32_t step;
	enum job_state state;
	uint32_t attempt; /* latest attempt number; 0 if never assigned */
	struct id worker;
	uint64_t worker_boot;
	uint32_t rejections;
	uint64_t assigned_us;
	uint32_t failed_tries;
	uint64_t due_us;
	struct device_masks devices;
};

#define PARALLEL_STEPS_SIZE_MAX (STEPS_MAX * 112u) /* encoded bytes */

/* True if the current block is in progress or has several unskipped steps. False for a view. */
bool job_in_parallel_block(const struct job *job);
/* Store the steps of the current block in order and return their count. In a block that has not
 * started they are all JOB_QUEUED. */
uint32_t parallel_steps_list(const struct job *job, struct parallel_step out[STEPS_MAX]);
/* Returns false if the encoded block does not contain `step`. */
bool parallel_steps_find(struct bytes encoded, uint32_t step, struct parallel_step *out);
/* For a step view: true if another step may be running in the shared workdir. */
bool parallel_sibling_uses_workdir(const struct job *job);

/* Turn `job` into a view of one step, in which state, attempt and worker are that step's. Returns
 * false if the step is not in the current block. */
bool parallel_select_step(struct job *job, uint32_t step);
/* The same, given an element of parallel_steps_list. */
void parallel_view_step(struct job *job, const struct parallel_step *member);
/* The index of the first step after the job's current block. */
uint32_t parallel_block_end(const struct job *job);
/* The state of a job whose block has these steps; JOB_EXECUTED if all of them succeeded. */
enum job_state parallel_aggregate_state(enum job_state previous, const struct parallel_step *steps,
					uint32_t n);

/* Replace the contents of `out` with the encoded block and return them. */
struct bytes parallel_steps_encode(bool restart_pending, const struct parallel_step *steps,
				   uint32_t n, struct buffer *out);
/* The same for a copy of `encoded` in which the `index`-th step has that state. It decodes only that
 * step, and stores it in `step`. `encoded` must not point into `out`. */
struct bytes parallel_steps_set_state(struct bytes encoded, uint32_t index, enum job_state state,
				      struct parallel_step *step, struct buffer *out);
/* Validate and consume an encoded block. Returns its bytes, borrowed, or none if it is empty. */
struct bytes parallel_steps_decode(struct unpack *u, bool *restart_pending);
/* Check that a decoded block is consistent with the rest of the job. */
bool parallel_block_is_valid(const struct job *job);
