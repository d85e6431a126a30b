/* Operations that apply an action to one page of the jobs that match a filter. */
#include <stdio.h>

#include "net/http/api/jobs.h"
#include "net/http/api/operations.h"
#include "net/http/api/render.h"
#include "net/http/api/value.h"

struct bulk {
	enum job_action action;
	json_t *jobs;
	size_t next; /* the job that is being changed */
};

static API_SCHEMA(query_schema, NULL, &job_filter_schema,
		  FIELD("all", BOOL, "Required if there is no filter"));

static API_SCHEMA(retry_query_schema, NULL, &query_schema, DISCARD_CHECKPOINT_FIELD);

static API_SCHEMA(refusal_schema, "JobRefusal", NULL,
		  FIELD("id", STRING, "The job's id", .required = true),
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

static const char *current_job(const struct bulk *bulk)
{
	return value_string(json_array_get(bulk->jobs, bulk->next), "id");
}

static void send_action(struct api_call *call, const char *job, api_result_fn *done)
{
	const struct bulk *bulk = call->state;
	struct job_action_request request = {.action = bulk->action,
					     .discards_checkpoint =
						     value_bool(call->input, "discard_checkpoint")};

	snprintf(request.prefix, sizeof(request.prefix), "%s", job);
	const enum err err = request.discards_checkpoint
				     ? job_action_request_encode(&request, api_arguments(call))
				     : job_action_encode(bulk->action, job, api_arguments(call));

	api_rpc(call, call->operation->rpc, err, done);
}

static void on_changed(struct api_call *call, struct bytes body);

static void change_next(struct api_call *call)
{
	const struct bulk *bulk = call->state;

	if (bulk->next < json_array_size(bulk->jobs))
		send_action(call, current_job(bulk), on_changed);
	else
		api_respond(call, json_incref(call->result));
}

static void on_changed(struct api_call *call, struct bytes body)
{
	struct bulk *bulk = call->state;
	struct job_set_response change;

	if (job_set_response_decode(body, &change) == OK)
		json_array_append_new(
			json_object_get(call->result, "warnings"),
			json_sprintf("job %s: %s", current_job(bulk), change.warning));
	json_array_append_new(json_object_get(call->result, "changed"),
			      json_string(current_job(bulk)));
	bulk->next++;
	change_next(call);
}

static bool on_refused(struct api_call *call, const struct rpc_response *response)
{
	struct bulk *bulk = call->state;

	if (api_is_transient(response) || response->kind == RPC_ERROR_UNAUTHENTICATED)
		return false;
	if (!job_action_was_needless(bulk->action, response))
		json_array_append_new(json_object_get(call->result, "refused"),
				      json_pack("{s:s,s:o}", "id", current_job(bulk), "message",
						value_from_bytes(response->error)));
	bulk->next++;
	change_next(call);
	return true;
}

static void on_listed(struct api_call *call, struct bytes body)
{
	struct bulk *bulk = call->state;
	struct listing_cursor reader;

	if (listing_cursor_init(body, &reader) != OK) {
		api_fail_bad_response(call);
		return;
	}
	bulk->jobs = api_listing_sources(body, &job_summary_schema);
	call->result = json_pack("{s:[],s:[],s:[],s:o*}", "changed", "refused", "warnings",
				 "next_cursor", api_listing_cursor(body));
	call->failed = on_refused;
	change_next(call);
}

static bool check_filters(struct api_call *call, const struct listing_query *query)
{
	/* An unset variable in a script must not widen the selection. */
	for (void *at = json_object_iter(call->input); at;
	     at = json_object_iter_next(call->input, at)) {
		const json_t *value = json_object_iter_value(at);
		const char *name = json_object_iter_key(at);

		if (json_is_string(value) && json_string_length(value) == 0 &&
		    strcmp(name, "cursor") != 0)
			return api_fail(call, 400, name, "`%s` must not be empty", name);
	}
	return listing_query_has_filter(query) || value_bool(call->input, "all") ||
	       api_fail(call, 400, "all", "give a filter, or `all=true` for every job");
}

static void list_matching(struct api_call *call, struct bytes body)
{
	const struct bulk *bulk = call->state;
	struct listing_query query = jobs_filter_query(call);
	AUTO_BUFFER request = BUFFER_INIT(FRAME_MAX);

	(void)body;
	call->failed = NULL;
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

static bool on_role_checked(struct api_call *call, const struct rpc_response *response)
{
	if (response->code != EXIT_USAGE)
		return false;
	list_matching(call, response->body);
	return true;
}

/* Only the node knows the caller's role. An action without a job fails for its argument if the
 * role suffices, so a viewer is refused whether or not any job matches. */
static void start_bulk(struct api_call *call)
{
	struct bulk *bulk = api_state_new(call, sizeof(*bulk), bulk_fini);

	bulk->action = (enum job_action)call->operation->action;
	call->failed = on_role_checked;
	send_action(call, "", list_matching);
}

const struct api_operation api_jobs_cancel = {
	.id = "cancelJobs",
	.summary = "Cancel the active jobs that match the filters",
	.handler = start_bulk,
	.rpc = RPC_JOB_CANCEL,
	.action = JOB_ACTION_CANCEL,
	.query = &query_schema,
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
