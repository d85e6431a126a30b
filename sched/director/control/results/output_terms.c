/* Begins the term of an array's unread output, and tells when it ends. */
#include "sched/director/control/results/output_terms.h"

#include "core/base/clock_step.h"
#include "core/base/minmax.h"
#include "sched/director/control/context.h"
#include "sched/director/control/results/result_records.h"
#include "sched/director/control/role/running_time.h"
#include "sched/director/control/role/schema_upgrade.h"
#include "sched/director/control/stamps.h"
#include "sched/shared/api/files.h"

static bool has_expired(const struct director *d, const struct array_state *array)
{
	const uint64_t until_us = array->results.output_until_us;

	return array->entry && array->entry->ended && until_us != 0 &&
	       running_time_us(d) > until_us;
}

/* A stamp from before the clock was set back would also cover elements that have yet to end. */
static bool is_ahead(const struct director *d, uint64_t stamp_us)
{
	return stamp_us > max_u64(d->wall_us, txn_last_stamp(d)) + CLOCK_STEP_MIN_US;
}

static uint64_t released_us(const struct director *d, const struct array_state *array)
{
	const uint64_t recorded_us = array->results.output_released_us;
	const bool is_valid = array->results.is_output_unwanted || !is_ahead(d, recorded_us);

	return max_u64(is_valid ? recorded_us : 0, array->taken_us);
}

bool output_terms_is_needed(const struct director *d, const struct job_entry *entry)
{
	const struct array_state *array = job_index_as_array(&d->jobs, entry);

	if (array)
		return array->last_output_us > released_us(d, array) && !has_expired(d, array) &&
		       results_fate(d, entry) != RESULTS_DELETED;
	if (entry->unread_kib == 0)
		return false;
	array = job_index_parent_array(&d->jobs, entry);
	if (!array || !entry->ended)
		return true;
	return entry->ended_us > released_us(d, array) && !has_expired(d, array) &&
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
	const bool is_outdated = array->last_output_us > 0 && !job->results.is_output_unwanted &&
				 released_us(d, array) != job->results.output_released_us;
	const bool ends_or_resumes = entry->ended != job_state_is_ended(job->state);

	if (!is_outdated && !ends_or_resumes)
		return job;
	*copy = *job;
	if (is_outdated)
		copy->results.output_released_us = released_us(d, array);
	if (ends_or_resumes && entry->ended)
		void_term(d, array, copy);
	else if (ends_or_resumes)
		begin_term(d, array, copy);
	return copy;
}
