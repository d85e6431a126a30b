/* Operations that read a job's output.
 *
 * A reader has one RPC in flight, and sends the next only when the client has taken everything
 * written. sched/shared/api/job_output.h decides what to read. */
#include <stdio.h>
#include <sys/param.h>

#include "core/base/backoff.h"
#include "core/base/must.h"
#include "net/http/api/jobs.h"
#include "net/http/api/operations.h"
#include "net/http/api/output_writer.h"
#include "net/http/api/value.h"
#include "sched/shared/api/job_output.h"

/* A connection that stalls is closed sooner. The rest is for the client to resume. */
#define OUTPUT_HOLD_S 300u
/* What remains of the hold for a client that has left a stream of events, and may resume it. */
#define RESUME_HOLD_S 30u

struct reader {
	struct api_call *call;
	struct job_wait_request wait;
	struct job_status status; /* borrows from status_body */
	struct buffer status_body;
	uint64_t status_due_us; /* when to refresh it while reading */
	uint64_t reported_cursor;

	struct output_selection selection;
	struct job_output output;
	struct job_output_request request; /* the last one sent */
	struct output_writer writer;

	bool long_polling;
	bool has_read_all;
	uint32_t backoff_ms;
	bool refused;    /* the response could not begin, and the call has ended */
	bool incomplete; /* some output was cut or is unavailable */
	/* The first loss, if it came before the response began. It is the response if nothing remains. */
	unsigned failure_status;
	char failure[256];
};

static uint32_t long_poll_count; /* of all readers */

static void advance(struct exchange *x);

static void set_long_polling(struct reader *r, bool wanted)
{
	long_poll_count -= r->long_polling;
	r->long_polling = wanted && long_poll_count < API_OUTPUT_LONG_POLLS_MAX;
	long_poll_count += r->long_polling;
}

static void reader_fini(void *state)
{
	struct reader *r = state;

	set_long_polling(r, false);
	job_output_fini(&r->output);
	buffer_fini(&r->status_body);
}

static void advance_when_drained(const struct reader *r)
{
	if (r->call->streaming)
		exchange_stream_write(r->call->x, BYTES(""), advance);
	else
		exchange_after(r->call->x, 0, advance);
}

static void advance_after_backoff(struct reader *r)
{
	r->backoff_ms = backoff_next(r->backoff_ms, API_RETRY_MIN_MS, API_POLL_MS);
	exchange_after(r->call->x, r->backoff_ms, advance);
}

/* --- the job's status --- */

static bool store_status(struct reader *r, struct bytes body)
{
	buffer_clear(&r->status_body);
	if (buffer_append(&r->status_body, body) != OK ||
	    job_status_decode(buffer_bytes(&r->status_body), &r->status) != OK ||
	    id_is_none(r->status.job))
		return api_fail_bad_response(r->call);
	id_format(r->status.job, r->wait.prefix);
	r->status_due_us = r->call->x->now_us + API_LONG_POLL_MS * UINT64_C(1000);
	return true;
}

static void on_status(struct api_call *call, struct bytes body)
{
	if (store_status(call->state, body))
		advance_when_drained(call->state);
}

/* The director is gone, or the job has too many waiters. Output can flow meanwhile. */
static bool on_status_failure(struct api_call *call, const struct rpc_response *response)
{
	struct reader *r = call->state;

	if (!api_is_transient(response))
		return false;
	r->status_due_us = call->x->now_us + API_LONG_POLL_MS * UINT64_C(1000);
	advance_after_backoff(r);
	return true;
}

static void request_status(struct reader *r, uint32_t wait_ms)
{
	r->wait.cursor = r->status.cursor;
	r->wait.wait_ms = wait_ms;
	r->call->node = id_none;
	r->call->failed = on_status_failure;
	api_rpc(r->call, RPC_JOB_WAIT, job_wait_request_encode(&r->wait, api_arguments(r->call)),
		on_status);
}

