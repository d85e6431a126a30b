/* The workers that a flow's jobs may use, apart from their size and the workers' current state.
 *
 * Most flows share the answer with all that have the same selector. It is cached until the worker
 * table changes. */
#pragma once

#include "sched/director/model/fair_queue.h"

struct eligibility {
	const struct eligible_workers *workers;
	const struct job_size *size; /* on each node; see struct job_need */
	bool alone;
};

/* The workers' table_index must be current. Computing an answer takes the workers that it visits off
 * `budget`. Returns false if it would have to, and nothing is left. */
bool eligibility_find(const struct fair_queue *queue, struct job_flow *flow, int64_t *budget,
		      struct eligibility *out);
/* After eligibility_find() has found no worker: whether only a change of the worker table can give the
 * flow one. */
bool eligibility_needs_other_workers(const struct job_flow *flow);
