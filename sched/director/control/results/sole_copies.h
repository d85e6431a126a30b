/* Finds the promised results that would be lost with a node: those that its worker has saved and
 * that have no copy, and the copies that no other scheduler has. */
#pragma once

#include "sched/director/model/worker_table.h"

struct director;
struct principal;

struct sole_copies {
	struct buffer jobs;   /* ids, oldest first; at most PROMISED_MAX */
	struct buffer states; /* for each an enum move_state, MOVE_PENDING while it is uncertain */
};

struct sole_copies sole_copies_find(const struct director *d, const struct worker_entry *node);
/* The copies that no scheduler which stays is known to have. A node that leaves knows which of those
 * it has, and knows its worker's results. */
struct sole_copies sole_copies_find_for_leave(const struct director *d,
					      const struct worker_entry *node);
/* The results that count towards the worker's quota, and that `owner` may fetch or delete. */
struct sole_copies sole_copies_find_of_owner(const struct director *d,
					     const struct worker_entry *node,
					     const struct principal *owner);
void sole_copies_fini(struct sole_copies *found);

/* Set each worker's `sole_copy_keep_s` to the longest output_keep_s of the results that would be lost
 * with it, or to 0. One pass over the jobs serves all workers. */
void sole_copies_mark_workers(struct director *d);
