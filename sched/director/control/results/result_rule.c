/* The rule for keeping result files. */
#include "sched/director/control/results/result_rule.h"

#include "core/base/minmax.h"
#include "sched/director/control/context.h"
#include "sched/director/control/results/inputs.h"
#include "sched/director/control/role/wall_clock.h"

const struct job_list *results_element_list(const struct array_state *array, uint32_t position)
{
	return position < ELEMENT_OUTCOME_COUNT ? &array->ended[position] : &array->to_retry;
}

uint32_t results_element_count(const struct array_state *array)
{
	return array_state_count_ended_records(array) + array->to_retry.count;
}

enum results_fate results_fate(const struct director *d, const struct job_entry *entry)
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

bool results_are_released(const struct director *d, const struct job_entry *entry)
{
	const enum results_fate fate = results_fate(d, entry);

	return fate == RESULTS_CONFIRMED || fate == RESULTS_DELETED;
}

/* `default_keep_s` applies if the record has none. */
static uint64_t expiry_us(const struct director *d, const struct job_entry *entry,
			  uint64_t default_keep_s)
{
	const struct array_state *own = job_index_as_array(&d->jobs, entry);
	const struct array_state *array = job_index_parent_array(&d->jobs, entry);
	const uint64_t keep_s = own ? own->results.keep_s : entry->results_keep_s;
	uint64_t ended_us = entry->ended_us;

	if (array && array->entry && !array->entry->ended)
		return UINT64_MAX;
	if (array && array->entry)
		ended_us = max_u64(ended_us, array->entry->ended_us);
	return ended_us + (keep_s > 0 ? keep_s : default_keep_s) * SECOND_US;
}

uint64_t results_expiry_us(const struct director *d, const struct job_entry *entry)
{
	return expiry_us(d, entry, d->config.output_keep_s);
}

static bool has_passed(const struct director *d, uint64_t wall_us)
{
	return wall_clock_expiry_us(d) > wall_us;
}

bool results_have_expired(const struct director *d, const struct job_entry *entry,
			  uint64_t default_keep_s)
{
	return has_passed(d, expiry_us(d, entry, default_keep_s));
}

bool results_await_owner(const struct director *d, const struct job_entry *entry)
{
	return results_fate(d, entry) == RESULTS_UNCLAIMED &&
	       !has_passed(d, results_expiry_us(d, entry));
}

bool results_stay_unpacked(const struct director *d, const struct job_entry *entry)
{
	if (!entry->has_unpacked || !entry->ended)
		return entry->has_unpacked;
	return results_fate(d, entry) != RESULTS_DELETED &&
	       !has_passed(d, results_expiry_us(d, entry));
}

bool results_await_dependent(const struct director *d, const struct job_entry *entry)
{
	return (entry->state == JOB_DONE || entry->state == JOB_EXECUTED) &&
	       inputs_has_dependents(d, entry);
}

bool results_are_promised(const struct director *d, const struct job_entry *entry)
{
	return results_await_owner(d, entry) || results_await_dependent(d, entry);
}
