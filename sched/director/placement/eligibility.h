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
/* Whether the class's jobs need its node_size, on one of the workers in its selector's cache. */
bool eligibility_is_bounded_by_selector(const struct job_class *job_class);
/* Call after eligibility_find(). Whether the flow's jobs could not start even if all workers were idle,
 * and can wait for none of the `awaited` ones. This holds until fair_queue_workers_version() changes.
 * `budget` is used as above; if the answer is not known and nothing is left, it is false. */
bool eligibility_is_unplaceable(const struct fair_queue *queue, const struct job_flow *flow,
				const uint64_t *awaited, int64_t *budget);
