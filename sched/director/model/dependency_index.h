/* Jobs that wait for the end of others: who waits for whom. Derived from their records, as the ledger is. A job that waits
 * for nobody costs nothing here, and one that ends is looked up once; nobody goes through all jobs.
 *
 * Invariants:
 *  1. There is a sequel for each job that waits for others, and a tie to each of these.
 *  2. One for which something may have changed since it was looked at last is due. */
#ifndef SCHED_DIRECTOR_MODEL_DEPENDENCY_INDEX_H
#define SCHED_DIRECTOR_MODEL_DEPENDENCY_INDEX_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/queue.h>

#include "core/base/bytes.h"
#include "core/base/id.h"

struct dependency_edge {
	struct dependent *dependent;
	struct prerequisite *prerequisite;
	TAILQ_ENTRY(dependency_edge) link; /* to the same */
};

struct dependent {
	struct id job;
	TAILQ_ENTRY(dependent) dirty_link;
	bool dirty;
	uint32_t edge_count;
	struct dependency_edge edges[];
};

struct prerequisite {
	struct id job;
	TAILQ_HEAD(, dependency_edge) edges;
};

struct dependency_index {
	void *dependents;    /* <search.h>, by id */
	void *prerequisites; /* the same */
	TAILQ_HEAD(, dependent) dirty;
	uint32_t count;
};

void dependency_index_init(struct dependency_index *index);
void dependency_index_fini(struct dependency_index *index);
/* Whom a job waits for from now on, instead of those before (sched/job/dependency.h); it is due. */
void dependency_index_set(struct dependency_index *index, struct id job, struct bytes dependencies);
/* A job has ended, or is gone: whoever waits for it is due. */
void dependency_index_job_ended(struct dependency_index *index, struct id job);
/* It could not be decided about: it is due again. */
void dependency_index_mark_dirty(struct dependency_index *index, struct id job);
bool dependency_index_has_dependents(const struct dependency_index *index, struct id job);
/* Takes the next one that is due; false: none is. */
bool dependency_index_pop_dirty(struct dependency_index *index, struct id *job);

static inline bool dependency_index_has_dirty(const struct dependency_index *index)
{
	return !TAILQ_EMPTY(&index->dirty);
}

#endif
