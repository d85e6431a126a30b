/* Operations that read a job's output.
 *
 * A reader has one RPC in flight, and sends the next only when the client has taken everything
 * written. It asks the director which attempt comes next, and reads that attempt to its end from the
 * worker, which needs no director. */
#include <stdio.h>

#include "core/base/backoff.h"
#include "core/proto/listing_query.h"
#include "net/http/api/jobs.h"
#include "net/http/api/operations.h"
#include "net/http/api/output_writer.h"
#include "net/http/api/render.h"
#include "net/http/api/value.h"
#include "sched/api/job_steps.h"
#include "sched/job/parallel_steps.h"

/* The director records only a step's last attempt. Any worker may have an earlier one. */
struct worker_search {
	struct buffer ids; /* the workers of the current page that are still to be tried */
	char cursor[LISTING_CURSOR_MAX + 1];
	bool has_more;
};

struct reader {
	struct api_call *call;
	bool follow;
	struct job_wait_request wait;
	struct job_status status; /* borrows from status_body */
	struct buffer status_body;
	uint64_t status_due_us; /* when to refresh it while reading */
	uint64_t reported_cursor;

	struct output_position at; /* the current attempt, which is 0 before the first */
	bool reading;              /* it has more output */
	struct id worker;
	struct worker_search search;
	struct output_merge merge;
	struct output_request request; /* the last one sent */
	struct output_writer writer;

