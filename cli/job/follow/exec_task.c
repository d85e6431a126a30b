/* The per-node state machine of `witan exec`. */
#include "cli/job/follow/exec_task.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "cli/base/clock.h"
#include "cli/base/fail.h"
#include "cli/client/arguments.h"
#include "cli/job/follow/open_holds.h"
#include "cli/job/submit/idempotency_key.h"
#include "core/base/bytes_ops.h"
#include "core/base/must.h"
#include "sched/shared/job/spec/certified_label.h"

#define LONG_POLL_MS 20000u
#define RETRY_MS     100
/* The HTTPS client has few connections, so the polls of many tasks have to take turns. */
#define REMOTE_LONG_POLL_MS 500u

static const char MAY_STILL_RUN[] = "submission unconfirmed, so it may still run; see `witan jobs`";

static uint32_t long_poll_ms(const struct client *c)
{
	return c->remote ? REMOTE_LONG_POLL_MS : LONG_POLL_MS;
}

void exec_task_init(struct exec_task *task, struct exec_result *result, struct id node,
		    const struct submit_request *submission, bool captures_output)
{
	*task = (struct exec_task){.result = result,
				   .node = node,
				   .submission = submission,
				   .captures_output = captures_output};
	idempotency_key_random(task->key);
	task->reader = randombytes_random() | 1;
	for (uint32_t i = 0; i < STREAM_COUNT; i++)
		buffer_init(&task->output[i], EXEC_LINE_MAX);
}

void exec_task_fini(struct exec_task *task)
{
	for (uint32_t i = 0; i < STREAM_COUNT; i++)
		buffer_fini(&task->output[i]);
}

/* --- requests --- */

/* Safe to repeat, because every submission carries the task's idempotency key. */
static void send_submit(struct exec_task *task, struct client *c)
{
	char constraint[sizeof("node=") + ID_TEXT_LEN];
	struct submit_request submission = *task->submission;
	AUTO_BUFFER encoded = BUFFER_INIT(FRAME_MAX);
	AUTO_BUFFER out = BUFFER_INIT(FRAME_MAX);

	snprintf(constraint, sizeof(constraint), "node=%s", id_text(task->node).s);
	memcpy(submission.key, task->key, sizeof(submission.key));
	/* Another worker could take the id as its name, so the certified constraints still apply. */
	must_ok(certified_constraints_copy(constraint, submission.spec.constraints, &encoded));
	submission.spec.constraints = buffer_bytes(&encoded);
	if (submit_request_encode(&submission, &out) == OK)
		task->job_request_id = client_send(c, RPC_SUBMIT, id_none, buffer_bytes(&out));
	else
		exec_task_fail(task, "the command is too long");
}

static void request_status(struct exec_task *task, struct client *c)
{
	struct job_wait_request request = {.cursor = task->status_cursor,
					   .wait_ms = task->status_cursor ? long_poll_ms(c) : 0};

	id_format(task->job, request.prefix);
	const struct bytes arguments = ARGUMENTS(job_wait_request_encode, &request);
	task->job_request_id = client_send(c, RPC_JOB_WAIT, id_none, arguments);
}

static void request_output(struct exec_task *task, struct client *c)
{
	struct output_request *request = &task->output_request;

	*request = (struct output_request){
		.attempt = {.job = task->job, .number = task->attempt},
		.wait_ms = task->job_ended ? 0 : long_poll_ms(c),
		.hold = {.reader = task->reader, .duration_s = OUTPUT_HOLD_MAX_S}};
	for (uint32_t stream = 0; stream < STREAM_COUNT; stream++) {
		request->offset[stream] = task->offsets[stream];
		request->hold.position[stream] = task->offsets[stream];
		request->len[stream] = OUTPUT_CHUNK_MAX / 2;
	}
	const struct bytes arguments = ARGUMENTS(output_request_encode, request);
	task->output_request_id = client_send(c, RPC_OUTPUT, task->worker, arguments);
	open_holds_note_request(c, task->worker, request);
}

static void send_cancel(struct exec_task *task, struct client *c)
{
	const struct bytes arguments = ARGUMENTS(job_request_encode, id_text(task->job).s);

	task->cancel_request_id = client_send(c, RPC_JOB_CANCEL, id_none, arguments);
}

