/* Finds the promised results that would be lost with a node: those that its worker has saved and
 * that have no copy, and the copies that no other scheduler has. */
#pragma once

#include "sched/director/model/worker_table.h"

struct director;

struct sole_copies {
	struct buffer jobs;   /* ids, oldest first; at most UNFETCHED_MAX */
	struct buffer states; /* for each an enum move_state, MOVE_PENDING while it is uncertain */
};

/* `with_originals` is false for a node that knows its worker's results itself. */
struct sole_copies sole_copies_find(const struct director *d, const struct worker_entry *node,
				    bool with_originals);
void sole_copies_fini(struct sole_copies *found);