/* --- writing --- */

/* Raw output begins as late as possible, so that a failure can still have a status of its own. */
static bool begin_response(struct reader *r)
{
	if (!r->refused && !api_stream_begin(r->call))
		r->refused = true;
	return !r->refused;
}

static void on_data(void *context, uint32_t stream, uint64_t wall_us, struct bytes data)
{
	struct reader *r = context;

	if (begin_response(r))
		output_writer_data(&r->writer, stream, wall_us, data);
}

static void on_loss(void *context, const struct output_loss *loss)
{
	struct reader *r = context;

	if (!r->incomplete) {
		r->failure_status = loss->is_temporary ? 503 : 404;
		snprintf(r->failure, sizeof(r->failure), "cannot read attempt %u: %.*s",
			 r->output.attempts.at.attempt, BYTES_ARG(loss->reason));
	}
	r->incomplete = true;
	output_writer_gap(&r->writer, loss->stream, loss->bytes, loss->reason);
}

static void on_gap(void *context, uint32_t stream, uint64_t bytes)
{
	struct reader *r = context;
	const struct output_loss cut = {
		.stream = stream,
		.bytes = bytes,
		.reason = BYTES("the worker's disk was full, or the output exceeded its limit")};

	if (r->status.output_is_log)
		output_writer_trim(&r->writer, stream, bytes);
	else
		on_loss(r, &cut);
}

static void finish(struct reader *r)
{
	const bool has_events = r->call->operation->events != NULL;

	r->has_read_all = true;
	if (r->incomplete && !r->call->streaming) {
		api_fail(r->call, r->failure_status, NULL, "%s", r->failure);
		return;
	}
	if (!begin_response(r))
		return;
	if (has_events)
		api_stream_event(r->call, "end", NULL, jobs_status_source(&r->status));
	exchange_stream_end(r->call->x, has_events || !r->incomplete);
}

/* --- reading --- */

static void handle_response(struct reader *r, const struct rpc_response *response)
{
	set_long_polling(r, false);
	const bool should_pause =
		job_output_handle_response(&r->output, r->call->x->now_us, &r->request, response);

	if (r->refused)
		return;
	if (!should_pause) {
		r->backoff_ms = 0;
		advance_when_drained(r);
		return;
	}
	if (response->code != EXIT_OK)
		r->status_due_us = 0; /* the attempt may have ended */
	advance_after_backoff(r);
}

static void on_success(struct api_call *call, struct bytes body)
{
	handle_response(call->state, &(struct rpc_response){.body = body});
}

static bool on_failure(struct api_call *call, const struct rpc_response *response)
{
	if (response->code == EXIT_DENIED && call->method == RPC_OUTPUT)
		return false;
	handle_response(call->state, response);
	return true;
}

static void send_request(struct reader *r)
{
	struct api_call *call = r->call;
	struct output_request *read = &r->request.read;
	const uint32_t limit =
		call->operation->events ? API_OUTPUT_EVENT_CHUNK : API_OUTPUT_RAW_CHUNK;

	for (uint32_t stream = 0; stream < STREAM_COUNT; stream++)
		read->len[stream] = MIN(read->len[stream], limit);
	set_long_polling(r, read->wait_ms > 0);
	if (!r->long_polling)
		read->wait_ms = 0;
	call->node = r->request.node;
	call->failed = on_failure;
	api_rpc(call, r->request.method,
		job_output_encode(&r->output, &r->request, api_arguments(call)), on_success);
}

