/* Combines an element's record with its array's. */
#include "sched/director/control/results/result_records.h"

#include "sched/director/control/context.h"
#include "sched/director/control/results/result_terms.h"

const struct job_list *results_element_list(const struct array_state *array, uint32_t position)
{
	return position < ELEMENT_OUTCOME_COUNT ? &array->ended[position] : &array->to_retry;
}

uint32_t results_element_count(const struct array_state *array)
{
	return array_state_count_ended_records(array) + array->to_retry.count;
}

static enum results_fate recorded_fate(const struct director *d, const struct job_entry *entry)
{
	const struct array_state *own = job_index_as_array(&d->jobs, entry);
	const struct array_state *array = job_index_parent_array(&d->jobs, entry);

	if (own && entry->results_fate == RESULTS_UNCLAIMED && results_element_count(own) == 0)
		return RESULTS_ABSENT;
	if (!array || entry->results_fate == RESULTS_ABSENT)
		return entry->results_fate;
	if (entry->ended_us <= array->results.deleted_us)
		return RESULTS_DELETED;
	if (entry->results_fate == RESULTS_UNCLAIMED &&
	    entry->ended_us <= array->results.confirmed_us)
		return RESULTS_CONFIRMED;
	return entry->results_fate;
}

enum results_fate results_fate(const struct director *d, const struct job_entry *entry)
{
	const enum results_fate fate = recorded_fate(d, entry);

	if (fate == RESULTS_UNCLAIMED && result_terms_have_confirmed(d, entry))
		return RESULTS_CONFIRMED;
	return fate;
}

bool results_are_settled(const struct director *d, const struct job_entry *entry)
{
	const enum results_fate fate = results_fate(d, entry);

	return fate == RESULTS_CONFIRMED || fate == RESULTS_DELETED;
}
