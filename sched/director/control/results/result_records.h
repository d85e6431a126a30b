/* What the records of a job, an element or an array say about its result files. */
#pragma once

#include "sched/director/model/job_index.h"

struct director;

/* The elements whose records remain, and that may have results: the ended ones, and those that keep
 * theirs until a retry reaches them. */
#define RESULTS_ELEMENT_LISTS (ELEMENT_OUTCOME_COUNT + 1u)
const struct job_list *results_element_list(const struct array_state *array, uint32_t position);
uint32_t results_element_count(const struct array_state *array);

/* Whether the entry alone tells where the job's results are: in its last attempt's archive. */
static inline bool results_are_in_last_attempt(const struct job_entry *entry)
{
	return !entry->has_steps && !entry->has_checkpoint && !id_is_none(entry->worker_id);
}

/* That of its own record, or of its array's. Results are confirmed once the term of a read ends. */
enum results_fate results_fate(const struct director *d, const struct job_entry *entry);
/* They are confirmed or deleted. */
bool results_are_settled(const struct director *d, const struct job_entry *entry);
