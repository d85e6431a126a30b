/* The operations of a client that takes an array's files or output as its elements end. */
#include "net/http/api/jobs.h"
#include "net/http/api/operations.h"
#include "net/http/api/render.h"
#include "net/http/api/value.h"
#include "sched/shared/api/column_reader.h"
#include "sched/shared/api/files.h"
#include "sched/shared/api/job_columns.h"

/* Leaves room for the next end, and for AWAITED_END_NONE. */
#define TAKEN_MAX (UINT32_MAX - 2)

struct reader_call {
	struct results_request request;
	bool has_ended;
};

static void respond(struct api_call *call)
{
	api_respond(call, json_incref(call->result));
}

static void on_page(struct api_call *call, struct bytes body)
{
	struct results_page page;

	if (results_page_decode(body, &page) != OK) {
		api_fail_bad_response(call);
		return;
	}
	if (page.receipt != 0 && page.download.len > 0)
		json_object_set_new(call->result, "files_receipt", value_from_u64(page.receipt));
	respond(call);
}

/* The results were deleted, or the array has been retried just now. */
static bool on_page_failure(struct api_call *call, const struct rpc_response *response)
{
	if (response->kind != RPC_ERROR_NOT_FOUND && response->kind != RPC_ERROR_CONFLICT)
		return false;
	respond(call);
	return true;
}

static void on_announced(struct api_call *call, struct bytes body)
{
	struct reader_call *r = call->state;

	(void)body;
	if (!r->has_ended) {
		respond(call);
		return;
	}
	r->request.awaited_end = 0;
	call->failed = on_page_failure;
	api_rpc(call, RPC_JOB_RESULTS, results_request_encode(&r->request, api_arguments(call)),
		on_page);
}

/* The number of the end that the client awaits, or `none` if it takes nothing of this kind. */
static uint32_t awaited_end(const struct api_call *call, const char *field, uint32_t none)
{
	const struct reader_call *r = call->state;

	if (r->has_ended || !value_has(call->input, field))
		return none;
	return value_u32(call->input, field, 0) + 1;
}

static void on_job(struct api_call *call, struct bytes body)
{
	struct reader_call *r = call->state;
	AUTO_TABLE table = {0};

	if (table_decode(body, &table) != OK || table.row_count == 0) {
		api_fail_bad_response(call);
		return;
	}
	json_t *job = api_row_source(&table, 0, &job_schema);
	const uint64_t ended_us = column_read(&table, 0, &job_columns[JOB_COLUMN_ENDED]).number;

	r->has_ended = value_has(job, "succeeded") &&
		       column_read(&table, 0, &job_columns[JOB_COLUMN_ARRAY_RUNNING]).number == 0;
	id_format(value_id(job, "id"), r->request.prefix);
	call->result = json_pack("{s:o,s:b,s:o*}", "job", job, "ended", r->has_ended,
				 "output_receipt", r->has_ended ? value_from_u64(ended_us) : NULL);
	r->request.confirms = true;
	r->request.awaited_end = awaited_end(call, "files_taken", AWAITED_END_NONE);
	r->request.awaited_output = awaited_end(call, "output_taken", 0);
	r->request.has_missed_output = value_bool(call->input, "output_missed");
	api_rpc(call, RPC_JOB_RESULTS, results_request_encode(&r->request, api_arguments(call)),
		on_announced);
}

static void put_reader(struct api_call *call)
{
	char job[JOB_REF_LEN + 1];

	api_state_new(call, sizeof(struct reader_call), NULL);
	if (jobs_read_reference(call, job))
		api_rpc(call, RPC_JOB, job_request_encode(job, api_arguments(call)), on_job);
}

static API_SCHEMA(position_schema, "ReaderPosition", NULL,
		  FIELD("files_taken", INTEGER,
			"The number of ended elements whose files are confirmed, or cannot be. At "
			"its quota, the array waits for the others instead of failing",
			.max = TAKEN_MAX),
		  FIELD("output_taken", INTEGER,
			"The number of ended elements whose output is read, and so becomes cache. "
			"The array waits while the others have much",
			.max = TAKEN_MAX),
		  FIELD("output_missed", BOOL,
			"Some of that output has not been read, so none of it becomes cache yet"));

static API_SCHEMA(progress_schema, "ReaderProgress", NULL,
		  FIELD("job", OBJECT, "The array", .schema = &job_schema, .required = true),
		  FIELD("ended", BOOL, "It has ended, and no element runs", .required = true),
		  FIELD("files_receipt", INTEGER, "Once it has ended: for `files/confirm`"),
		  FIELD("output_receipt", INTEGER, "Once it has ended: for `output/confirm`"));

const struct api_operation api_job_reader = {
	.id = "putArrayReader",
	.summary = "Say how many of an array's ended elements its owner has taken",
	.description = "Repeat it every few seconds, because a new director does not know the "
		       "position. The reader leaves with an empty body, with the response that "
		       "reports the end, or after an hour of silence.",
	.handler = put_reader,
	.rpc = RPC_JOB_RESULTS,
	.body = &position_schema,
	.response = &progress_schema,
	.repeatable = true,
};

static void confirm_output(struct api_call *call)
{
	struct results_release_request request = {.receipt = value_u64(call->input, "receipt", 0),
						  .read = RESULTS_UNCONFIRMED};

	if (jobs_read_reference(call, request.prefix))
		api_forward(call, results_release_request_encode(&request, api_arguments(call)));
}

static API_SCHEMA(receipt_schema, NULL, NULL,
		  FIELD("receipt", INTEGER,
			"The `output_receipt` from before the read. The request fails if the job "
			"has run again since",
			.required = true));

const struct api_operation api_job_output_confirm = {
	.id = "confirmArrayOutput",
	.summary = "Confirm that an ended array's owner has read all of its output",
	.description = "The output is then cache, and counts towards no quota. Fails with 409 for "
		       "a wrong receipt, and for anyone but the owner.",
	.handler = confirm_output,
	.rpc = RPC_OUTPUT_RELEASE,
	.query = &receipt_schema,
	.repeatable = true,
};
