/* Operations that apply an action to a list of jobs, or to one page of those that match a filter. */
#include <string.h>

#include "core/base/must.h"
#include "net/http/api/jobs.h"
#include "net/http/api/operations.h"
#include "net/http/api/render.h"
#include "net/http/api/value.h"
#include "sched/shared/api/request_list.h"

static_assert(API_PAGE_MAX <= REQUEST_LIST_MAX, "a page is one request");

struct bulk {
	enum job_action action;
	json_t *jobs; /* the references to those that have no outcome yet */
	/* UPGRADE_FROM(0.6.0): its director refuses lists. Delete this, and on_single_...(). */
	bool sends_singly;
};

static API_SCHEMA(query_schema, NULL, &job_filter_schema,
		  FIELD("all", BOOL, "Required if there is no filter"));

static API_SCHEMA(retry_query_schema, NULL, &query_schema, DISCARD_CHECKPOINT_FIELD);

static API_SCHEMA(
	named_schema, "JobList", NULL,
	FIELD("ids", STRING,
	      "Instead of filters. The result names these jobs in the same way, and counts "
	      "one that has ended as refused",
	      .list = true, .min = 1, .max = JOB_REF_LEN, .max_items = API_PAGE_MAX));

static API_SCHEMA(refusal_schema, "JobRefusal", NULL,
		  FIELD("id", STRING, "The job's id", .required = true),
		  FIELD("code", STRING, "As in an error", .required = true),
		  FIELD("message", STRING, "Why it was not changed", .required = true));

static API_SCHEMA(result_schema, "BulkResult", NULL,
		  FIELD("changed", STRING, "The ids of the jobs that were changed", .list = true),
		  FIELD("refused", OBJECT, "The other matching jobs", .list = true,
			.schema = &refusal_schema),
		  FIELD("warnings", STRING, "What the changes have left undone", .list = true),
		  FIELD("next_cursor", STRING,
			"Repeat the request with this `cursor` until it is null"));

static void bulk_fini(void *state)
{
	json_decref(((struct bulk *)state)->jobs);
}

static const char *job_at(const struct bulk *bulk, size_t position)
{
	return json_string_value(json_array_get(bulk->jobs, position));
}

static enum err encode_action(const struct api_call *call, const char *job, struct buffer *out)
{
	const struct bulk *bulk = call->state;
	const struct job_action_request request = {
		.action = bulk->action,
		.discards_checkpoint = value_bool(call->input, "discard_checkpoint")};

	return job_action_encode_like(&request, job, out);
}

static enum err encode_item(const void *context, uint32_t position, struct buffer *out)
{
	const struct api_call *call = context;

	return encode_action(call, job_at(call->state, position), out);
}

static void add_outcome(struct api_call *call, const char *job, const struct rpc_response *response)
{
	const struct bulk *bulk = call->state;
	struct job_set_response change;

	if (response->code == EXIT_OK) {
		if (job_set_response_decode(response->body, &change) == OK)
			json_array_append_new(json_object_get(call->result, "warnings"),
					      json_sprintf("job %s: %s", job, change.warning));
		json_array_append_new(json_object_get(call->result, "changed"), json_string(job));
	} else if (value_has(call->input, "ids") ||
		   !job_action_was_needless(bulk->action, response)) {
		json_array_append_new(json_object_get(call->result, "refused"),
				      json_pack("{s:s,s:s,s:o}", "id", job, "code",
						api_error_code(response), "message",
						json_from_bytes(response->error)));
	}
}

static void change_rest(struct api_call *call);

static void on_list_answered(struct api_call *call, struct bytes body)
{
	struct bulk *bulk = call->state;
	const uint32_t count = (uint32_t)json_array_size(bulk->jobs);
	struct request_list answers;

	if (request_list_response_decode(body, count, &answers) != OK) {
		api_fail_bad_response(call);
		return;
	}
	json_t *rest = json_array();

	for (uint32_t i = 0; i < count; i++) {
		struct rpc_response response;

		if (answers.items[i].len == 0) {
			json_array_append(rest, json_array_get(bulk->jobs, i));
			continue;
		}
		must_ok(rpc_response_decode(answers.items[i], &response));
		add_outcome(call, job_at(bulk, i), &response);
	}
	json_decref(bulk->jobs);
	bulk->jobs = rest;
	change_rest(call);
}

static bool on_list_failure(struct api_call *call, const struct rpc_response *response)
{
	struct bulk *bulk = call->state;

	if (response->code != EXIT_USAGE)
		return false;
	bulk->sends_singly = true;
	change_rest(call);
	return true;
}

static bool on_single_outcome(struct api_call *call, const struct rpc_response *response)
{
	const struct bulk *bulk = call->state;

	if (api_is_transient(response) || response->kind == RPC_ERROR_UNAUTHENTICATED)
		return false;
	add_outcome(call, job_at(bulk, 0), response);
	json_array_remove(bulk->jobs, 0);
	change_rest(call);
	return true;
}

static void on_single_changed(struct api_call *call, struct bytes body)
{
	(void)on_single_outcome(call, &(struct rpc_response){.body = body});
}

