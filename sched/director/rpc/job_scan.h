/* Fills one page of a job listing within a budget of work. The two directions share this. */
#pragma once

#include "sched/director/rpc/job_filter.h"

struct reply_target;

struct job_scan {
	struct job_filter filter;
	struct listing_page *page;
	struct bytes key; /* of the current job; the direction's scan owns and updates it */
};

/* Makes `key` the scan's key, and copies the request's cursor to it if there is one. Returns false if
 * the request has been refused. */
bool job_scan_begin(struct director *d, struct job_scan *scan, void *key, size_t key_size,
		    const struct reply_target *reply);
/* Ends the page once its budget is spent. */
bool job_scan_may_continue(struct job_scan *scan);
/* Offers the job at the current key to the page. `view` is NULL for a job that does not match. */
void job_scan_offer(struct job_scan *scan, const struct job_view *view);
