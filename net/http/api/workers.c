/* Operations on workers. */
#include "sched/shared/api/workers.h"

#include "net/http/api/jobs.h"
#include "net/http/api/operations.h"
#include "net/http/api/page.h"
#include "net/http/api/render.h"
#include "net/http/api/value.h"
#include "sched/shared/api/drain_columns.h"
#include "sched/shared/api/worker_columns.h"
#include "sched/shared/proto/results/held_results.h"

static const struct api_field worker_fields[] = {WORKER_COLUMNS(COLUMN_FIELD)};
static const struct api_schema worker_schema = {"Worker", API_COLUMNS(worker_fields, &worker_view),
						NULL};

const struct api_operation api_worker_list = {
	.id = "listWorkers",
	.summary = "List the workers",
	.handler = page_list,
	.rpc = RPC_WORKERS,
	.query = &page_schema,
	.response = &worker_schema,
	.is_list = true,
};

static void get_worker(struct api_call *call)
{
	struct listing_query query = {0};

	memcpy(query.worker, call->name, sizeof(query.worker));
	page_request(call, OK, query, page_respond_single);
}

const struct api_operation api_worker_get = {
	.id = "getWorker",
	.summary = "Show a worker",
	.handler = get_worker,
	.rpc = RPC_WORKERS,
	.response = &worker_schema,
};

static const struct api_field drain_fields[] = {DRAIN_COLUMNS(COLUMN_FIELD)};
static const struct api_schema drain_row_schema = {"Drain", API_COLUMNS(drain_fields, &drain_view),
						   NULL};

const struct api_operation api_drain_list = {
	.id = "listDrains",
	.summary = "List the drained and disabled machines, including removed ones",
	.handler = page_list,
	.rpc = RPC_DRAINS,
	.query = &page_schema,
	.response = &drain_row_schema,
	.is_list = true,
};

/* --- placement --- */

static const struct api_schema candidate_schema = {
	"Candidate", API_COLUMNS(worker_fields, &candidate_view, .parts = PART_CANDIDATE), NULL};

API_SCHEMA(placement_schema, "Placement", NULL, FIELD("summary", STRING, "The answer in words"),
	   FIELD("workers", OBJECT, "Those that fit come first", .list = true,
		 .schema = &candidate_schema),
	   FIELD("next_cursor", STRING, "The `cursor` for more workers"));

static void on_placement(struct api_call *call, struct bytes body)
{
	json_auto_t *first = api_listing_source(body, &candidate_schema);

	api_respond(call,
		    json_pack("{s:s,s:o*,s:o*}", "summary", value_string(first, "summary"),
			      "workers",
			      value_has(first, "id") ? api_listing_sources(body, &candidate_schema)
						     : NULL,
			      "next_cursor", api_listing_cursor(body)));
}

void jobs_explain_placement(struct api_call *call, enum err encoded)
{
	page_request(call, encoded, page_query(call, API_PAGE_MAX), on_placement);
}

/* --- actions --- */

#define REASON_FIELD                                                                               \
	FIELD("reason", STRING, "Shown until the worker is enabled again",                         \
	      .max = WORKER_ADMIN_REASON_MAX)

static API_SCHEMA(drain_schema, "DrainRequest", NULL,
		  FIELD("deadline_ms", INTEGER, "Terminate the jobs that still run after this time",
			.max = DRAIN_MAX_MS),
		  REASON_FIELD);

static API_SCHEMA(disable_schema, "DisableRequest", NULL, REASON_FIELD);

static API_SCHEMA(remove_schema, "RemoveWorkerQuery", NULL,
		  FIELD("powered_off", BOOL,
			"Give up its jobs at once. If it still runs them, they run twice"),
		  FIELD("force", BOOL, "Remove it even if it has the only copy of results"));

static API_SCHEMA(
	result_schema, "WorkerActionResult", NULL,
	FIELD("name", STRING, "The worker's name", .required = true),
	FIELD("jobs", INTEGER, "Jobs assigned to it", .required = true),
	FIELD("draining", BOOL, "It is being drained", .required = true),
	FIELD("reason_stored", BOOL, "True if a reason was given"),
	FIELD("unfetched_results", INTEGER,
	      "After a drain: job results that have yet to move from this worker. Repeat the "
	      "request until it and `jobs` are 0"),
	FIELD("runs_hooks", BOOL, "After a drain: an epilog has yet to end"));

/* The drain has succeeded, so the response only lacks the exact count. */
static bool on_count_failure(struct api_call *call, const struct rpc_response *response)
{
	(void)response;
	api_respond(call, json_incref(call->result));
	return true;
}

/* The director names the worker and gives an upper bound. The worker knows what was fetched. */
static void on_count(struct api_call *call, struct bytes body)
{
	struct held_results results;
	const bool decoded = held_results_decode(body, &results) == OK;

	if (decoded) {
		json_object_set_new(call->result, "unfetched_results",
				    value_from_u64(held_results_total(&results)));
		json_object_set_new(call->result, "runs_hooks", json_boolean(results.runs_hooks));
	}
	if (!decoded || call->method == RPC_NODE_RESULTS) {
		api_respond(call, json_incref(call->result));
		return;
	}
	call->node = results.worker;
	api_rpc(call, RPC_NODE_RESULTS,
		held_results_request_encode(&(struct held_results_request){0}, api_arguments(call)),
		on_count);
}