	bool long_polling;
	uint32_t backoff_ms;
	uint64_t failing_since_us; /* reads of an ended attempt; 0 if the last one succeeded */
	bool incomplete;           /* some output was unavailable */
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
	merge_fini(&r->merge);
	buffer_fini(&r->status_body);
	buffer_fini(&r->search.ids);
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

/* --- choosing the attempt --- */

static bool attempt_is_live(const struct reader *r)
{
	const struct step_result last = job_status_last_attempt(&r->status, r->at.step);

	return last.attempt == r->at.attempt && last.state == STEP_PENDING &&
	       (job_state_is_assigned(r->status.state) ||
		job_status_parallel_step_is_active(&r->status, r->at.step));
}

static void open_attempt(struct reader *r, struct output_position at, bool resumed)
{
	const struct step_result last = job_status_last_attempt(&r->status, at.step);
	const struct attempt attempt = {
		.job = r->status.job, .step = at.step, .number = at.attempt};
	const char *stream = value_string(r->call->input, "stream");
	/* A seek also finds the current size, where a reader that does not follow stops. */
	struct merge_start start = {.tail_bytes = r->follow ? UINT64_MAX : API_INTEGER_MAX,
				    .offset = {at.offset[STREAM_OUT], at.offset[STREAM_ERR]}};
	char name[NAME_MAX_LEN + 1];

	if (r->at.attempt == 0)
		start.tail_bytes = value_u64(r->call->input, "tail_bytes", start.tail_bytes);
	if (!resumed)
		start.since_us = value_time_us(r->call->input, "since");
	r->at = at;
	r->reading = true;
	r->worker = last.worker;
	r->failing_since_us = 0;
	r->search.has_more = last.attempt != at.attempt;
	r->search.cursor[0] = '\0';
	buffer_clear(&r->search.ids);
	merge_fini(&r->merge);
	merge_init(&r->merge, attempt, &start, strcmp(stream, "stderr") != 0,
		   strcmp(stream, "stdout") != 0);
	if (!resumed)
		output_writer_attempt(&r->writer, job_status_step_name(&r->status, at.step, name));
}

static void close_attempt(struct reader *r)
{
	output_writer_flush(&r->writer);
	r->reading = false;
}

static bool has_further_task(const struct reader *r)
{
	return r->status.is_gang && !value_has(r->call->input, "step") &&
	       r->at.step + 1 < r->status.step_count;
}

/* Open the next attempt that has started, if any. Parallel steps are read one after another. */
static void open_next_attempt(struct reader *r)
{
	const bool one_step = value_has(r->call->input, "step");
	uint32_t step = r->at.step;
	struct parallel_step parallel;

	if (value_has(r->call->input, "attempt")) {
		if (has_further_task(r))
			open_attempt(r,
				     (struct output_position){.step = step + 1,
							      .attempt = r->at.attempt},
				     false);
		return;
	}
	if (!one_step && r->status.step < step && !job_state_is_ended(r->status.state) &&
	    !parallel_steps_find(r->status.parallel_steps, step, &parallel))
		step = r->status.step; /* the job restarted at an earlier step */
	for (; step < r->status.step_count; step++) {
		const uint32_t attempt = job_status_last_attempt(&r->status, step).attempt;

		if (attempt > (step > r->at.step ? 0 : r->at.attempt)) {
			open_attempt(r, (struct output_position){.step = step, .attempt = attempt},
				     false);
			return;
		}
		if (one_step || (r->follow && !job_state_is_ended(r->status.state) &&
				 job_status_parallel_step_is_active(&r->status, step)))
			return;
	}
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

static void request_status(struct reader *r)
{
	r->wait.cursor = r->status.cursor;
	r->wait.wait_ms = r->reading ? 0 : API_LONG_POLL_MS;
	r->call->node = id_none;
	r->call->failed = on_status_failure;
	api_rpc(r->call, RPC_JOB_WAIT, job_wait_request_encode(&r->wait, api_arguments(r->call)),
		on_status);
}

/* --- output that the worker cannot serve --- */

static void on_workers(struct api_call *call, struct bytes body)
{
	struct worker_search *search = &((struct reader *)call->state)->search;
	json_auto_t *rows = api_listing_sources(body, api_worker_list.response);
	json_auto_t *cursor = api_listing_cursor(body);

	for (size_t i = 0; i < json_array_size(rows); i++) {
		const json_t *row = json_array_get(rows, i);
		const struct id id = value_id(row, "id");

		if (strcmp(value_string(row, "state"), "disconnected") != 0 &&
		    buffer_append(&search->ids, bytes_of(&id, sizeof(id))) != OK)
			break;
	}
	search->has_more = cursor != NULL;
	snprintf(search->cursor, sizeof(search->cursor), "%s",
		 cursor ? json_string_value(cursor) : "");
	advance(call->x);
}

static bool try_another_worker(struct reader *r)
{
	struct worker_search *search = &r->search;
	struct listing_query query = {0};

	if (search->ids.len > 0) {
		search->ids.len -= sizeof(r->worker);
		memcpy(&r->worker, search->ids.data + search->ids.len, sizeof(r->worker));
		advance(r->call->x);
		return true;
	}
	if (!search->has_more)
		return false;
	memcpy(query.cursor, search->cursor, sizeof(query.cursor));
	r->call->node = id_none;
	r->call->failed = NULL;
	api_rpc(r->call, RPC_WORKERS,
		listing_query_encode(RPC_WORKERS, RPC_NO_ARGUMENTS, &query, api_arguments(r->call)),
		on_workers);
	return true;
}

/* The job's record keeps the end of its final attempt's output, unless that attempt was lost. */
static bool has_recorded_tails(const struct reader *r)
{
	const struct job_status *status = &r->status;

	return job_state_is_ended(status->state) && status->parallel_steps.len == 0 &&
	       r->at.step == status->step && r->at.attempt == status->attempt &&
	       !job_status_lacks_output(status);
}

static void write_recorded_tail(struct reader *r, uint32_t stream, struct bytes reason)
{
	const struct merge_sink sink = output_writer_sink(&r->writer);
	const uint64_t size = stream == STREAM_OUT ? r->status.out_size : r->status.err_size;
	const struct bytes tail = stream == STREAM_OUT ? r->status.out_tail : r->status.err_tail;
	uint64_t *offset = &r->merge.printed[stream];

	if (r->merge.seeking)
		*offset = size > r->merge.start.tail_bytes ? size - r->merge.start.tail_bytes
							   : r->at.offset[stream];
	if (!r->merge.selected[stream] || size <= *offset)
		return;
	if (size - *offset > tail.len) {
		r->incomplete = true;
		output_writer_gap(&r->writer, stream, size - *offset - tail.len, reason);
		*offset = size - tail.len;
	}
	const size_t len = (size_t)(size - *offset);

	if (len > 0)
		sink.on_data(sink.context, stream, 0, bytes_of(tail.data + tail.len - len, len));
	*offset = size;
}

static void give_up_attempt(struct reader *r, const struct rpc_response *response)
{
	if (has_recorded_tails(r)) {
		if (!api_stream_begin(r->call))
			return;
		write_recorded_tail(r, STREAM_OUT, response->error);
		write_recorded_tail(r, STREAM_ERR, response->error);
	} else if (r->call->streaming) {
		r->incomplete = true;
		output_writer_gap(&r->writer, STREAM_COUNT, 0, response->error);
	} else if (has_further_task(r) && !value_bool(r->call->input, "whole")) {
		r->incomplete = true;
	} else {
		api_fail(r->call, api_is_transient(response) ? 503 : 404, NULL,
			 "cannot read attempt %u: %.*s", r->at.attempt, BYTES_ARG(response->error));
		return;
	}
	close_attempt(r);
	advance_when_drained(r);
}

static bool is_worth_retrying(struct reader *r, const struct rpc_response *response)
{
	const uint64_t now_us = r->call->x->now_us;

	if (r->follow && attempt_is_live(r))
		return true;
	if (has_recorded_tails(r) && r->status.out_size <= r->status.out_tail.len &&
	    r->status.err_size <= r->status.err_tail.len)
		return false; /* the record has everything */
	if (r->failing_since_us == 0)
		r->failing_since_us = now_us;
	return api_is_transient(response) &&
	       (now_us - r->failing_since_us) / 1000 < API_OUTPUT_PATIENCE_MS;
}

static bool on_read_failure(struct api_call *call, const struct rpc_response *response)
{
	struct reader *r = call->state;

	set_long_polling(r, false);
	if (response->code == EXIT_DENIED)
		return false;
	if (try_another_worker(r))
		return true;
	if (is_worth_retrying(r, response)) {
		r->status_due_us = 0;
		advance_after_backoff(r);
	} else if (attempt_is_live(r) && !api_is_transient(response)) {
		close_attempt(r); /* the assignment has not reached the worker yet */
		advance_when_drained(r);
	} else {
		give_up_attempt(r, response);
	}
	return true;
}

/* --- reading --- */

static void on_chunk(struct api_call *call, struct bytes body)
{
	struct reader *r = call->state;
	const struct merge_sink sink = output_writer_sink(&r->writer);
	const bool was_short_poll = !r->long_polling && !r->merge.seeking;
	struct output_chunk chunk;

	set_long_polling(r, false);
	if (output_chunk_decode(body, &r->request, &chunk) != OK) {
		api_fail_bad_response(call);
		return;
	}
	if (!api_stream_begin(call))
		return;
	r->failing_since_us = 0;
	r->search.has_more = false;
	buffer_clear(&r->search.ids);
	merge_handle_response(&r->merge, &r->request, &chunk, &sink);
	const bool is_idle =
		was_short_poll && chunk.body[STREAM_OUT].len + chunk.body[STREAM_ERR].len == 0;

	if (r->merge.eof ||
	    (!r->follow && (attempt_is_live(r) || is_idle) && merge_is_caught_up(&r->merge)))
		close_attempt(r);
	if (r->reading && is_idle) {
		advance_after_backoff(r);
		return;
	}
	r->backoff_ms = 0;
	advance_when_drained(r);
}

static void request_chunk(struct reader *r)
{
	const uint32_t limit =
		r->call->operation->events ? API_OUTPUT_EVENT_CHUNK : API_OUTPUT_RAW_CHUNK;

	if (id_is_none(r->worker)) {
		on_read_failure(r->call, &(struct rpc_response){
						 .code = EXIT_ERROR,
						 .error = BYTES("no connected worker has it")});
		return;
	}
	/* The merge plans larger reads than these, so have it continue from what was written. */
	merge_reset_requests(&r->merge);
	set_long_polling(r, r->follow);
	(void)merge_next_request(&r->merge, r->long_polling ? API_LONG_POLL_MS : 0, &r->request);
	for (uint32_t stream = 0; stream < STREAM_COUNT; stream++)
		if (r->request.len[stream] > limit)
			r->request.len[stream] = limit;
	r->call->node = r->worker;
	r->call->failed = on_read_failure;
	api_rpc(r->call, RPC_OUTPUT, output_request_encode(&r->request, api_arguments(r->call)),
		on_chunk);
}

static void finish(const struct reader *r)
{
	const bool has_events = r->call->operation->events != NULL;

	if (!api_stream_begin(r->call))
		return;
	if (has_events)
		api_stream_event(r->call, "end", NULL, jobs_status_source(&r->status));
	exchange_stream_end(r->call->x, has_events || !r->incomplete);
}

static void advance(struct exchange *x)
{
	struct api_call *call = x->state;
	struct reader *r = call->state;
	const bool expects_changes = r->follow && !job_state_is_ended(r->status.state);

	if (r->writer.has_gap && value_bool(call->input, "whole")) {
		exchange_stream_end(x, false);
		return;
	}
	if (call->operation->events && r->status.cursor != r->reported_cursor)
		api_stream_event(call, "status", NULL, jobs_status_source(&r->status));
	r->reported_cursor = r->status.cursor;
	if (!r->reading)
		open_next_attempt(r);
	if (r->reading && !(expects_changes && x->now_us >= r->status_due_us))
		request_chunk(r);
	else if (r->reading || (expects_changes && !value_has(call->input, "attempt")))
		request_status(r);
	else
		finish(r);
}

/* --- starting --- */

/* Attempts are numbered across steps, so one belongs to the step whose last attempt is next. */
static bool find_attempt_step(const struct job_status *status, uint32_t attempt, uint32_t *step)
{
	uint32_t nearest = UINT32_MAX;

	*step = status->step;
	if (status->is_gang) /* all tasks share the number */
		return attempt <= status->attempt;
	for (uint32_t i = 0; i < status->step_count; i++) {
		const uint32_t last = job_status_last_attempt(status, i).attempt;

		if (last >= attempt && last < nearest) {
			nearest = last;
			*step = i;
		}
	}
	return nearest != UINT32_MAX || attempt <= status->attempt;
}

static bool choose_start(const struct reader *r, struct output_position *start)
{
	const json_t *input = r->call->input;

	if (r->status.is_array)
		return api_fail(r->call, 409, "id",
				"an array has no output of its own; name an element as ID.INDEX");
	if (r->at.step >= r->status.step_count)
		return api_fail(r->call, 400, "Last-Event-ID", "Last-Event-ID is of another job");
	*start = (struct output_position){.attempt = value_u32(input, "attempt", 0)};
	if (value_has(input, "tail_bytes"))
		start->step = job_status_last_started_step(&r->status);
	if (start->attempt > 0 && !find_attempt_step(&r->status, start->attempt, &start->step))
		return api_fail(r->call, 404, "attempt", "the job has no attempt %u",
				start->attempt);
	if (value_has(input, "step") &&
	    !job_status_find_step(&r->status, value_string(input, "step"), &start->step))
		return api_fail(r->call, 404, "step", "the job has no step `%s`",
				value_string(input, "step"));
	return true;
}

static void on_authorized(struct api_call *call, struct bytes body)
{
	struct reader *r = call->state;
	struct output_position start = {0};

	(void)body;
	if (!choose_start(r, &start))
		return;
	if ((r->follow || call->operation->events) && !api_stream_begin(call))
		return;
	if (r->at.attempt > 0)
		open_attempt(r, r->at, true);
	else if (start.attempt > 0)
		open_attempt(r, start, false);
	else
		r->at.step = start.step;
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
	r->request.attempt = (struct attempt){.job = r->status.job, .number = 1};
	call->node = r->status.job;
	call->failed = on_probe_failure;
	api_rpc(call, RPC_OUTPUT, output_request_encode(&r->request, api_arguments(call)),
		on_authorized);
}

static void read_output(struct api_call *call)
{
	struct reader *r = api_state_new(call, sizeof(*r), reader_fini);
	const char *id = call->operation->events ? api_last_event_id(call) : "";

	r->call = call;
	r->follow = value_has(call->input, "follow") ? value_bool(call->input, "follow")
						     : call->operation->events != NULL;
	r->writer = (struct output_writer){.call = call, .merge = &r->merge};
	buffer_init(&r->status_body, FRAME_MAX);
	buffer_init(&r->search.ids, FRAME_MAX);
	if (id[0] && !output_position_parse(id, &r->at))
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
		  FIELD("attempt", INTEGER, "Only this attempt (default: the last of each step)",
			.min = 1, .max = UINT32_MAX),
		  FIELD("tail_bytes", INTEGER,
			"Start this far before the end of the last started step"),
		  FIELD("since", TIME, "Skip what was written before this time"));

static API_SCHEMA(raw_schema, NULL, &selection_schema,
		  FIELD("follow", BOOL, "Continue until the job ends"),
		  FIELD("whole", BOOL,
			"Fail the transfer as soon as a part turns out to be cut or lost"));

const struct api_operation api_job_output = {
	.id = "getJobOutput",
	.summary = "Download a job's output",
	.description = "If a part was lost with its worker, the transfer fails after the rest.",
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
