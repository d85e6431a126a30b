/* Counts the work of describing arrays, so that a caller can leave the rest for later.
 *
 * An array's counts take a walk through the entries of its elements. The state of its results also takes their
 * records. One list, or the waiters of one turn, may name the same array a thousand times. */
#pragma once

#include "sched/director/control/context.h"

/* For each element that has a record. */
enum element_cost { ELEMENT_COST_WALK = 1, ELEMENT_COST_READ = 64 };

/* Some tens of milliseconds. A walk through every array is within it. */
#define ELEMENT_COST_MAX JOBS_MAX

/* Adds nothing unless the entry is an array. */
static inline void element_cost_add(struct director *d, const struct job_entry *entry,
				    enum element_cost cost)
{
	const struct array_state *array = job_index_as_array(&d->jobs, entry);

	if (array)
		d->element_cost += (uint64_t)array_state_count_records(array) * cost;
}

/* `start` is the director's `element_cost` before the caller's work. */
static inline bool element_cost_is_spent(const struct director *d, uint64_t start)
{
	return d->element_cost - start >= ELEMENT_COST_MAX;
}
