/* The input of a step on one node, from its arrival until every task has been given it. No I/O.
 *
 * Parallel programs often read their input on one rank, while the others wait for that rank. So a
 * task may fall behind, by up to TASK_INPUT_LAG_MAX, before it holds up the rest. */
#pragma once

#include "cli/slurm/runtime/protocol.h"

#define TASK_INPUT_LAG_MAX (16u << 20)

/* Positions count the bytes from the beginning of the input. */
struct task_input {
	uint8_t *ring;
	size_t size;
	uint64_t start, end; /* of what a task still needs */
	bool is_complete;
};

void task_input_init(struct task_input *input, const struct slurm_step *step);
/* Whether another chunk would fit. */
bool task_input_has_room(const struct task_input *input);
/* An empty chunk completes the input. Returns false if the chunk does not fit. */
bool task_input_add(struct task_input *input, struct bytes chunk);
/* Some of the bytes from `position` on; empty only if there are none. */
struct bytes task_input_peek(const struct task_input *input, uint64_t position);
