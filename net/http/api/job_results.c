/* The operation that streams the result files of a job or array. */
#include <stdio.h>

#include "net/http/api/jobs.h"
#include "sched/api/results_reader.h"

struct results_call {
	struct results_request request;
	struct results_page page;
	uint32_t source; /* in the page */
	struct results_reader reader;
};

static void continue_stream(struct exchange *x);

static bool begin_stream(struct api_call *call)
{
	const struct results_call *r = call->state;
	char disposition[64];

	snprintf(disposition, sizeof(disposition), "attachment; filename=\"%.8s.tar\"",
		 id_text(r->page.job).s);
	exchange_add_header(call->x, "Content-Disposition", disposition);
	return api_stream_begin(call);
}

static void next_source(struct results_call *r)
{
	r->source++;
	r->reader = RESULTS_READER_START;
}

/* An attempt that was killed may have saved nothing. That must not withhold the others' files. */
static bool skip_if_unsuccessful(struct api_call *call)
{
	struct results_call *r = call->state;

	if (r->reader.offset > 0 || r->page.sources[r->source].succeeded)
		return false;
	next_source(r);
	continue_stream(call->x);
	return true;
}

static bool on_read_failure(struct api_call *call, const struct rpc_response *response)
{
	return response->kind == RPC_ERROR_NOT_FOUND && skip_if_unsuccessful(call);
}

static void on_chunk(struct api_call *call, struct bytes body)
{
	struct results_call *r = call->state;
	struct bytes entries;

	r->reader.changed_only = call->streaming;
	if (results_reader_take(&r->reader, body, &entries) != OK) {
		if (!skip_if_unsuccessful(call))
			api_fail(call, 404, NULL, RESULTS_NOT_SAVED);
		return;
	}
	if (r->reader.offset == r->reader.end)
		next_source(r);
	if (call->streaming || begin_stream(call))
		exchange_stream_write(call->x, entries, continue_stream);
}

static void on_page(struct api_call *call, struct bytes body)
{
	struct results_call *r = call->state;

	r->source = 0;
	r->reader = RESULTS_READER_START;
	if (results_page_decode(body, &r->page) != OK)
		api_fail_bad_response(call);
	else if (r->page.download.len == 0)
		api_fail(call, 404, NULL, "the job kept no files; submit it with `download`");
	else if (r->page.forgotten > 0)
		api_fail(call, 409, NULL,
			 "%u elements have left the job history; request the others as ID.INDEX",
			 r->page.forgotten);
	else
		continue_stream(call->x);
}

static void request_page(struct api_call *call)
{
	const struct results_call *r = call->state;

	call->node = id_none;
	call->failed = NULL;
	api_rpc(call, RPC_JOB_RESULTS, results_request_encode(&r->request, api_arguments(call)),
		on_page);
}

static void continue_stream(struct exchange *x)
{
	struct api_call *call = x->state;
	struct results_call *r = call->state;

	if (r->source < r->page.count) {
		call->node = r->page.sources[r->source].worker;
		call->failed = on_read_failure;
		results_reader_encode(&r->page.sources[r->source], r->reader.offset,
				      api_arguments(call));
		api_rpc(call, RPC_OUTPUT, OK, on_chunk);
	} else if (r->page.cursor > r->request.cursor) {
		id_format(r->page.job, r->request.prefix);
		r->request.cursor = r->page.cursor;
		request_page(call);
	} else if (call->streaming) {
		exchange_stream_write(x, results_trailer(), NULL);
		exchange_stream_end(x, true);
	} else {
		api_fail(call, 404, NULL, RESULTS_NOT_SAVED);
	}
}

static void get_files(struct api_call *call)
{
	struct results_call *r = api_state_new(call, sizeof(*r), NULL);

	if (jobs_read_reference(call, r->request.prefix))
		request_page(call);
}

const struct api_operation api_job_files = {
	.id = "getJobFiles",
	.summary = "Download the result files of an ended job or array",
	.description = "One tar archive, in which a later entry replaces an earlier one of the "
		       "same name. Its content comes from the job and is not checked. If a worker "
		       "fails, the transfer breaks off.",
	.handler = get_files,
	.rpc = RPC_JOB_RESULTS,
	.response_type = "application/x-tar",
};
