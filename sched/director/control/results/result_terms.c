/* Begins the terms of results, and tells when they end. */
#include "sched/director/control/results/result_terms.h"

#include "core/base/clock_step.h"
#include "core/base/minmax.h"
#include "sched/director/control/context.h"
#include "sched/director/control/role/running_time.h"
#include "sched/director/control/role/schema_upgrade.h"
#include "sched/director/control/role/wall_clock.h"

/* --- Ends --- */

/* For results that ended below SCHEMA_TERMS. The wall clock has to pass their expiry too, in case
 * the running time began while that was ahead. */
static uint64_t recorded_expiry_us(const struct director *d, const struct job_entry *entry)
{
	const struct array_state *array = job_index_as_array(&d->jobs, entry);
	const uint64_t keep_s = array ? array->results.keep_s : entry->results_keep_s;
	const uint64_t now_us = running_time_us(d);
	const uint64_t ahead_us = now_us - min_u64(now_us, wall_clock_expiry_us(d));

	return entry->ended_us + (keep_s > 0 ? keep_s : d->config.output_keep_s) * SECOND_US +
	       (ahead_us < CLOCK_STEP_MIN_US ? 0 : ahead_us);
}

/* By the record of a job or array, or that of an element which was read. */
static uint64_t own_end_us(const struct director *d, const struct job_entry *entry)
{
	if (!entry->ended || entry->results_until_s == UINT32_MAX)
		return UINT64_MAX;
	if (entry->results_until_s == 0)
		return recorded_expiry_us(d, entry);
	return entry->results_until_s * SECOND_US;
}

/* The earliest end of the terms that are, or are not, those of a read. An element has its array's. */
static uint64_t end_us(const struct director *d, const struct job_entry *entry, bool of_read)
{
	const struct array_state *array = job_index_parent_array(&d->jobs, entry);
	const bool has_own_term = entry->results_were_read || !array || !array->entry;
	uint64_t until_us = UINT64_MAX;

	if (has_own_term && entry->results_were_read == of_read)
		until_us = own_end_us(d, entry);
	if (array && array->entry && array->entry->results_were_read == of_read && entry->ended)
		until_us = min_u64(until_us, own_end_us(d, array->entry));
	return until_us;
}

uint64_t result_terms_end_us(const struct director *d, const struct job_entry *entry)
{
	return min_u64(end_us(d, entry, true), end_us(d, entry, false));
}

bool result_terms_have_confirmed(const struct director *d, const struct job_entry *entry)
{
	return running_time_us(d) > end_us(d, entry, true);
}

bool result_terms_have_expired(const struct director *d, const struct job_entry *entry)
{
	return running_time_us(d) > end_us(d, entry, false);
}

bool result_terms_expect_no_fetch(const struct director *d, const struct job_entry *entry)
{
	return (entry->recurs && entry->ended) || end_us(d, entry, true) != UINT64_MAX;
}

/* --- Terms that begin with a job's end --- */

static bool records_terms(const struct director *d)
{
	return schema_upgrade_committed(d) >= SCHEMA_TERMS;
}

static uint32_t choose_keep_s(const struct director *d, const struct job_entry *entry,
			      const struct job *job)
{
	const struct array_state *array = job_index_as_array(&d->jobs, entry);
	const bool may_have_files = array ? array->may_have_results || array->active.count > 0
					  : job_may_have_results(job);
	uint32_t keep_s = array ? array->results.keep_s : job->results.keep_s;

	if (keep_s == 0) /* no worker has reported an end */
		keep_s = d->has_output_keep_s ? (uint32_t)d->config.output_keep_s
					      : KEEP_UNTIL_FETCHED;
	if (keep_s == KEEP_UNTIL_FETCHED && (entry->recurs || !may_have_files))
		return TERM_S;
	return keep_s;
}

static void begin_term(struct director *d, const struct job_entry *entry, struct job *job)
{
	const uint32_t keep_s = choose_keep_s(d, entry, job);

	job->results.until_us = keep_s == KEEP_UNTIL_FETCHED
					? RESULTS_NO_TERM
					: running_time_stamp(d) + keep_s * SECOND_US;
}

/* The job is retried. An array's confirmation outlasts that, for the elements that had ended. */
static void void_term(const struct director *d, const struct job_entry *entry, struct job *job)
{
	if (job_is_array(job) && result_terms_have_confirmed(d, entry)) {
		job->results.confirmed_us = max_u64(job->results.confirmed_us, entry->ended_us);
		job->results.released_count = job->progress.succeeded + job->progress.failed;
	}
	job->results.until_us = 0;
	job->results.was_read = false;
}

const struct job *result_terms_observe(struct director *d, const struct job_entry *entry,
				       const struct job *job, struct job *copy)
{
	if (job->spec.exec_options.files.download.len == 0 ||
	    entry->ended == job_state_is_ended(job->state) || !records_terms(d))
		return job;
	*copy = *job;
	if (entry->ended)
		void_term(d, entry, copy);
	else if (!job_is_element(job))
		begin_term(d, entry, copy);
	return copy;
}

/* --- Terms that begin with a read --- */

static uint64_t read_term_us(enum results_read read)
{
	return (read == RESULTS_SENT ? SENT_TERM_S : TERM_S) * SECOND_US;
}

bool result_terms_change_with_read(const struct director *d, const struct job_entry *entry,
				   enum results_read read)
{
	const uint64_t until_us = result_terms_end_us(d, entry);

	if (!records_terms(d))
		return false;
	if (read == RESULTS_UNCONFIRMED) /* it does not shorten a longer output_keep_s */
		return until_us == UINT64_MAX;
	/* An entry rounds the end up to a second. */
	return running_time_us(d) + read_term_us(read) + SECOND_US < until_us;
}

void result_terms_begin_with_read(struct director *d, struct job *job, enum results_read read)
{
	must(job_state_is_ended(job->state));
	job->results.until_us = running_time_stamp(d) + read_term_us(read);
	job->results.was_read = true;
}