/* Returns false if the reader has another action right away. */
static bool take_action(struct reader *r)
{
	const uint64_t now_us = r->call->x->now_us;
	const bool status_is_due = r->selection.follow && !job_state_is_ended(r->status.state) &&
				   now_us >= r->status_due_us;
	const enum job_output_action action = job_output_next(&r->output, now_us, API_LONG_POLL_MS,
							      status_is_due ? NULL : &r->request);
	char name[NAME_MAX_LEN + 1];

	if (r->refused)
		return true;
	switch (action) {
	case OUTPUT_SEND:
		send_request(r);
		break;
	case OUTPUT_WAIT: /* nothing is in flight, so the reader was only kept from sending */
		must(status_is_due);
		request_status(r, 0);
		break;
	case OUTPUT_PAUSE:
		advance_after_backoff(r);
		break;
	case OUTPUT_WAIT_FOR_JOB:
		request_status(r, API_LONG_POLL_MS);
		break;
	case OUTPUT_ATTEMPT_BEGAN:
		job_status_step_name(&r->status, r->output.attempts.at.step, name);
		output_writer_attempt(&r->writer, name);
		return false;
	case OUTPUT_ATTEMPT_ENDED:
		output_writer_flush(&r->writer);
		return false;
	case OUTPUT_END:
		finish(r);
		break;
	}
	return true;
}

static void advance(struct exchange *x)
{
	struct api_call *call = x->state;
	struct reader *r = call->state;

	if (call->operation->events && r->status.cursor != r->reported_cursor)
		api_stream_event(call, "status", NULL, jobs_status_source(&r->status));
	r->reported_cursor = r->status.cursor;
	/* The reader plans larger reads than were sent, so have it continue from what was written. */
	job_output_reset_requests(&r->output);
	while (!take_action(r))
		continue;
}

static void release_hold(struct exchange *x)
{
	const struct api_call *call = x->state;
	const struct reader *r = call->state;
	AUTO_BUFFER arguments = BUFFER_INIT(FRAME_MAX);
	struct job_output_request request;

	if (!(r->has_read_all || x->client_has_left) || !job_output_release(&r->output, &request))
		return;
	if (call->operation->events && !r->has_read_all)
		request.read.hold.duration_s = RESUME_HOLD_S;
	if (job_output_encode(&r->output, &request, &arguments) == OK)
		exchange_notify(x, request.method, request.node, buffer_bytes(&arguments));
}

/* --- starting --- */

static bool start_output(struct reader *r)
{
	const struct output_sink sink = {{r, on_data, on_gap}, on_loss};

	if (r->status.is_array)
		return api_fail(r->call, 409, "id",
				"an array has no output of its own; name an element as ID.INDEX");
	switch (job_output_init(&r->output, &r->selection, &r->status, sink)) {
	case OUTPUT_NO_SUCH_POSITION:
		return api_fail(r->call, 400, "Last-Event-ID", "Last-Event-ID is of another job");
	case OUTPUT_NO_SUCH_ATTEMPT:
		return api_fail(r->call, 404, "attempt", "the job has no attempt %u",
				r->selection.attempt);
	case OUTPUT_NO_SUCH_STEP:
		return api_fail(r->call, 404, "step", "the job has no step `%s`",
				r->selection.step);
	case OUTPUT_ACCEPTED:
		break;
	}
	r->call->x->on_end = release_hold;
	return true;
}

static void on_authorized(struct api_call *call, struct bytes body)
{
	struct reader *r = call->state;

	(void)body;
	if (!start_output(r))
		return;
	if ((r->selection.follow || call->operation->events) && !begin_response(r))
		return;
	advance(call->x);
}

static bool on_probe_failure(struct api_call *call, const struct rpc_response *response)
{
	if (response->code != EXIT_UNAVAILABLE)
		return false;
	on_authorized(call, response->body);
	return true;
}

/* The first real read may come too late for a 403. So send an empty one to an id that is no node's:
 * the agent checks the permission before it finds that it cannot deliver it. */
static void on_first_status(struct api_call *call, struct bytes body)
{
	struct reader *r = call->state;

	if (!store_status(r, body))
		return;
	const struct output_request probe = {.attempt = {.job = r->status.job, .number = 1}};

	call->node = r->status.job;
	call->failed = on_probe_failure;
	api_rpc(call, RPC_OUTPUT, output_request_encode(&probe, api_arguments(call)),
		on_authorized);
}

