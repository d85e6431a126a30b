/* Operations that create jobs. Each submission has an idempotency key, the client's or a generated
 * one, so it can be repeated across a failover. */
#include <stdio.h>

#include "net/http/api/job_request.h"
#include "net/http/api/jobs.h"
#include "net/http/api/large_body.h"
#include "net/http/api/operations.h"
#include "net/http/api/page.h"
#include "net/http/api/services.h"
#include "net/http/api/value.h"
#include "sched/shared/api/services.h"

struct submission {
	struct job_extras extras;
	struct buffer job; /* encoded, while its lines are being stored */
};

static void submission_fini(void *state)
{
	struct submission *submission = state;

	job_extras_fini(&submission->extras);
	buffer_fini(&submission->job);
}

static API_SCHEMA(created_schema, "JobCreated", NULL,
		  FIELD("id", STRING, "The job's id", .required = true),
		  FIELD("warnings", STRING, "What may not work as intended", .list = true));

static void on_submitted(struct api_call *call, struct bytes body)
{
	char location[sizeof("/v1/jobs/") + ID_TEXT_LEN];
	const struct job_extras *extras = &((struct submission *)call->state)->extras;
	struct submit_response response;

	if (submit_response_decode(body, &response) != OK) {
		api_fail_bad_response(call);
		return;
	}
	snprintf(location, sizeof(location), "/v1/jobs/%s", id_text(response.job).s);
	exchange_add_header(call->x, "Location", location);
	json_t *warnings = extras->warnings ? json_incref(extras->warnings) : json_array();

	if (response.warning[0])
		json_array_append_new(warnings, json_from_string(response.warning));
	api_respond(call,
		    json_pack("{s:s,s:o}", "id", id_text(response.job).s, "warnings", warnings));
}

/* The director refuses a key whose timestamp is far from its own clock. If that was the first try,
 * no job exists, and a key without a timestamp can take its place. */
static bool on_submit_failure(struct api_call *call, const struct rpc_response *response)
{
	if (response->code != EXIT_CONFIG || !call->is_key_generated || call->retry_delay_ms > 0)
		return false;
	char *key = memmem(call->arguments.data, call->arguments.len, call->key, strlen(call->key));

	if (!key) /* the job file has its own */
		return false;
	key[0] = 'k';
	call->failed = NULL;
	api_rpc(call, call->method, OK, on_submitted);
	return true;
}

static void start_submission(struct api_call *call, api_fn *send)
{
	(void)api_state_new(call, sizeof(struct submission), submission_fini);
	call->failed = on_submit_failure;
	send(call);
}

/* --- jobs --- */

/* Store the next part of the lines, or after the last one send the job. */
static void send_next(struct api_call *call, struct bytes body)
{
	struct submission *submission = call->state;

	(void)body;
	if (submission->extras.lines.text.len > 0) {
		const struct lines_part part =
			lines_take(&submission->extras.lines, LINES_PART_MAX);

		api_rpc(call, RPC_LINES_PUT, lines_part_encode(&part, api_arguments(call)),
			send_next);
		return;
	}
	buffer_fini(&call->arguments);
	call->arguments = submission->job;
	submission->job = (struct buffer){0};
	api_rpc(call, RPC_SUBMIT, OK, on_submitted);
}

static const char *const table_fields[] = {"each_line", "each_row", "each", NULL};

static bool build_job(struct api_call *call)
{
	struct submission *submission = call->state;

	return job_request_build(call, call->key, call->is_key_generated, &submission->extras);
}

static void send_built_job(struct api_call *call)
{
	struct submission *submission = call->state;

	submission->job = call->arguments;
	buffer_init(&call->arguments, FRAME_MAX);
	send_next(call, (struct bytes){0});
}

static void send_job(struct api_call *call)
{
	large_body_process(call, build_job, send_built_job);
}

static void submit_job(struct api_call *call)
{
	start_submission(call, send_job);
}

static API_SCHEMA(submit_query_schema, NULL, NULL,
		  FIELD("session", STRING,
			"For the Python package: the session that gets the job's standard streams",
			.max = ID_TEXT_LEN));

const struct api_operation api_job_submit = {
	.id = "submitJob",
	.summary = "Submit a job",
	.description = "Give one of `command`, `steps` and `file`. The job is committed before the "
		       "response.",
	.handler = submit_job,
	.query = &submit_query_schema,
	.rpc = RPC_SUBMIT,
	.keyed = true,
	.body = &job_request_schema,
	.large_fields = table_fields,
	.response = &created_schema,
	.creates = true,
};

static bool build_planned_job(struct api_call *call)
{
	struct job_extras extras = {0};
	const bool is_valid = job_request_build(call, "", false, &extras);

	job_extras_fini(&extras);
	return is_valid;
}

static void explain_planned_job(struct api_call *call)
{
	jobs_explain_placement(call, OK);
}

static void plan_job(struct api_call *call)
{
	large_body_process(call, build_planned_job, explain_planned_job);
}

const struct api_operation api_job_plan = {
	.id = "planJob",
	.summary = "Check a job and show where it would run, without submitting it",
	.handler = plan_job,
	.rpc = RPC_PLAN,
	.repeatable = true,
	.query = &page_cursor_schema,
	.body = &job_request_schema,
	.large_fields = table_fields,
	.response = &placement_schema,
};

/* --- services --- */

static API_SCHEMA(run_schema, "RunRequest", NULL, FIELD_PARAMETERS, FIELD_START_AT);

static void send_service_run(struct api_call *call)
{
	struct service_submit_request request = {
		.not_before_us = value_time_us(call->input, "start_at"), .allows_always = true};
	AUTO_BUFFER settings = BUFFER_INIT(JOB_TEXT_MAX);

	memcpy(request.key, call->key, sizeof(request.key));
	memcpy(request.name, call->name, sizeof(request.name));
	enum err err = value_encode_map(json_object_get(call->input, "parameters"), &settings);

	request.settings = buffer_bytes(&settings);
	if (err == OK)
		err = service_submit_request_encode(&request, api_arguments(call));
	api_rpc(call, call->operation->rpc, err, on_submitted);
}

static void run_service(struct api_call *call)
{
	if (services_check_name(call, "name", call->name))
		start_submission(call, send_service_run);
}

const struct api_operation api_service_run = {
	.id = "runService",
	.summary = "Submit a job from a service",
	.handler = run_service,
	.rpc = RPC_SERVICE_SUBMIT,
	.keyed = true,
	.body = &run_schema,
	.response = &created_schema,
	.creates = true,
};

const struct api_operation api_calendar_run = {
	.id = "runCalendarEntry",
	.summary = "Submit the job of a calendar entry now",
	.description = "The job belongs to the entry's owner. The schedule does not change.",
	.handler = run_service,
	.rpc = RPC_CALENDAR_RUN,
	.keyed = true,
	.response = &created_schema,
	.creates = true,
};
