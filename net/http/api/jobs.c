/* Operations that list, show, explain, wait for and control jobs. */
#include "net/http/api/jobs.h"
#include "net/http/api/render.h"

#include "net/http/api/operations.h"
#include "net/http/api/page.h"
#include "net/http/api/value.h"
#include "sched/shared/api/job_columns.h"
#include "sched/shared/api/usage.h"
#include "sched/shared/job/end_cause.h"
#include "sched/shared/job/records/attempt_history.h"

/* The default is below the idle timeout of common proxies. */
#define WAIT_DEFAULT_MS 25000u
#define WAIT_MAX_MS     600000u

/* In the order of enum job_state, from JOB_PENDING. */
static const char *const states[] = {"pending",  "scheduled", "queued",     "executing", "stopping",
				     "stopped",  "failing",   "failed",     "aborting",  "aborted",
				     "executed", "done",      "cancelling", "cancelled", NULL};
static_assert(sizeof(states) / sizeof(*states) == JOB_STATE_COUNT, "a state has no name");

/* JOB_NONE for an unknown name. */
static enum job_state parse_state(const char *name)
{
	return (enum job_state)(JOB_PENDING + api_choice_index(states, name));
}

bool jobs_read_reference(struct api_call *call, char out[JOB_REF_LEN + 1])
{
	if (strlen(call->name) > JOB_REF_LEN)
		return api_fail(call, 400, "id", "`%s` is not a job id", call->name);
	memcpy(out, call->name, JOB_REF_LEN + 1);
	return true;
}

/* --- list and show --- */

static const struct api_schema array_schema, limit_schema;
static const struct api_field job_fields[] = {JOB_COLUMNS(COLUMN_FIELD)};

static const struct api_schema array_schema = {
	"ArrayProgress", API_COLUMNS(job_fields, &job_list_view, .parent = "array"), NULL};
static const struct api_schema limit_schema = {
	"JobLimits", API_COLUMNS(job_fields, &job_detail_view, .parent = "limits"), NULL};
static const struct api_schema outcome_schema = {
	NULL, API_COLUMNS(job_fields, &job_list_view, .parts = JOB_OUTCOME), NULL};
const struct api_schema job_summary_schema = {"JobSummary", API_COLUMNS(job_fields, &job_list_view),
					      &outcome_schema};
const struct api_schema job_schema = {"Job", API_COLUMNS(job_fields, &job_detail_view),
				      &outcome_schema};

API_SCHEMA(job_filter_schema, NULL, &page_history_schema,
	   FIELD("state", STRING, "Only in these states", .list = true, .choices = states),
	   FIELD("name", STRING, "Only with this name", .max = NAME_MAX_LEN),
	   FIELD("kind", STRING, "Only of this kind", .max = JOB_KIND_MAX),
	   FIELD("search", STRING,
		 "Only with this text in the name, with this number, or with an id that starts "
		 "with these 8 or more characters",
		 .max = NAME_MAX_LEN),
	   FIELD("worker", STRING, "Only on this worker", .max = NAME_MAX_LEN),
	   FIELD("array", STRING, "List the elements of this array instead", .max = ID_TEXT_LEN));

struct listing_query jobs_filter_query(const struct api_call *call)
{
	const json_t *wanted = json_object_get(call->input, "state");
	struct listing_query query = page_query(call, API_PAGE_DEFAULT);

	for (size_t i = 0; i < json_array_size(wanted); i++)
		query.states |= 1u << parse_state(json_string_value(json_array_get(wanted, i)));
	value_copy(call->input, "name", query.name, sizeof(query.name));
	value_copy(call->input, "search", query.search, sizeof(query.search));
	value_copy(call->input, "worker", query.worker, sizeof(query.worker));
	value_copy(call->input, "array", query.array, sizeof(query.array));
	value_copy(call->input, "kind", query.kind, sizeof(query.kind));
	return query;
}

static void respond_with_jobs(struct api_call *call, struct bytes body)
{
	struct listing_cursor listing;

	if (listing_cursor_init(body, &listing) != OK) {
		api_fail_bad_response(call);
		return;
	}
	exchange_respond_json(call->x, 200,
			      json_pack("{s:o,s:o?,s:I}", "items",
					api_listing_rows(body, &job_summary_schema), "next_cursor",
					api_listing_cursor(body), "missing",
					(json_int_t)listing.forgotten_count));
}

static void list_jobs(struct api_call *call)
{
	const struct job_list_request request = {.all = true, .all_elements = true};

	page_request(call, job_list_request_encode(&request, api_arguments(call)),
		     jobs_filter_query(call), respond_with_jobs);
}

const struct api_operation api_job_list = {
	.id = "listJobs",
	.summary = "List active and ended jobs, newest first",
	.handler = list_jobs,
	.rpc = RPC_JOBS,
	.query = &job_filter_schema,
	.response = &job_summary_schema,
	.is_list = true,
	.counts_missing = true,
};

