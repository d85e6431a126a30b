/* Selects the jobs that RPC_JOBS lists. */
#include "sched/director/rpc/job_listing.h"

#include "sched/director/control/context.h"
#include "sched/director/control/jobs/retention.h"
#include "sched/director/control/txn.h"
#include "sched/director/rpc/job_rows.h"
#include "sched/director/rpc/job_scan_backward.h"
#include "sched/director/rpc/job_scan_forward.h"

/* Of such elements, an array knows only the outcome. They have no results. */
static uint32_t count_forgotten_elements(const struct director *d, const struct job_filter *filter)
{
	const struct array_progress *progress =
		&job_index_as_array(&d->jobs, filter->array)->progress;
	uint32_t count = 0;

	if (filter->query->uses_result_quota)
		return 0;
	if (filter->states & 1u << JOB_DONE)
		count += progress->succeeded;
	if (filter->states & (1u << JOB_FAILED | 1u << JOB_ABORTED))
		count += progress->failed - progress->cancelled_count;
	if (filter->states & 1u << JOB_CANCELLED)
		count += progress->cancelled_count;
	return count;
}

bool job_listing_fill_page(struct director *d, struct listing_page *page,
			   const struct job_list_request *args, const struct job_entry *array,
			   const struct reply_target *reply)
{
	struct job_scan scan = {.page = page};

	job_filter_init(&scan.filter, d, &page->query, args, array);
	page->listing.history_start_us = retention_history_start_us(d);
	if (args->expands_arrays || args->jobs.len > 0)
		return job_scan_forward(d, &scan, reply);
	if (!job_scan_backward(d, &scan, reply))
		return false;
	/* The last page counts them, because more can leave the history until then. */
	if (array && !listing_page_has_ended(page))
		page->listing.forgotten_count = count_forgotten_elements(d, &scan.filter);
	return true;
}

/* --- The overview --- */

/* Adds nothing for array elements and uncommitted submissions. */
static void add_job_row(struct director *d, struct listing_builder *listing,
			const struct job_entry *entry)
{
	struct job job;

	if (entry->pending_submit || job_index_parent_array(&d->jobs, entry) ||
	    txn_read_job(d, entry, &job) != OK)
		return;
	job_rows_add(d, listing, entry, &job, NULL);
}

/* Find running jobs through their workers, because the active list may hold a million queued
 * ones. Returns how many of the `left` rows remain. */
static uint32_t add_running_rows(struct director *d, struct listing_builder *listing, uint32_t left)
{
	for (uint32_t i = 0; i < d->workers.count; i++)
		for (const struct job_entry *entry = worker_jobs_first(d->workers.entries[i]);
		     entry && left > 0; entry = worker_jobs_next(entry), left--)
			add_job_row(d, listing, entry);
	return left;
}

static void add_failed_rows(struct director *d, struct listing_builder *listing, uint32_t left)
{
	for (const struct job_entry *entry = job_list_last(&d->jobs.ended); entry && left > 0;
	     entry = job_list_prev(entry)) {
		if (entry->state != JOB_FAILED && entry->state != JOB_ABORTED)
			continue;
		add_job_row(d, listing, entry);
		left--;
	}
}

void job_listing_fill_overview(struct director *d, struct listing_builder *listing,
			       const struct job_list_request *args)
{
	uint32_t left = args->limit && args->limit < JOB_LISTING_ROWS_MAX ? args->limit
									  : JOB_LISTING_ROWS_MAX;
	uint32_t ended = 0;

	if (args->failed_only) {
		add_failed_rows(d, listing, left);
		return;
	}
	if (args->all && left == JOB_LISTING_ROWS_MAX)
		ended = d->jobs.ended.count < left / 4 ? d->jobs.ended.count : left / 4;
	bool truncated = left == JOB_LISTING_ROWS_MAX && d->jobs.active.count > left - ended;
	left -= ended;
	if (truncated)
		left = add_running_rows(d, listing, left);
	for (const struct job_entry *entry = job_list_last(&d->jobs.active); entry && left > 0;
	     entry = job_list_prev(entry)) {
		if (truncated && entry->worker)
			continue;
		add_job_row(d, listing, entry);
		left--;
	}
	left += ended;
	for (const struct job_entry *entry = args->all ? job_list_last(&d->jobs.ended) : NULL;
	     entry && left > 0; entry = job_list_prev(entry), left--)
		add_job_row(d, listing, entry);
}
