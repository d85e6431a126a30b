/* Garbage collection of ended jobs and expired idempotency keys.
 *
 * Each turn stages a bounded number of deletions in the ordinary batches. Only the search for
 * expired results has a timer, because other activity triggers turns often enough. */
#pragma once

#include "sched/director/control/module.h"

extern const struct director_module retention_module;

struct director;

/* Whether the state is so large that the history is shortened, and records count against a quota. */
static inline bool retention_is_nearly_full(uint64_t state_size, uint64_t state_max)
{
	return state_size > state_max / 4 * 3;
}

/* Jobs that ended before this wall-clock time may have been evicted; 0 if none is known to. */
uint64_t retention_history_start_us(const struct director *d);
