/* Operations that show what jobs and workers use. */
#include "sched/shared/api/usage.h"

#include "net/http/api/operations.h"
#include "net/http/api/page.h"
#include "net/http/api/value.h"
#include "sched/shared/api/activity_columns.h"
#include "sched/shared/job/arrays/array.h"
#include "sched/shared/job/records/attempt_history.h"

static API_SCHEMA(query_schema, NULL, &page_schema,
		  FIELD("by", STRING, "What to group by: " USAGE_BY_RULE " (default: owner)",
			.max = NAME_MAX_LEN),
		  FIELD("since", TIME, "Only from the day, in UTC, that contains this time"),
		  FIELD("until", TIME, "Only the days that begin before this time"),
		  FIELD("owner", STRING, "Only of this user, token, account or uid", .min = 1,
			.max = OWNER_KEY_MAX),
		  FIELD("worker", STRING, "Only on the worker with this name", .min = 1,
			.max = NAME_MAX_LEN),
		  FIELD("array", STRING, "Instead, the total of this array's elements", .min = 1,
			.max = JOB_REF_LEN));

static API_LISTING_SCHEMA(usage_schema, "Usage", NULL, USAGE_COLUMNS, &usage_view);

static void list_usage(struct api_call *call)
{
	const char *by = value_has(call->input, "array") ? "total" : "owner";
	struct listing_query query = page_query(call, API_PAGE_MAX);
	struct usage_request request = {0};

	if (value_has(call->input, "by"))
		by = value_string(call->input, "by");
	if (!usage_grouping_parse(by, &request.by)) {
		api_fail(call, 400, "by", "`by` must be " USAGE_BY_RULE);
		return;
	}
	value_copy(call->input, "owner", request.owner, sizeof(request.owner));
	value_copy(call->input, "worker", query.worker, sizeof(query.worker));
	value_copy(call->input, "array", query.array, sizeof(query.array));
	page_request(call, usage_request_encode(&request, api_arguments(call)), query,
		     api_respond_result);
}

const struct api_operation api_usage_list = {
	.id = "listUsage",
	.summary = "List usage totals by day, owner or worker",
	.description = "An attempt is counted when it ends. The order is by day, owner and worker.",
	.handler = list_usage,
	.rpc = RPC_USAGE,
	.query = &query_schema,
	.response = &usage_schema,
	.is_list = true,
};

static API_LISTING_SCHEMA(load_schema, "WorkerLoad", NULL, LOAD_COLUMNS, &load_view);

const struct api_operation api_load_list = {
	.id = "listWorkerLoad",
	.summary = "List the current CPU and memory use of each worker",
	.description =
		"Workers report it with their lease renewals, and only for a while after such "
		"a request. Poll until the values appear.",
	.handler = page_list,
	.rpc = RPC_WORKER_LOAD,
	.query = &page_schema,
	.response = &load_schema,
	.is_list = true,
};

static API_SCHEMA(activity_query_schema, NULL, &page_schema,
		  FIELD("since", TIME, "Leave out the attempts that ended before this time"));

static API_LISTING_SCHEMA(activity_schema, "Activity", NULL, ACTIVITY_COLUMNS, &activity_view);

const struct api_operation api_activity_list = {
	.id = "listActivity",
	.summary = "List the reservations and attempts on all workers",
	.description =
		"Reservations come first, then running attempts, then ended ones, both by the "
		"newest job. An attempt that ends between two pages may appear twice.",
	.handler = page_list,
	.rpc = RPC_ACTIVITY,
	.query = &activity_query_schema,
	.response = &activity_schema,
	.is_list = true,
};
