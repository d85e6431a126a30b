/* Keeps the output of an array's running elements whole until the command comes to read it.
 *
 * A worker cuts large output that no reader holds, and makes its job wait for one that does
 * (sched/proto/exec/output_hold.h). So this holds every attempt that runs for more than a few seconds, and
 * copies large output to a temporary file. follow_job() begins such an attempt with that copy.
 *
 * Failures need no handling: the next visit tries again, and a reader reports any gap. */
#pragma once

#include "cli/job/follow/element_rounds.h"
#include "cli/job/follow/output_copy.h"

struct held_attempt_output;

struct early_output {
	struct element_rounds *rounds;
	struct held_attempt_output **attempts; /* sorted by job */
	uint32_t count, capacity;
	uint32_t earlier_started; /* the rounds' count at the last visit */
	int64_t next_visit_ms;
	bool has_warned;
};

void early_output_init(struct early_output *e, struct element_rounds *rounds);
/* Ends all holds. */
void early_output_fini(struct early_output *e);

/* Call after each round, while no prefetch is open. The caller follows the element at `followed_position`
 * itself, if there is one. */
void early_output_run(struct early_output *e, uint32_t followed_position);
/* For a reader that begins the attempt, and holds it from now on. NULL if nothing has been copied. */
const struct output_copy *early_output_hand_over(struct early_output *e, struct attempt attempt);
/* The element's output has been read to its end. */
void early_output_drop(struct early_output *e, struct id element);
