/* Operations on maintenance windows. */
#include "sched/shared/api/windows.h"

#include <string.h>

#include "core/base/minmax.h"
#include "net/http/api/operations.h"
#include "net/http/api/page.h"
#include "net/http/api/value.h"

static API_LISTING_SCHEMA(window_schema, "Window", NULL, WINDOW_COLUMNS, &window_view);
static API_LISTING_SCHEMA(window_job_schema, "WindowJob", NULL, WINDOW_JOB_COLUMNS,
			  &window_job_view);

const struct api_operation api_window_list = {
	.id = "listWindows",
	.summary = "List the maintenance windows",
	.handler = page_list,
	.rpc = RPC_WINDOWS,
	.query = &page_schema,
	.response = &window_schema,
	.is_list = true,
};

static void list_jobs(struct api_call *call)
{
	struct window_name request;

	memcpy(request.name, call->name, sizeof(request.name));
	page_request(call, window_name_encode(&request, api_arguments(call)),
		     page_query(call, API_PAGE_MAX), api_respond_result);
}

const struct api_operation api_window_jobs = {
	.id = "listWindowJobs",
	.summary = "List the jobs that may still run when a window begins, or that run during it",
	.handler = list_jobs,
	.rpc = RPC_WINDOW_JOBS,
	.query = &page_schema,
	.response = &window_job_schema,
	.is_list = true,
};

static API_SCHEMA(change_schema, "WindowChange", NULL,
		  FIELD("start_at", TIME,
			"When it begins. By itself, this moves the whole window."),
		  FIELD("end_at", TIME, "When it ends"),
		  FIELD("length_s", INTEGER, "How long it lasts, instead", .min = 1,
			.max = WINDOW_LENGTH_MAX_US / 1000000),
		  FIELD("workers", STRING, "Their names", .list = true, .min = 1,
			.max = NAME_MAX_LEN, .min_items = 1, .max_items = WINDOW_WORKERS_MAX),
		  FIELD("all", BOOL, "Select all workers instead, including those that join later"),
		  FIELD("reason", STRING, "Shown to everyone", .max = WINDOW_REASON_MAX));

static API_SCHEMA(add_schema, "WindowRequest", &change_schema,
		  FIELD("name", STRING, "Its name", .required = true, .min = 1,
			.max = NAME_MAX_LEN));

static uint32_t given_fields(const json_t *input)
{
	uint32_t fields = 0;

	if (value_has(input, "start_at"))
		fields |= WINDOW_FIELD_START;
	if (value_has(input, "end_at"))
		fields |= WINDOW_FIELD_END;
	if (value_has(input, "length_s"))
		fields |= WINDOW_FIELD_LENGTH;
	if (value_has(input, "workers") || value_bool(input, "all"))
		fields |= WINDOW_FIELD_WORKERS;
	if (value_has(input, "reason"))
		fields |= WINDOW_FIELD_REASON;
	return fields;
}

static void change_window(struct api_call *call)
{
	const json_t *input = call->input;
	struct window_request request = {.action = (enum window_action)call->operation->action,
					 .fields = given_fields(input),
					 /* 0 would mean now. */
					 .start_us = max_u64(value_time_us(input, "start_at"), 1),
					 .end_us = value_time_us(input, "end_at"),
					 .length_us = 1000000 * value_u64(input, "length_s", 0)};
	AUTO_BUFFER workers = BUFFER_INIT(FRAME_MAX);

	if (value_bool(input, "all") && value_has(input, "workers")) {
		api_fail(call, 400, "workers", "give either `workers`, or `all`");
		return;
	}
	if (request.action == WINDOW_ACTION_ADD)
		value_copy(input, "name", request.name, sizeof(request.name));
	else
		memcpy(request.name, call->name, sizeof(request.name));
	value_copy(input, "reason", request.reason, sizeof(request.reason));
	enum err err = value_encode_strings(json_object_get(input, "workers"), &workers);

	request.workers = buffer_bytes(&workers);
	if (err == OK)
		err = window_request_encode(&request, api_arguments(call));
	api_forward(call, err);
}

#define ACTION(name)                                                                               \
	.handler = change_window, .rpc = RPC_WINDOW_CHANGE, .action = WINDOW_ACTION_##name

const struct api_operation api_window_add = {
	ACTION(ADD),
	.id = "addWindow",
	.summary = "Announce a maintenance window",
	.body = &add_schema,
};

const struct api_operation api_window_set = {
	ACTION(SET),
	.id = "updateWindow",
	.summary = "Change the given fields of a maintenance window",
	.body = &change_schema,
};

const struct api_operation api_window_cancel = {
	ACTION(CANCEL),
	.id = "cancelWindow",
	.summary = "Cancel a maintenance window, or end it early",
};
