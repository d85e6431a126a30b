/* Selects the jobs that RPC_JOBS lists. */
#pragma once

#include "core/proto/listing_page.h"
#include "sched/director/model/job_index.h"
#include "sched/shared/api/jobs.h"

struct director;
struct reply_target;

/* A page of the jobs that match its query, newest submission first unless `args` has another order.
 * Array elements are listed if `array` is their array's entry, if the query names a worker, or as `args`
 * says. The work is bounded, so with a selective filter the page may end early, even without rows.
 * Returns false if the request has been refused. */
bool job_listing_fill_page(struct director *d, struct listing_page *page,
			   const struct job_list_request *args, const struct job_entry *array,
			   const struct reply_target *reply);

/* The response to a request without a query, as from `witan top`: active jobs, then
 * ended ones if requested, newest first. If they exceed JOB_LISTING_ROWS_MAX, running jobs come
 * first and a quarter of the rows is reserved for ended jobs. */
void job_listing_fill_overview(struct director *d, struct listing_builder *listing,
			       const struct job_list_request *args);