void exec_task_send(struct exec_task *task, struct client *c)
{
	if (task->done || (task->retry_at_ms && monotonic_ms() < task->retry_at_ms))
		return;
	task->retry_at_ms = 0;
	if (task->cancel_requested && !task->job_request_id && id_is_none(task->job)) {
		/* Submitting again would tell the job's id, but could also start the command. */
		exec_task_fail(task, task->maybe_accepted ? MAY_STILL_RUN : "cancelled");
		return;
	}
	if (task->cancel_requested && !task->cancel_request_id && !id_is_none(task->job) &&
	    !task->job_ended)
		send_cancel(task, c);
	if (!task->job_request_id && id_is_none(task->job))
		send_submit(task, c);
	else if (!task->job_request_id && !task->job_ended)
		request_status(task, c);
	if (!task->output_request_id && task->attempt > 0)
		request_output(task, c);
}

void exec_task_reset_requests(struct exec_task *task)
{
	task->maybe_accepted = true;
	task->job_request_id = task->output_request_id = task->cancel_request_id = 0;
}

void exec_task_cancel(struct exec_task *task, const char *reason)
{
	snprintf(task->result->reason, sizeof(task->result->reason), "%s", reason);
	task->cancel_requested = true;
}

/* --- responses --- */

static void emit_output(struct exec_task *task, uint32_t stream, struct bytes data)
{
	FILE *out = stream == STREAM_ERR ? stderr : stdout;

	task->offsets[stream] += data.len;
	if (task->captures_output) {
		size_t available = EXEC_LINE_MAX - task->output[stream].len;
		buffer_must_append(
			&task->output[stream],
			bytes_of(data.data, data.len < available ? data.len : available));
		return;
	}
	exec_output_lines(task->result->name, &task->output[stream], data, out);
	(void)fflush(out);
}

static void finish(struct exec_task *task)
{
	const bool truncated = task->captures_output &&
			       (task->offsets[STREAM_OUT] > task->output[STREAM_OUT].len ||
				task->offsets[STREAM_ERR] > task->output[STREAM_ERR].len);

	task->done = true;
	if (truncated && !task->result->reason[0])
		snprintf(task->result->reason, sizeof(task->result->reason),
			 "output truncated at %u KiB; see `witan logs %.8s`", EXEC_LINE_MAX >> 10,
			 id_text(task->job).s);
	if (task->has_gap && task->result->code == 0 && !task->result->reason[0])
		snprintf(task->result->reason, sizeof(task->result->reason), "output incomplete");
	if ((truncated || task->has_gap) && task->result->code == 0)
		task->result->code = EXIT_RUN_FAILED;
	for (uint32_t i = 0; i < STREAM_COUNT && !task->captures_output; i++)
		exec_output_flush(task->result->name, &task->output[i],
				  i == STREAM_ERR ? stderr : stdout);
	(void)fflush(stdout);
}

void exec_task_fail(struct exec_task *task, const char *reason)
{
	task->result->code = EXIT_RUN_FAILED;
	snprintf(task->result->reason, sizeof(task->result->reason), "%s", reason);
	task->job_ended = true;
	finish(task);
}

/* The job status carries the tail of each stream, which saves a request to the worker for short
 * output. Returns false if the tail does not cover everything that is still missing. */
static bool emit_tail(struct exec_task *task, uint32_t stream, uint64_t size, struct bytes tail)
{
	uint64_t missing = size > task->offsets[stream] ? size - task->offsets[stream] : 0;

	if (missing > tail.len)
		return false;
	if (missing)
		emit_output(task, stream,
			    bytes_of(tail.data + tail.len - missing, (size_t)missing));
	return true;
}

static bool is_stdout_closed(const struct exec_task *task)
{
	return !task->captures_output && ferror(stdout);
}

static void handle_job_end(struct exec_task *task, const struct job_status *status)
{
	bool ok = job_status_succeeded(status);

	task->job_ended = true;
	task->result->code = ok || status->exit_code > 0 ? status->exit_code : EXIT_RUN_FAILED;
	if (!ok && !task->result->reason[0])
		snprintf(task->result->reason, sizeof(task->result->reason), "%s", status->reason);
	bool stdout_complete = emit_tail(task, STREAM_OUT, status->out_size, status->out_tail);
	bool stderr_complete = emit_tail(task, STREAM_ERR, status->err_size, status->err_tail);
	if ((stdout_complete && stderr_complete) || task->attempt == 0 || is_stdout_closed(task))
		finish(task);
}