static struct output_selection read_selection(const struct api_call *call)
{
	const json_t *input = call->input;
	const bool has_events = call->operation->events != NULL;
	const char *stream = value_string(input, "stream");
	const char *preference = exchange_header(call->x, "Prefer");

	return (struct output_selection){
		.step = value_string(input, "step"),
		.attempt = value_u32(input, "attempt", 0),
		.follow = value_has(input, "follow") ? value_bool(input, "follow") : has_events,
		.skip_stream = {strcmp(stream, "stderr") == 0, strcmp(stream, "stdout") == 0},
		.needs_times = has_events,
		.tail = value_has(input, "tail_bytes"),
		.tail_bytes = value_u64(input, "tail_bytes", 0),
		.since_us = value_time_us(input, "since"),
		.reader = get_u64(call->x->random) | 1,
		.hold_s = OUTPUT_HOLD_S,
		.waits_for_no_worker = preference && strcmp(preference, "wait=0") == 0};
}

static void read_output(struct api_call *call)
{
	struct reader *r = api_state_new(call, sizeof(*r), reader_fini);
	const char *id = call->operation->events ? api_last_event_id(call) : "";

	r->call = call;
	r->wait.cursor = JOB_CURSOR_NOW;
	r->selection = read_selection(call);
	r->writer = (struct output_writer){.call = call, .merge = &r->output.merge};
	buffer_init(&r->status_body, FRAME_MAX);
	if (id[0] && !output_position_parse(id, &r->selection.resume))
		api_fail(call, 400, "Last-Event-ID",
			 "Last-Event-ID is not the id of an output event");
	else if (value_has(call->input, "since") && value_has(call->input, "tail_bytes"))
		api_fail(call, 400, "since", "`since` and `tail_bytes` cannot be combined");
	else if (jobs_read_reference(call, r->wait.prefix))
		api_rpc(call, RPC_JOB_WAIT, job_wait_request_encode(&r->wait, api_arguments(call)),
			on_first_status);
}

static const char *const streams[] = {"both", "stdout", "stderr", NULL};

static API_SCHEMA(selection_schema, NULL, NULL,
		  FIELD("stream", STRING, "Default: both, interleaved", .choices = streams),
		  FIELD("step", STRING, "Only this step, by name or number", .min = 1,
			.max = NAME_MAX_LEN),
		  FIELD("attempt", INTEGER,
			"Only this attempt, with all its steps (default: the last of each step)",
			.min = 1, .max = UINT32_MAX),
		  FIELD("tail_bytes", INTEGER,
			"Start this far before the end of the last started step, or of each task"),
		  FIELD("since", TIME, "Skip what was written before this time"));

static API_SCHEMA(raw_schema, NULL, &selection_schema,
		  FIELD("follow", BOOL, "Continue until the job ends"),
		  FIELD("whole", BOOL, "Ignored"));

const struct api_operation api_job_output = {
	.id = "getJobOutput",
	.summary = "Download a job's output",
	.description = "If a part was cut or lost, the transfer fails after the rest.",
	.handler = read_output,
	.rpc = RPC_OUTPUT,
	.query = &raw_schema,
	.response_type = "application/octet-stream",
};

static API_SCHEMA(stream_schema, NULL, &selection_schema,
		  FIELD("follow", BOOL,
			"If false, end after what has been written so far (default: true)"),
		  FIELD_LAST_EVENT_ID);

const struct api_operation api_job_output_stream = {
	.id = "streamJobOutput",
	.summary = "Stream a job's output and status until it ends",
	.description = "Any scheduler can resume the stream. The last event is `end` or `failure`.",
	.handler = read_output,
	.rpc = RPC_OUTPUT,
	.query = &stream_schema,
	.events = output_events,
};