static void forward_reference(struct api_call *call)
{
	char job[JOB_REF_LEN + 1];

	if (jobs_read_reference(call, job))
		api_forward(call, job_request_encode(job, api_arguments(call)));
}

const struct api_operation api_job_get = {
	.id = "getJob",
	.summary = "Show a job",
	.handler = forward_reference,
	.rpc = RPC_JOB,
	.response = &job_schema,
};

static API_LISTING_SCHEMA(step_schema, "Step", NULL, STEP_COLUMNS, &step_list_view);

const struct api_operation api_job_steps = {
	.id = "listJobSteps",
	.summary = "List the steps of a job",
	.handler = forward_reference,
	.rpc = RPC_JOB_STEPS,
	.response = &step_schema,
	.is_list = true,
};

static API_LISTING_SCHEMA(attempt_schema, "Attempt", NULL, ATTEMPT_COLUMNS, &attempt_view);

const struct api_operation api_job_attempts = {
	.id = "listJobAttempts",
	.summary = "List the latest 32 attempts of a job that have ended, then those that run",
	.handler = forward_reference,
	.rpc = RPC_JOB_ATTEMPTS,
	.response = &attempt_schema,
	.is_list = true,
};

static void explain_job(struct api_call *call)
{
	char job[JOB_REF_LEN + 1];

	if (jobs_read_reference(call, job))
		jobs_explain_placement(call, job_request_encode(job, api_arguments(call)));
}

const struct api_operation api_job_why = {
	.id = "explainJob",
	.summary = "Explain why a job waits",
	.handler = explain_job,
	.rpc = RPC_JOB_EXPLAIN,
	.query = &page_schema,
	.response = &placement_schema,
};

/* --- wait --- */

API_SCHEMA(
	job_status_schema, "JobStatus", &outcome_schema,
	FIELD("ended", BOOL, "It has ended", .required = true),
	FIELD("replicating", BOOL,
	      "Only from a wait: it has ended, but the copy that `replicate` asks for is pending"),
	FIELD("replication_failed", BOOL, "Only from a wait: that copy could not be made"),
	FIELD("signal", INTEGER, "The signal that ended it"),
	FIELD("failure", STRING,
	      "How it ended, unless it succeeded. Here `reason` is null if its command ended by "
	      "itself"));

/* A negative number is rendered as null. */
json_t *jobs_status_source(const struct job_status *status)
{
	const bool ended = job_state_is_ended(status->state);
	const bool succeeded = job_status_succeeded(status);
	const bool has_code = ended && (succeeded || status->exit_code != 0);

	return json_pack(
		"{s:o*,s:s,s:s,s:b,s:i,s:i,s:o,s:o,s:b,s:o,s:o,s:o,s:o}", "succeeded",
		ended ? json_boolean(succeeded) : NULL, "id", id_text(status->job).s, "state",
		job_state_name(status->state), "ended", ended, "exit_code",
		has_code ? status->exit_code : -1, "signal", status->signal ? status->signal : -1,
		"reason", json_from_string(status->reason), "worker",
		json_from_string(status->worker_name), "unreachable", status->unknown, "attempt",
		value_from_u64(status->attempt), "step", value_from_u64(status->step + 1),
		"step_count", value_from_u64(status->step_count), "failure",
		json_from_string(job_status_failure(status).s));
}

struct waiter {
	struct job_wait_request request;
	uint64_t deadline_us;
};

static void poll_job(struct exchange *x);

static void on_status(struct api_call *call, struct bytes body)
{
	struct waiter *waiter = call->state;
	struct job_status status;

	if (job_status_decode(body, &status) != OK) {
		api_fail_bad_response(call);
		return;
	}
	const bool is_over = job_state_is_ended(status.state) && !status.copy_is_pending;

	if (is_over || call->x->now_us >= waiter->deadline_us) {
		json_t *source = jobs_status_source(&status);

		json_object_set_new(source, "replicating", json_boolean(status.copy_is_pending));
		json_object_set_new(source, "replication_failed",
				    json_boolean(status.copy_has_failed));
		api_respond(call, source);
	} else {
		id_format(status.job, waiter->request.prefix); /* a prefix can become ambiguous */
		waiter->request.cursor =
			status.copy_is_pending ? status.cursor : JOB_CURSOR_UNTIL_ENDED;
		poll_job(call->x);
	}
}

/* Wait through an outage, or while the job has too many waiters. */
static bool on_wait_failure(struct api_call *call, const struct rpc_response *response)
{
	const struct waiter *waiter = call->state;

	if (!api_is_transient(response) || waiter->request.wait_ms == 0)
		return false;
	exchange_after(call->x, API_RETRY_MAX_MS, poll_job);
	return true;
}