static void count_unfetched_results(struct api_call *call)
{
	struct worker_admin_request request = {.action = WORKER_ACTION_QUERY};

	memcpy(request.node, call->name, sizeof(request.node));
	call->failed = on_count_failure;
	api_rpc(call, RPC_WORKER_RESULTS,
		worker_admin_request_encode(&request, api_arguments(call)), on_count);
}

static void respond_with_worker(struct api_call *call, const struct worker_admin_response *worker)
{
	call->result = json_pack("{s:o,s:o,s:b}", "name", json_from_string(worker->name), "jobs",
				 value_from_u64(worker->job_count), "draining", worker->draining);
	if (value_bytes(call->input, "reason").len > 0)
		json_object_set_new(call->result, "reason_stored",
				    json_boolean(worker->has_reason));
	if (call->operation->action == WORKER_ACTION_DRAIN)
		count_unfetched_results(call);
	else
		api_respond(call, json_incref(call->result));
}

/* A removed worker has no jobs or results, but its name can stay drained. */
static bool on_query_failure(struct api_call *call, const struct rpc_response *response)
{
	const bool is_drain = call->operation->action == WORKER_ACTION_DRAIN;

	if (response->kind != RPC_ERROR_NOT_FOUND)
		return false;
	json_t *result = json_pack("{s:o,s:i,s:b}", "name", json_from_string(call->name), "jobs", 0,
				   "draining", is_drain);

	if (value_bytes(call->input, "reason").len > 0)
		json_object_set_new(result, "reason_stored", json_true());
	if (is_drain)
		json_object_set_new(result, "unfetched_results", json_integer(0));
	api_respond(call, result);
	return true;
}

static void query_worker(struct api_call *call,
			 void (*on_response)(struct api_call *, struct bytes))
{
	struct worker_admin_request request = {.action = WORKER_ACTION_QUERY};

	memcpy(request.node, call->name, sizeof(request.node));
	call->failed = on_query_failure;
	api_rpc(call, RPC_WORKER_ADMIN, worker_admin_request_encode(&request, api_arguments(call)),
		on_response);
}

static void on_action(struct api_call *call, struct bytes body)
{
	struct worker_admin_response worker;

	if (!call->operation->response)
		api_respond_result(call, body);
	else if (body.len == 0 &&
		 worker_action_sets_admin_state((enum worker_action)call->operation->action))
		query_worker(call, on_action);
	else if (body.len == 0)
		api_fail(call, 404, NULL, "worker %s has been removed", call->name);
	else if (worker_admin_response_decode(body, &worker) != OK)
		api_fail_bad_response(call);
	else
		respond_with_worker(call, &worker);
}

static void apply_action(struct api_call *call)
{
	struct worker_admin_request request = {
		.action = (enum worker_action)call->operation->action,
		.powered_off = value_bool(call->input, "powered_off"),
		.force = value_bool(call->input, "force"),
		.has_deadline = value_has(call->input, "deadline_ms"),
		.deadline_ms = value_u64(call->input, "deadline_ms", 0)};

	memcpy(request.node, call->name, sizeof(request.node));
	value_copy(call->input, "reason", request.reason, sizeof(request.reason));
	api_rpc(call, RPC_WORKER_ADMIN, worker_admin_request_encode(&request, api_arguments(call)),
		on_action);
}

#define ACTION(name)                                                                               \
	.handler = apply_action, .rpc = RPC_WORKER_ADMIN, .action = WORKER_ACTION_##name

const struct api_operation api_worker_drain = {
	ACTION(DRAIN),      .id = "drainWorker",   .summary = "Empty a worker for maintenance",
	.repeatable = true, .body = &drain_schema, .response = &result_schema,
};

const struct api_operation api_worker_disable = {
	ACTION(DISABLE),    .id = "disableWorker",   .summary = "Stop assigning jobs to a worker",
	.repeatable = true, .body = &disable_schema, .response = &result_schema,
};

const struct api_operation api_worker_enable = {
	ACTION(ENABLE),
	.id = "enableWorker",
	.summary = "Assign jobs to a disabled or drained worker again",
	.repeatable = true,
	.response = &result_schema,
};

const struct api_operation api_worker_restore = {
	ACTION(RESTORE),
	.id = "restoreWorkerJobs",
	.summary = "Accept the jobs that a removed worker returned with",
	.response = &result_schema,
};

const struct api_operation api_worker_discard = {
	ACTION(DISCARD),
	.id = "discardWorkerJobs",
	.summary = "Reject the jobs that a removed worker returned with",
	.response = &result_schema,
};

const struct api_operation api_worker_remove = {
	ACTION(REMOVE),
	.id = "removeWorker",
	.summary = "Forget a node that will not return",
	.query = &remove_schema,
};
