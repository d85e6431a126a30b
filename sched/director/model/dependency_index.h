/* Reverse index of job dependencies, derived from the job records. Jobs without dependencies use no
 * space here, and a job that ends costs one lookup rather than a scan.
 *
 * Invariants:
 *  1. Each job with outstanding dependencies has a dependent, with an edge to each prerequisite.
 *  2. A dependent is dirty if a prerequisite may have changed since it was last evaluated, unless
 *     that evaluation asked to wait for more of them to end. */
#pragma once

#include <stdint.h>
#include <sys/queue.h>

#include "core/base/bytes.h"
#include "core/base/id.h"
#include "sched/shared/job/job.h"
#include "sched/shared/job/records/input_list.h"
#include "sched/shared/job/spec/dependency.h"

struct dependency_edge {
	struct dependent *dependent;
	struct prerequisite *prerequisite;
	TAILQ_ENTRY(dependency_edge) link; /* in prerequisite->edges */
	enum dependency_condition condition;
	bool counted; /* in dependent->ends_awaited */
};

struct dependent {
	struct id job;
	TAILQ_ENTRY(dependent) dirty_link;
	bool dirty;
	uint32_t ends_awaited;
	struct input_cursor
		unready_input; /* where the last search of its inputs' archives stopped */
	uint32_t edge_count;
	struct dependency_edge edges[];
};

struct prerequisite {
	struct id job;
	TAILQ_HEAD(, dependency_edge) edges;
	LIST_ENTRY(prerequisite) link;
};

struct dependency_index {
	void *dependents;    /* tsearch tree by job id */
	void *prerequisites; /* tsearch tree by job id */
	LIST_HEAD(, prerequisite) prerequisite_list;
	TAILQ_HEAD(, dependent) dirty;
	uint32_t count;
};

void dependency_index_init(struct dependency_index *index);
void dependency_index_fini(struct dependency_index *index);
/* Replace the job's dependencies (sched/shared/job/spec/dependency.h) and mark it dirty. An empty list removes
 * the job. */
void dependency_index_set(struct dependency_index *index, struct id job, struct bytes dependencies);
/* The same with the job's inputs, for as long as it may run or be retried. */
void dependency_index_set_inputs(struct dependency_index *index, const struct job *job);
/* Mark every job that depends on `job` dirty. Call when `job` ends or is deleted. */
void dependency_index_job_ended(struct dependency_index *index, struct id job);
/* Mark the jobs dirty that have this condition on `job`, whatever else they wait for. */
void dependency_index_mark_dependents(struct dependency_index *index, struct id job,
				      enum dependency_condition condition);
/* Mark the jobs dirty that depend on an element of this array. Visits every prerequisite. */
void dependency_index_mark_elements(struct dependency_index *index, struct id array,
				    const struct job_array *range);
/* Let only the `count`th prerequisite that ends from now on, or a failure, make `job` dirty. */
void dependency_index_await(struct dependency_index *index, struct id job, uint32_t count);
/* Queue a dependent again, for example because it could not be evaluated yet. */
void dependency_index_mark_dirty(struct dependency_index *index, struct id job);
/* NULL if the job has no dependencies. */
struct dependent *dependency_index_find(const struct dependency_index *index, struct id job);
bool dependency_index_has_dependents(const struct dependency_index *index, struct id job);
/* The first of the edges to `job`, or NULL. */
const struct dependency_edge *dependency_index_first_edge(const struct dependency_index *index,
							  struct id job);
/* Returns false if no job is dirty. */
bool dependency_index_pop_dirty(struct dependency_index *index, struct id *job);

static inline bool dependency_index_has_dirty(const struct dependency_index *index)
{
	return !TAILQ_EMPTY(&index->dirty);
}
