/* Finds the blocked classes that can be placed again, without visiting the others.
 *
 * A blocked flow records which workers could run it and how much it needs, and each worker remembers
 * up to which flow it has searched in vain. That stays valid until its room changes, so jobs that
 * use only a slot cause no new search. */
#pragma once

#include "sched/director/model/fair_queue.h"

struct unblock_result {
	uint32_t available_workers;
	bool has_more; /* a search stopped at its limit, so another pass is due */
};

/* Call before a scheduling pass. */
struct unblock_result placement_unblock(struct fair_queue *queue);