static void poll_job(struct exchange *x)
{
	struct api_call *call = x->state;
	struct waiter *waiter = call->state;
	uint64_t left_ms =
		waiter->deadline_us > x->now_us ? (waiter->deadline_us - x->now_us) / 1000 + 1 : 0;

	waiter->request.wait_ms = left_ms < API_LONG_POLL_MS ? (uint32_t)left_ms : API_LONG_POLL_MS;
	api_rpc(call, RPC_JOB_WAIT, job_wait_request_encode(&waiter->request, api_arguments(call)),
		on_status);
}

static void wait_for_job(struct api_call *call)
{
	struct waiter *waiter = api_state_new(call, sizeof(*waiter), NULL);

	waiter->request.cursor = JOB_CURSOR_UNTIL_ENDED;
	waiter->request.awaits_copy = true;
	waiter->deadline_us =
		call->x->now_us + 1000 * value_u64(call->input, "timeout_ms", WAIT_DEFAULT_MS);
	call->failed = on_wait_failure;
	if (jobs_read_reference(call, waiter->request.prefix))
		poll_job(call->x);
}

static API_SCHEMA(wait_schema, NULL, NULL,
		  FIELD("timeout_ms", INTEGER, "Then respond with `ended` false (default: 25000)",
			.max = WAIT_MAX_MS));

const struct api_operation api_job_wait = {
	.id = "waitForJob",
	.summary = "Wait until a job has ended, and the copy for `replicate` is not pending",
	.handler = wait_for_job,
	.rpc = RPC_JOB_WAIT,
	.query = &wait_schema,
	.response = &job_status_schema,
};

/* --- actions --- */

static void apply_action(struct api_call *call)
{
	struct job_action_request request = {.action = (enum job_action)call->operation->action,
					     .discards_checkpoint =
						     value_bool(call->input, "discard_checkpoint")};

	value_copy(call->input, "step", request.step, sizeof(request.step));
	if (jobs_read_reference(call, request.prefix))
		api_forward(call, job_action_request_encode(&request, api_arguments(call)));
}

#define ACTION(name)                                                                               \
	.handler = apply_action, .rpc = RPC_JOB_ACTION, .action = JOB_ACTION_##name, .warns = true

const struct api_operation api_job_cancel = {
	.id = "cancelJob",
	.summary = "Cancel a job; it cannot be retried",
	.handler = forward_reference,
	.rpc = RPC_JOB_CANCEL,
	.repeatable = true,
};

const struct api_operation api_job_requeue = {
	.id = "requeueJob",
	.summary = "Terminate a running job and queue it again under the same id",
	.handler = forward_reference,
	.rpc = RPC_JOB_REQUEUE,
	.warns = true,
};

static void set_job(struct api_call *call)
{
	struct job_set_request request = {.has_priority = value_has(call->input, "priority"),
					  .priority = value_u32(call->input, "priority", 0),
					  .timeout_ms = value_u64(call->input, "timeout_ms", 0)};

	if (jobs_read_reference(call, request.prefix))
		api_forward(call, job_set_request_encode(&request, api_arguments(call)));
}

static API_SCHEMA(set_schema, "JobChange", NULL,
		  FIELD("priority", INTEGER, "Higher runs first", .max = JOB_PRIORITY_MAX),
		  FIELD("timeout_ms", INTEGER, "For each attempt, from its start", .min = 1));

const struct api_operation api_job_set = {
	.id = "changeJob",
	.summary = "Change a job's priority or timeout; only admins may extend a running job",
	.handler = set_job,
	.rpc = RPC_JOB_SET,
	.body = &set_schema,
	.warns = true,
	.repeatable = true,
};

const struct api_operation api_job_stop = {
	ACTION(STOP),
	.id = "stopJob",
	.summary = "Pause a job after its current step",
	.repeatable = true,
};

static API_SCHEMA(continue_schema, NULL, NULL, DISCARD_CHECKPOINT_FIELD);

const struct api_operation api_job_resume = {
	ACTION(RESUME),
	.id = "resumeJob",
	.summary = "Resume a stopped job",
	.query = &continue_schema,
};

const struct api_operation api_job_abort = {
	ACTION(ABORT),
	.id = "abortJob",
	.summary = "Terminate the running step; the job can be retried",
	.repeatable = true,
};

const struct api_operation api_job_retry = {
	ACTION(RETRY),
	.id = "retryJob",
	.summary = "Run a failed or aborted job again",
	.query = &continue_schema,
};

static API_SCHEMA(skip_schema, "SkipRequest", NULL,
		  FIELD("step", STRING, "Its name or number (default: the current step)",
			.max = NAME_MAX_LEN));

const struct api_operation api_job_skip = {
	ACTION(SKIP),
	.id = "skipStep",
	.summary = "Skip a step that has failed or has not started",
	.body = &skip_schema,
};

const struct api_operation api_job_archive = {
	ACTION(ARCHIVE),
	.id = "archiveJob",
	.summary = "Mark an ended job as done",
	.repeatable = true,
};
