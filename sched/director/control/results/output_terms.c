/* Begins the term of an array's unread output, and tells when it ends. */
#include "sched/director/control/results/output_terms.h"

#include "core/base/minmax.h"
#include "sched/api/files.h"
#include "sched/director/control/context.h"
#include "sched/director/control/results/result_records.h"
#include "sched/director/control/role/running_time.h"
#include "sched/director/control/role/schema_upgrade.h"

static bool has_expired(const struct director *d, const struct array_state *array)
{
	const uint64_t until_us = array->results.output_until_us;

	return array->entry && array->entry->ended && until_us != 0 &&
	       running_time_us(d) > until_us;
}

static uint64_t released_us(const struct array_state *array)
{
	return max_u64(array->results.output_released_us, array->taken_us);
}

bool output_terms_is_needed(const struct director *d, const struct job_entry *entry)
{
	const struct array_state *array = job_index_as_array(&d->jobs, entry);

	if (array)
		return array->last_output_us > released_us(array) && !has_expired(d, array) &&
		       results_fate(d, entry) != RESULTS_DELETED;
	if (entry->unread_kib == 0)
		return false;
	array = job_index_parent_array(&d->jobs, entry);
	if (!array || !entry->ended)
		return true;
	return entry->ended_us > released_us(array) && !has_expired(d, array) &&
	       results_fate(d, entry) != RESULTS_DELETED;
}

static void begin_term(struct director *d, const struct array_state *array, struct job *job)
{
	const uint32_t keep_s = array->results.keep_s;
	const bool is_default = keep_s == 0 || keep_s == KEEP_UNTIL_FETCHED;

	/* An array that fails or is aborted can end before its elements. */
	if ((array->last_output_us > 0 || array->active.count > 0) &&
	    schema_upgrade_committed(d) >= SCHEMA_TERMS)
		job->results.output_until_us =
			running_time_stamp(d) + (is_default ? TERM_S : keep_s) * SECOND_US;
}

/* The array is retried. Output that has expired stays cache. */
static void void_term(const struct director *d, const struct array_state *array, struct job *job)
{
	if (has_expired(d, array))
		job->results.output_released_us =
			max_u64(job->results.output_released_us, array->last_output_us);
	job->results.output_until_us = 0;
	job->results.is_output_unwanted = false;
	job->progress.is_unread = true;
}

const struct job *output_terms_observe(struct director *d, const struct job_entry *entry,
				       const struct job *job, struct job *copy)
{
	const struct array_state *array =
		job_is_array(job) ? job_index_as_array(&d->jobs, entry) : NULL;

	if (!array)
		return job;
	const bool has_taken =
		array->last_output_us > 0 && array->taken_us > job->results.output_released_us;
	const bool ends_or_resumes = entry->ended != job_state_is_ended(job->state);

	if (!has_taken && !ends_or_resumes)
		return job;
	*copy = *job;
	if (has_taken)
		copy->results.output_released_us = array->taken_us;
	if (ends_or_resumes && entry->ended)
		void_term(d, array, copy);
	else if (ends_or_resumes)
		begin_term(d, array, copy);
	return copy;
}
