/* Tells a client where to read a job's result files. */
#include "sched/api/files.h"
#include "sched/director/control/access/authorize.h"
#include "sched/director/control/context.h"
#include "sched/director/control/jobs/job_lookup.h"
#include "sched/director/control/reply.h"
#include "sched/director/rpc/handlers.h"

/* Indexes examined for one page, which bounds the time that it takes. */
#define INDEXES_PER_PAGE 2048u

static void add_job(const struct director *d, struct results_page *page, const struct job *job)
{
	struct result_source *source = &page->sources[page->count];

	for (page->count += result_sources_list(job, source); source < &page->sources[page->count];
	     source++)
		result_copies_locate(d, job, source);
}

static void add_elements(struct director *d, struct results_page *page, const struct job *array,
			 uint32_t cursor)
{
	const struct job_array *range = &array->spec.array;
	uint32_t index = job_array_contains(range, cursor) ? cursor : range->first, found = 0;
	struct job element;

	for (uint32_t n = 0; n < INDEXES_PER_PAGE && index <= range->last &&
			     page->count + STEPS_MAX <= RESULT_SOURCES_MAX;
	     n++) {
		struct job_entry *entry =
			job_index_find(&d->jobs, job_array_element_id(array->id, index));
		const uint32_t earlier_count = page->count;

		if (entry && txn_read_job(d, entry, &element) == OK) {
			add_job(d, page, &element);
			found++;
		}
		page->not_run += page->count == earlier_count;
		index = job_array_next(range, index);
	}
	/* The rest of a cancelled array never started. */
	if (index <= range->last && (found > 0 || index <= array->progress.next_index))
		page->cursor = index;
	else if (index <= range->last)
		page->not_run += job_array_count(range) - job_array_position(range, index);
	page->forgotten = array->progress.succeeded + array->progress.failed;
	if (page->forgotten > 0) /* they cannot be told apart, and the download fails anyway */
		page->not_run = 0;
}

static void send_page(struct director *d, const struct job *job, uint32_t cursor,
		      const struct reply_target *reply)
{
	struct results_page page = {.job = job->id,
				    .download = job->spec.exec_options.files.download};

	if (d->wall_us > job->submitted_us)
		page.age_us = d->wall_us - job->submitted_us;
	if (page.download.len > 0 && job_is_array(job))
		add_elements(d, &page, job, cursor);
	else if (page.download.len > 0)
		add_job(d, &page, job);
	reply_body(reply, ENCODE_BODY(d, results_page_encode, &page), d->outbox);
}

void rpc_handle_job_results(struct director *d, const struct rpc_request *request,
			    const struct reply_target *reply)
{
	struct results_request args;
	struct job job;

	if (!DECODE_OR_REFUSE(d, request, reply, results_request_decode, &args))
		return;
	struct job_entry *entry = job_lookup(d, args.prefix, reply);

	if (!entry || !authorize_read_own_job(d, entry, &job, reply))
		return;
	if (!job_state_is_ended(job.state))
		reply_conflict(d, reply, "the job has not ended; `witan job wait` waits for it");
	else
		send_page(d, &job, args.cursor, reply);
}
