/* Request handlers that list, show and wait for jobs. */
#include "core/base/must.h"
#include "sched/director/control/arrays/element_cost.h"
#include "sched/director/control/context.h"
#include "sched/director/control/jobs/job_lookup.h"
#include "sched/director/control/jobs/job_watch.h"
#include "sched/director/control/reply.h"
#include "sched/director/control/txn.h"
#include "sched/director/rpc/job_actions.h"
#include "sched/director/rpc/job_attempts.h"
#include "sched/director/rpc/job_listing.h"
#include "sched/director/rpc/job_rows.h"
#include "sched/director/rpc/paging.h"
#include "sched/shared/api/job_columns.h"
#include "sched/shared/api/jobs.h"

/* The elements of a table are told apart by their values. The page must be empty. */
static void show_values(const struct director *d, struct listing_page *page,
			const struct rpc_request *request, const struct job_entry *array)
{
	struct job job;

	if (txn_read_job(d, array, &job) != OK || job.spec.columns.len == 0)
		return;
	listing_fini(&page->listing);
	const char *error = listing_page_init(page, request, &job_list_with_values_view);
	must(!error);
}

/* Returns false if the request has been refused. */
static bool fill_page(struct director *d, struct listing_page *page,
		      const struct rpc_request *request, const struct job_list_request *args,
		      const struct reply_target *reply)
{
	const struct job_entry *array = NULL;
	const char *error = NULL;

	if (strlen(page->query.array) > JOB_REF_LEN)
		error = "the array filter is not a job id";
	else if (page->query.array[0] && (args->expands_arrays || args->jobs.len > 0))
		error = "the array filter cannot be combined with a list of jobs";
	else if (page->query.worker[0] && args->expands_arrays)
		error = "the worker filter cannot select whole arrays";
	else if (page->query.array[0] && !(array = job_lookup(d, page->query.array, reply)))
		return false;
	else if (array && !job_index_as_array(&d->jobs, array))
		error = "cannot list the job's elements: it is not an array";
	else if (array)
		show_values(d, page, request, array);
	if (!error)
		return job_listing_fill_page(d, page, args, array, reply);
	reply_refuse(d, reply, EXIT_USAGE, error);
	return false;
}

static const struct column_view *list_view(const struct director *d,
					   const struct job_list_request *args)
{
	if (args->expands_arrays)
		return &job_list_expanded_view;
	return d->jobs.arrays.by_id.count > 0 ? &job_list_with_arrays_view : &job_list_view;
}

void rpc_handle_job_list(struct director *d, const struct rpc_request *request,
			 const struct reply_target *reply)
{
	struct job_list_request args;
	struct listing_page page;

	if (job_list_request_decode(request->arguments, &args) != OK) {
		reply_error(reply, EXIT_USAGE, ERROR_MALFORMED_REQUEST, d->outbox);
		return;
	}
	if (!rpc_page_begin(d, &page, request, list_view(d, &args), reply))
		return;
	if (!page.has_query) {
		job_listing_fill_overview(d, &page.listing, &args);
	} else if (!fill_page(d, &page, request, &args, reply)) {
		listing_fini(&page.listing);
		return;
	}
	reply_listing(d, reply, &page.listing);
}

void rpc_handle_job_show(struct director *d, const struct rpc_request *request,
			 const struct reply_target *reply)
{
	char prefix[JOB_REF_LEN + 1];
	struct listing_builder listing;
	AUTO_JOB_VIEW view = {0};

	if (!DECODE_OR_REFUSE(d, request, reply, job_request_decode, prefix))
		return;
	if (!job_lookup_view(d, prefix, &view, reply))
		return;
	job_view_present(d, &view);
	const struct job_entry *entry = view.entry;
	const struct job job = view.job;

	if (request->method == RPC_JOB_ATTEMPTS) {
		job_attempts_listing(d, request, entry, &job, &listing);
	} else if (request->method == RPC_JOB_STEPS) {
		const bool may_skip = job_actions_allow_skip(d, entry, &job, &reply->caller);

		listing_init_view(&listing, &step_list_view, request, FRAME_MAX / 2);
		for (uint32_t i = 0; i < job_spec_step_count(&job.spec); i++)
			job_rows_add_step(d, &listing, &job, i, may_skip);
	} else {
		listing_init_view(&listing, &job_detail_view, request, FRAME_MAX / 16 * 15);
		job_rows_add(d, &listing, entry, &job, &reply->caller);
		if (job_is_array(&job))
			element_cost_add(d, entry, ELEMENT_COST_READ);
	}
	reply_listing(d, reply, &listing);
}

void rpc_handle_job_wait(struct director *d, const struct rpc_request *request,
			 const struct reply_target *reply)
{
	struct job_wait_request args;
	AUTO_JOB_VIEW view = {0};

	if (!DECODE_OR_REFUSE(d, request, reply, job_wait_request_decode, &args))
		return;
	/* Clients that follow an array's output ask without a cursor, and take an element that is
	 * found for one that will have output. */
	if (args.cursor == 0) {
		const struct job_entry *entry = job_lookup(d, args.prefix, reply);

		if (entry)
			job_watch_add(d, entry->id, &args, reply);
	} else if (job_lookup_view(d, args.prefix, &view, reply)) {
		job_watch_add(d, view.job.id, &args, reply);
	}
}