static void handle_status(struct exec_task *task, const struct rpc_response *response)
{
	struct job_status status;

	if (job_status_decode(response->body, &status) != OK) {
		exec_task_fail(task, BAD_RESPONSE_MESSAGE);
		return;
	}
	task->status_cursor = status.cursor;
	/* The worker rejected the attempt: the job is queued again and has no output. */
	if (id_is_none(status.worker))
		status.attempt = 0;
	if (status.attempt != task->attempt) {
		task->output_request_id = 0;
		task->offsets[0] = task->offsets[1] = 0;
	}
	task->attempt = status.attempt;
	task->worker = status.worker;
	if (job_state_is_ended(status.state))
		handle_job_end(task, &status);
}

/* Output survives a restart of the worker's agent, so keep retrying for a while. */
static void handle_output_error(struct exec_task *task, const struct rpc_response *response)
{
	int64_t now_ms = monotonic_ms();

	task->retry_at_ms = now_ms + RETRY_MS;
	if (!task->job_ended)
		return;
	if (task->unreachable_since_ms == 0)
		task->unreachable_since_ms = now_ms;
	if (client_is_retryable(response->code) &&
	    now_ms - task->unreachable_since_ms < AGENT_RESTART_TIMEOUT_MS)
		return;
	fprintf(stderr, "witan: %s: cannot fetch the rest of the output: %.*s\n",
		task->result->name, BYTES_ARG(response->error));
	task->has_gap = true;
	finish(task);
}

static void handle_output(struct exec_task *task, const struct rpc_response *response)
{
	struct output_chunk chunk;

	if (response->code != EXIT_OK) {
		handle_output_error(task, response);
		return;
	}
	task->unreachable_since_ms = 0;
	if (output_chunk_decode(response->body, &task->output_request, &chunk) != OK)
		return;
	for (uint32_t stream = 0; stream < STREAM_COUNT; stream++) {
		if (chunk.offset[stream] > task->offsets[stream]) {
			fprintf(stderr, "witan: %s: … %" PRIu64 " bytes of output were cut out …\n",
				task->result->name, chunk.offset[stream] - task->offsets[stream]);
			task->offsets[stream] = chunk.offset[stream];
			task->has_gap = true;
		}
		/* The tail may have been printed while this request was in flight. */
		uint64_t already_printed = task->offsets[stream] - chunk.offset[stream];
		if (already_printed < chunk.body[stream].len)
			emit_output(task, stream,
				    bytes_of(chunk.body[stream].data + already_printed,
					     chunk.body[stream].len - (size_t)already_printed));
	}
	if (chunk.eof)
		open_holds_forget(task->job, task->reader);
	if (task->job_ended && (chunk.eof || is_stdout_closed(task)))
		finish(task);
	else if (chunk.eof)
		task->retry_at_ms = monotonic_ms() + RETRY_MS; /* wait for the final status */
}

static void handle_accepted(struct exec_task *task, const struct rpc_response *response)
{
	struct submit_response accepted;

	if (submit_response_decode(response->body, &accepted) == OK)
		task->job = accepted.job;
	else
		exec_task_fail(task, BAD_RESPONSE_MESSAGE);
}

bool exec_task_handle_response(struct exec_task *task, uint64_t request_id,
			       const struct rpc_response *response)
{
	if (request_id && request_id == task->output_request_id) {
		task->output_request_id = 0;
		if (!task->done)
			handle_output(task, response);
		return true;
	}
	if (request_id && request_id == task->cancel_request_id) {
		task->cancel_request_id = 0;
		task->cancel_requested = client_is_retryable(response->code);
		task->retry_at_ms = monotonic_ms() + RETRY_MS;
		return true;
	}
	if (!request_id || request_id != task->job_request_id)
		return false;
	task->job_request_id = 0;
	bool first = id_is_none(task->job) && !task->maybe_accepted;
	task->maybe_accepted = true;
	if (response->code == EXIT_CONFIG && first) {
		idempotency_key_drop_time(task->key, NULL);
	} else if (response->code != EXIT_OK && client_is_retryable(response->code)) {
		task->retry_at_ms = monotonic_ms() + RETRY_MS;
	} else if (response->code != EXIT_OK) {
		char reason[sizeof(task->result->reason)];
		snprintf(reason, sizeof(reason), "%.*s", BYTES_ARG(response->error));
		exec_task_fail(task, reason);
	} else if (id_is_none(task->job)) {
		handle_accepted(task, response);
	} else {
		handle_status(task, response);
	}
	return true;
}