static void change_rest(struct api_call *call)
{
	const struct bulk *bulk = call->state;
	const uint32_t count = (uint32_t)json_array_size(bulk->jobs);

	if (count == 0) {
		api_respond(call, json_incref(call->result));
	} else if (bulk->sends_singly) {
		call->failed = on_single_outcome;
		api_rpc(call, call->operation->rpc, encode_item(call, 0, api_arguments(call)),
			on_single_changed);
	} else {
		call->failed = on_list_failure;
		api_rpc(call, call->operation->rpc,
			request_list_encode(count, encode_item, call, api_arguments(call)),
			on_list_answered);
	}
}

/* Takes both references. `next_cursor` may be NULL. */
static void change_all(struct api_call *call, json_t *jobs, json_t *next_cursor)
{
	((struct bulk *)call->state)->jobs = jobs;
	call->result = json_pack("{s:[],s:[],s:[],s:o*}", "changed", "refused", "warnings",
				 "next_cursor", next_cursor);
	if (json_array_size(jobs) > REQUEST_LIST_MAX)
		api_fail_bad_response(call);
	else
		change_rest(call);
}

static void on_listed(struct api_call *call, struct bytes body)
{
	struct listing_cursor reader;

	if (listing_cursor_init(body, &reader) != OK) {
		api_fail_bad_response(call);
		return;
	}
	json_auto_t *rows = api_listing_sources(body, &job_summary_schema);
	json_t *jobs = json_array();

	for (size_t i = 0; i < json_array_size(rows); i++)
		json_array_append_new(jobs,
				      json_string(value_string(json_array_get(rows, i), "id")));
	change_all(call, jobs, api_listing_cursor(body));
}

static bool check_filters(struct api_call *call, const struct listing_query *query)
{
	/* An unset variable in a script must not widen the selection. */
	for (void *at = json_object_iter(call->input); at;
	     at = json_object_iter_next(call->input, at)) {
		const json_t *value = json_object_iter_value(at);
		const char *name = json_object_iter_key(at);
		const bool is_empty = json_is_array(value) ? json_array_size(value) == 0
							   : json_is_string(value) &&
								     json_string_length(value) == 0;

		if (is_empty && strcmp(name, "cursor") != 0)
			return api_fail(call, 400, name, "`%s` must not be empty", name);
	}
	return listing_query_has_filter(query) || value_bool(call->input, "all") ||
	       api_fail(call, 400, "all", "give a filter, or `all=true` for every job");
}

static void list_matching(struct api_call *call)
{
	const struct bulk *bulk = call->state;
	struct listing_query query = jobs_filter_query(call);
	AUTO_BUFFER request = BUFFER_INIT(FRAME_MAX);

	if (!check_filters(call, &query))
		return;
	if (!query.states)
		query.states = job_action_default_states(bulk->action);
	enum err err = job_list_request_encode(
		&(struct job_list_request){.all = true, .all_elements = true, .for_action = true},
		&request);

	if (err == OK)
		err = listing_query_encode(RPC_JOBS, buffer_bytes(&request), &query,
					   api_arguments(call));
	api_rpc(call, RPC_JOBS, err, on_listed);
}

static void select_jobs(struct api_call *call, struct bytes body)
{
	(void)body;
	call->failed = NULL;
	if (!value_has(call->input, "ids"))
		list_matching(call);
	else if (!value_has_content(call->input, "ids"))
		api_fail(call, 400, "ids", "`ids` must not be empty");
	else if (json_object_size(call->input) > 1)
		api_fail(call, 400, "ids", "`ids` cannot be combined with query parameters");
	else
		change_all(call, json_copy(json_object_get(call->input, "ids")), NULL);
}

static bool on_role_checked(struct api_call *call, const struct rpc_response *response)
{
	if (response->code != EXIT_USAGE)
		return false;
	select_jobs(call, response->body);
	return true;
}

/* Only the node knows the caller's role. An action without a job fails for its argument if the
 * role suffices, so a viewer is refused whether or not any job matches. */
static void start_bulk(struct api_call *call)
{
	struct bulk *bulk = api_state_new(call, sizeof(*bulk), bulk_fini);

	bulk->action = (enum job_action)call->operation->action;
	call->failed = on_role_checked;
	api_rpc(call, call->operation->rpc, encode_action(call, "", api_arguments(call)),
		select_jobs);
}

const struct api_operation api_jobs_cancel = {
	.id = "cancelJobs",
	.summary = "Cancel the listed jobs, or the active ones that match the filters",
	.handler = start_bulk,
	.rpc = RPC_JOB_CANCEL,
	.action = JOB_ACTION_CANCEL,
	.query = &query_schema,
	.body = &named_schema,
	.response = &result_schema,
};

const struct api_operation api_jobs_retry = {
	.id = "retryJobs",
	.summary = "Retry the failed and aborted jobs that match the filters",
	.handler = start_bulk,
	.rpc = RPC_JOB_ACTION,
	.action = JOB_ACTION_RETRY,
	.query = &retry_query_schema,
	.response = &result_schema,
};
