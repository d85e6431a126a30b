/* Follows a job: tracks its status, and selects which attempt's output to print. */
#include "cli/job/follow.h"

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cli/base/clock.h"
#include "cli/base/fail.h"
#include "cli/client/arguments.h"
#include "cli/client/failover.h"
#include "cli/job/output_locate.h"
#include "cli/job/printer.h"
#include "cli/job/progress.h"
#include "core/base/bytes_ops.h"
#include "core/base/must.h"
#include "sched/api/job_steps.h"
#include "sched/api/output_merge.h"
#include "sched/job/parallel_steps.h"

#define LONG_POLL_MS        20000u
#define RESPONSE_TIMEOUT_MS 60000
/* A remote client has 64 calls in progress at most, so many tasks must take turns. */
#define LONG_POLLS_MAX 32u
#define SHORT_POLL_MS  250u
#define RETRY_MS       100
#define FIRST_RETRY_MS 4 /* an attempt may be just about to start; doubles up to RETRY_MS */
/* Reads of a running attempt may fail for about a second before that is reported. */
#define SILENT_REFUSALS 14u
#define READS_MAX       (MERGE_WINDOW + 1)
/* --tail reads at least this much, and eight times more each time it finds too few lines. */
#define TAIL_BYTES_MIN          (64u << 10)
#define BYTES_PER_LINE_ESTIMATE 128u

struct pending_read {
	uint64_t request_id; /* 0 if the slot is free */
	struct output_request request;
};

struct follower {
	const struct follow_options *options;
	struct client *client;
	struct job_status status; /* the latest; borrows from status_body */
	struct buffer status_body;
	bool has_status;
	bool job_ended;
	bool needs_task_followers;  /* the job is a gang, so this follower prints nothing */
	uint64_t status_request_id; /* 0 if none is outstanding */
	/* The attempt whose output is being printed. */
	uint32_t step;
	struct id worker; /* id_none if unassigned */
	uint32_t attempt; /* 0 before the first */
	bool attempt_ended;
	struct output_merge merge;
	struct pending_read reads[READS_MAX];
	struct printer printer;
	uint64_t tail_bytes; /* how far before the end reading started */
	bool drained;        /* all available output has been printed */
	bool output_lost;    /* some output was unavailable */
	bool output_cut;
	int64_t unreachable_since_ms; /* when output requests began to fail, or 0 */
	bool idle;                    /* no attempt has output to print at the moment */
	bool step_not_found;
	int failure_code; /* not EXIT_OK if following cannot go on; client->error has the message */
	bool director_lost;
	uint32_t refusals; /* consecutive failed reads of a running attempt */
	bool requeue_reported;
	struct job_progress progress;
};

static void request_status(struct follower *f)
{
	struct job_wait_request request = {
		.cursor = f->has_status ? f->status.cursor : 0,
		.wait_ms = f->options->until_end && f->has_status ? LONG_POLL_MS : 0};

	id_format(f->options->job, request.prefix);
	const struct bytes arguments = ARGUMENTS(job_wait_request_encode, &request);
	f->status_request_id = client_send(f->client, RPC_JOB_WAIT, id_none, arguments);
}

static void request_output(struct follower *f)
{
	/* --tail first collects only what has been written so far. */
	bool long_poll = f->options->until_end && !f->attempt_ended && !f->printer.buffering;

	const uint32_t poll_ms = f->status.is_gang && f->status.step_count > LONG_POLLS_MAX
					 ? SHORT_POLL_MS
					 : LONG_POLL_MS;

	for (uint32_t i = 0; i < READS_MAX; i++) {
		struct pending_read *pending = &f->reads[i];

		if (pending->request_id != 0)
			continue;
		if (!merge_next_request(&f->merge, long_poll ? poll_ms : 0, &pending->request))
			return;
		const struct bytes arguments = ARGUMENTS(output_request_encode, &pending->request);
		pending->request_id = client_send(f->client, RPC_OUTPUT, f->worker, arguments);
		if (pending->request_id == 0)
			return; /* connection lost */
	}
}

static void notify_user(const struct follower *f, const char *text)
{
	if (!f->options->quiet && text[0])
		fprintf(stderr, "witan: %s\n", text);
}

/* --- selecting the attempt --- */

/* Start reading the selected attempt. Responses to earlier reads will be ignored. */
static void restart_merge(struct follower *f)
{
	const struct attempt attempt = {
		.job = f->options->job, .step = f->step, .number = f->attempt};
	const struct merge_start from = {.since_us = f->options->since_us,
					 .tail_bytes = f->tail_bytes};

	memset(f->reads, 0, sizeof(f->reads));
	merge_fini(&f->merge);
	merge_init(&f->merge, attempt, &from, !f->options->skip_stream[STREAM_OUT],
		   !f->options->skip_stream[STREAM_ERR]);
	f->drained = false;
}

static void switch_to_attempt(struct follower *f, uint32_t step, const struct step_result *result)
{
	char text[160], name[NAME_MAX_LEN + 1];

	if (f->attempt > 0 && step <= f->step) {
		snprintf(text, sizeof(text), "retrying %s: attempt %u",
			 step == f->step && f->status.step_count > 1 && !f->status.is_gang
				 ? "the step"
				 : "the job",
			 result->attempt);
		notify_user(f, text);
	}
	if (f->status.step_count > 1 && isatty(STDERR_FILENO) && !f->options->step[0]) {
		job_status_step_name(&f->status, step, name);
		snprintf(text, sizeof(text), "step %u of %u%s%s", step + 1, f->status.step_count,
			 name[0] ? ": " : "", name);
		notify_user(f, text);
	}
	f->step = step;
	f->attempt = result->attempt;
	restart_merge(f);
}

static bool wants_earlier_attempt(const struct follower *f)
{
	return f->options->attempt > 0 &&
	       f->options->attempt != job_status_last_attempt(&f->status, f->step).attempt;
}

/* Handle --attempt for a superseded attempt, which may have run on another worker. Returns false if
 * no such attempt was requested. */
static bool select_earlier_attempt(struct follower *f)
{
	struct step_result result = job_status_last_attempt(&f->status, f->step);

	if (!wants_earlier_attempt(f))
		return false;
	result.attempt = f->options->attempt;
	if (f->attempt == 0) {
		const struct attempt attempt = {
			.job = f->options->job, .step = f->step, .number = result.attempt};

		switch_to_attempt(f, f->step, &result);
		f->worker = result.worker;
		/* On failure, the read that follows reports that the output is missing. */
		(void)output_locate(f->client, attempt, &f->worker);
	}
	f->attempt_ended = true;
	f->idle = f->drained || id_is_none(f->worker);
	return true;
}

/* Stay on the current attempt until it is drained, then move to the next step that has started. */
static void select_attempt(struct follower *f)
{
	uint32_t step = f->step;
	struct parallel_step parallel;

	if (select_earlier_attempt(f))
		return;
	f->idle = false;
	if (!f->options->step[0] && f->status.step < step && !f->job_ended &&
	    !parallel_steps_find(f->status.parallel_steps, step, &parallel))
		step = f->status.step; /* the job restarted at an earlier step */
	for (; step < f->status.step_count; step++) {
		struct step_result result = job_status_last_attempt(&f->status, step);

		if (result.attempt > 0 && (step != f->step || result.attempt != f->attempt))
			switch_to_attempt(f, step, &result);
		if (result.attempt > 0 && !f->drained) {
			f->worker = result.worker;
			f->attempt_ended = result.state != STEP_PENDING || f->job_ended;
			return;
		}
		if (f->options->step[0] || (job_status_parallel_step_is_active(&f->status, step) &&
					    !f->job_ended && f->options->until_end))
			break;
	}
	f->idle = true;
}

/* --- output tails from the job status --- */

/* Whether the tails in the job status belong to the selected attempt. That is unknown if the job
 * ended in a parallel block. */
static bool is_final_attempt(const struct follower *f)
{
	return f->job_ended && f->status.parallel_steps.len == 0 && f->step == f->status.step &&
	       f->attempt == f->status.attempt;
}

static uint64_t unprinted_bytes(const struct follower *f, uint32_t stream)
{
	uint64_t size = stream == STREAM_OUT ? f->status.out_size : f->status.err_size;

	if (f->options->skip_stream[stream] || size <= f->merge.printed[stream])
		return 0;
	return size - f->merge.printed[stream];
}

static struct bytes tail_of(const struct follower *f, uint32_t stream)
{
	return stream == STREAM_OUT ? f->status.out_tail : f->status.err_tail;
}

static void print_tail(struct follower *f, uint32_t stream)
{
	struct bytes tail = tail_of(f, stream);
	uint64_t missing = unprinted_bytes(f, stream);

	if (missing < tail.len)
		tail = bytes_of(tail.data + tail.len - missing, (size_t)missing);
	printer_write(&f->printer, stream, 0, tail);
	f->merge.printed[stream] += missing;
}

/* Whether the tails in the job status make a request to the worker unnecessary. Only the worker
 * knows the timestamps and how the two streams interleave. */
static bool tails_suffice(const struct follower *f)
{
	uint64_t out = unprinted_bytes(f, STREAM_OUT), err = unprinted_bytes(f, STREAM_ERR);

	return is_final_attempt(f) && !job_status_lacks_output(&f->status) &&
	       !f->options->timestamps && f->options->since_us == 0 &&
	       out <= f->status.out_tail.len && err <= f->status.err_tail.len &&
	       (out == 0 || err == 0);
}

/* The worker or its spool is gone: print the tails and report what is missing. */
static void fall_back_to_tails(struct follower *f, struct bytes reason)
{
	static const char *const name[STREAM_COUNT] = {"stdout", "stderr"};
	const bool sizes_known = is_final_attempt(f) && !job_status_lacks_output(&f->status);

	f->output_lost = f->output_lost || !sizes_known;
	if (!sizes_known)
		fprintf(stderr, "witan: … output unavailable: %.*s …\n", BYTES_ARG(reason));
	for (uint32_t stream = 0; stream < STREAM_COUNT && sizes_known; stream++) {
		uint64_t missing = unprinted_bytes(f, stream);

		f->output_lost = f->output_lost || missing > tail_of(f, stream).len;
		if (missing > tail_of(f, stream).len)
			fprintf(stderr, "witan: … %llu bytes of %s unavailable: %.*s …\n",
				(unsigned long long)(missing - tail_of(f, stream).len),
				name[stream], BYTES_ARG(reason));
		print_tail(f, stream);
	}
	f->drained = true;
}

/* --- responses --- */

/* Print the reason once when the job becomes held, stopped or scheduled for later. */
static void report_pause(const struct follower *f, const struct job_status *status)
{
	bool paused = status->state == JOB_STOPPED || status->state == JOB_SCHEDULED;

	if (status->held && !(f->has_status && f->status.held))
		notify_user(f, status->reason);
	else if (paused && !(f->has_status && f->status.state == status->state))
		notify_user(f, status->reason);
}

/* A job that a worker refuses is offered to others before it fails. Give the reason at once. */
static void report_requeue(struct follower *f, const struct job_status *status)
{
	if (f->requeue_reported || !f->options->until_end || status->state != JOB_QUEUED ||
	    status->attempt == 0 || status->held)
		return;
	f->requeue_reported = true;
	if (!f->has_status || f->status.state != JOB_SCHEDULED) /* else report_pause() gave it */
		notify_user(f, status->reason);
}

/* A response is only valid until the next receive. */
static void keep_status(struct follower *f, struct bytes body)
{
	buffer_clear(&f->status_body);
	buffer_must_append(&f->status_body, body);
	must_ok(job_status_decode(buffer_bytes(&f->status_body), &f->status));
}

static void handle_status(struct follower *f, const struct rpc_response *response)
{
	struct job_status status;
	bool first = !f->has_status;

	if (job_status_decode(response->body, &status) != OK)
		return;
	f->needs_task_followers =
		status.is_gang && !f->options->step[0] && status.step_count - 1 < STEPS_MAX;
	if (f->needs_task_followers) {
		f->status.step_count = status.step_count;
		return;
	}
	f->director_lost = false;
	if (f->has_status && status.unknown && !f->status.unknown)
		notify_user(f, "the worker is unreachable; waiting for it");
	report_pause(f, &status);
	report_requeue(f, &status);
	f->has_status = true;
	f->job_ended = job_state_is_ended(status.state);
	keep_status(f, response->body);
	if (first && f->options->step[0])
		f->step_not_found = !job_status_find_step(&f->status, f->options->step, &f->step);
	else if (first && (f->options->tail || f->options->attempt > 0))
		f->step = job_status_last_started_step(&f->status);
	/* advance() searches for it. Here that would overwrite the other followers' response. */
	if (wants_earlier_attempt(f))
		return;
	select_attempt(f);
	if (!f->idle && tails_suffice(f)) {
		print_tail(f, STREAM_OUT);
		print_tail(f, STREAM_ERR);
		f->drained = true;
	}
}

static void on_data(void *context, uint32_t stream, uint64_t wall_us, struct bytes data)
{
	struct follower *f = context;

	printer_write(&f->printer, stream, wall_us, data);
}

static void on_gap(void *context, uint32_t stream, uint64_t bytes)
{
	struct follower *f = context;

	f->output_cut = true;
	printer_gap(&f->printer, stream, bytes);
}

static void report_output_delay(const struct rpc_response *response)
{
	fprintf(stderr, "witan: cannot fetch the output: %.*s; waiting for it\n",
		BYTES_ARG(response->error));
}

/* Output survives a restart of the worker's agent, so keep retrying for a while. */
static bool should_retry_output(struct follower *f, const struct rpc_response *response)
{
	if (!client_is_retryable(response->code))
		return false;
	if (f->status.worker_is_removed && id_equal(f->worker, f->status.worker))
		return false;
	if (f->unreachable_since_ms == 0) {
		f->unreachable_since_ms = monotonic_ms();
		report_output_delay(response);
	}
	return monotonic_ms() - f->unreachable_since_ms < AGENT_RESTART_TIMEOUT_MS;
}

static void handle_output(struct follower *f, struct pending_read *pending,
			  const struct rpc_response *response)
{
	const struct merge_sink sink = {f, on_data, on_gap};
	struct output_chunk chunk;
	bool was_seeking = f->merge.seeking;

	pending->request_id = 0;
	if (response->code != EXIT_OK ||
	    output_chunk_decode(response->body, &pending->request, &chunk) != OK) {
		merge_handle_failure(&f->merge, &pending->request);
		if (!f->attempt_ended && f->options->until_end) {
			if (client_is_retryable(response->code) &&
			    f->refusals++ == SILENT_REFUSALS && !f->options->quiet)
				report_output_delay(response);
		} else if (!f->drained && !should_retry_output(f, response)) {
			fall_back_to_tails(f, response->error);
		}
		return;
	}
	f->refusals = 0;
	f->unreachable_since_ms = 0;
	merge_handle_response(&f->merge, &pending->request, &chunk, &sink);
	f->drained =
		f->merge.eof || (!was_seeking && !f->options->until_end &&
				 pending->request.index_offset > 0 && f->merge.in_flight == 0 &&
				 chunk.body[STREAM_OUT].len + chunk.body[STREAM_ERR].len == 0);
}

static void give_up(struct follower *f, int code, const struct rpc_response *response)
{
	f->failure_code = code;
	client_fail_response(f->client, response);
}

/* Without --follow, the wait has the same limit as any other command's. */
static void wait_for_director(struct follower *f, const struct rpc_response *response)
{
	client_fail_response(f->client, response);
	if (!failover_wait(f->client, monotonic_ms()))
		f->failure_code = response->code;
}

static void handle_response(struct follower *f, uint64_t request_id,
			    const struct rpc_response *response, bool *back_off)
{
	/* The token has expired, or the job is someone else's. */
	if (response->code == EXIT_DENIED) {
		give_up(f, EXIT_DENIED, response);
		return;
	}
	if (request_id == f->status_request_id) {
		f->status_request_id = 0;
		if (response->code == EXIT_OK) {
			failover_end(f->client);
			handle_status(f, response);
			return;
		}
		/* The job has been evicted from the history. */
		if (!client_is_retryable(response->code)) {
			give_up(f, EXIT_ERROR, response);
			return;
		}
		if (!f->options->until_end) {
			wait_for_director(f, response);
			return;
		}
		if (!f->director_lost && response->code != EXIT_TIMEOUT && !f->options->quiet)
			fprintf(stderr, "witan: waiting for the director: %.*s\n",
				BYTES_ARG(response->error));
		f->director_lost = true;
		*back_off = true;
		return;
	}
	for (uint32_t i = 0; i < READS_MAX; i++)
		if (f->reads[i].request_id == request_id) {
			handle_output(f, &f->reads[i], response);
			*back_off = *back_off || response->code != EXIT_OK;
			return;
		}
}

/* --- main loop --- */

/* --tail has reached the end: print the last lines, or read again from further back if too few were
 * found. */
static void finish_tail(struct follower *f)
{
	bool from_start =
		f->merge.start_offset[STREAM_OUT] + f->merge.start_offset[STREAM_ERR] == 0;

	if (!from_start && printer_buffered_lines(&f->printer) < f->options->tail_lines &&
	    f->tail_bytes < PRINTER_BUFFER_MAX / 8) {
		f->tail_bytes *= 8;
		printer_restart(&f->printer);
		restart_merge(f);
		return;
	}
	printer_flush_tail(&f->printer, f->options->tail_lines);
	f->tail_bytes = UINT64_MAX;
}

static void advance(struct follower *f)
{
	if (f->drained && f->options->until_end && is_final_attempt(f) &&
	    unprinted_bytes(f, STREAM_OUT) + unprinted_bytes(f, STREAM_ERR) > 0)
		f->output_cut = true;
	if (f->printer.buffering && f->attempt > 0 && (f->drained || merge_is_caught_up(&f->merge)))
		finish_tail(f);
	if (f->has_status && !f->step_not_found)
		select_attempt(f);
}

static bool is_finished(const struct follower *f)
{
	if (f->printer.closed || f->needs_task_followers)
		return true;
	if (f->failure_code != EXIT_OK ||
	    (f->has_status && f->status.is_array && !f->options->wait_for_array))
		return true;
	return f->step_not_found ||
	       (f->has_status && f->idle && (f->job_ended || !f->options->until_end));
}

/* The job is unaffected by the loss of the node that we talk to, so resume where the output stopped. */
static bool reconnect(struct follower *all, uint32_t count)
{
	for (struct follower *f = all; f < all + count; f++) {
		f->status_request_id = 0;
		memset(f->reads, 0, sizeof(f->reads));
		merge_reset_requests(&f->merge);
	}
	return (all->options->until_end || all->client->remote ||
		all->client->wait == WAIT_ALWAYS) &&
	       client_reconnect(all->client, AGENT_RESTART_TIMEOUT_MS);
}

static void report_progress(struct follower *f)
{
	char text[PROGRESS_TEXT_MAX];

	if ((f->options->report_progress || f->options->report_waiting) && f->has_status &&
	    progress_next_message(&f->progress, &f->status, monotonic_ms(), text))
		notify_user(f, text);
}

static bool all_are_finished(const struct follower *all, uint32_t count)
{
	uint32_t finished = 0;

	for (const struct follower *f = all; f < all + count; f++) {
		if (f->printer.closed || f->failure_code != EXIT_OK)
			return true;
		finished += is_finished(f);
	}
	return finished == count;
}

/* The followers share the first one's requests for the job's status. */
static void send_requests(struct follower *all, uint32_t count)
{
	if (!all->status_request_id && !all->job_ended &&
	    (all->options->until_end || !all->has_status))
		request_status(all);
	for (struct follower *f = all; f < all + count; f++) {
		f->status_request_id = all->status_request_id;
		if (f->has_status && !f->idle && !id_is_none(f->worker))
			request_output(f);
	}
}

static int follow_loop(struct follower *all, uint32_t count)
{
	const struct follow_options *options = all->options;
	const int timeout_ms = options->report_progress || options->report_waiting
				       ? PROGRESS_DELAY_MS
				       : RESPONSE_TIMEOUT_MS;
	int retry_ms = FIRST_RETRY_MS;

	while (!all_are_finished(all, count)) {
		struct rpc_response response;
		uint64_t request_id = 0;
		bool back_off = false;

		send_requests(all, count);
		if (!all->job_ended) /* the final message follows the output */
			report_progress(all);
		const bool received =
			client_receive(all->client, timeout_ms, &request_id, &response);

		for (uint32_t i = 0; received && i < count; i++)
			handle_response(&all[i], request_id, &response, &back_off);
		if (!received && all->client->fd < 0 && !reconnect(all, count))
			return EXIT_UNAVAILABLE;
		if (options->interrupted && *options->interrupted)
			return EXIT_INTERRUPTED;
		for (uint32_t i = 0; i < count; i++)
			advance(&all[i]);
		if (back_off) {
			poll(NULL, 0, retry_ms);
			retry_ms = 2 * retry_ms < RETRY_MS ? 2 * retry_ms : RETRY_MS;
		}
	}
	if (all->failure_code != EXIT_OK)
		return all->failure_code;
	report_progress(all);
	return all->step_not_found ? fail(EXIT_USAGE, "the job has no step `%s`", options->step)
				   : EXIT_OK;
}

static void follower_init(struct follower *f, struct client *c,
			  const struct follow_options *options)
{
	uint64_t estimate = options->tail_lines < PRINTER_BUFFER_MAX
				    ? options->tail_lines * BYTES_PER_LINE_ESTIMATE
				    : PRINTER_BUFFER_MAX;

	*f = (struct follower){.options = options,
			       .client = c,
			       .tail_bytes = UINT64_MAX,
			       .progress.brief = !options->report_progress};
	if (options->tail)
		f->tail_bytes = estimate > TAIL_BYTES_MIN ? estimate : TAIL_BYTES_MIN;
	printer_init(&f->printer, options->timestamps, options->tail);
	f->printer.label = options->label;
	buffer_init(&f->status_body, FRAME_MAX);
}

int follow_exit_code(const struct follow_result *result)
{
	bool ok = result->state == JOB_DONE || result->state == JOB_EXECUTED;

	return result->code != 0 || (ok && !result->stdout_closed && !result->output_lost &&
				     !result->output_cut)
		       ? result->code
		       : EXIT_RUN_FAILED;
}

/* If a multi-step job has no reason of its own, name the step that failed. */
static void describe_failed_step(const struct follower *f, char reason[JOB_REASON_MAX])
{
	char name[NAME_MAX_LEN + 1];

	for (uint32_t i = 0; i < f->status.step_count && f->status.step_count > 1 && !reason[0];
	     i++) {
		struct step_result result = step_results_at(f->status.step_results, i);

		if (f->status.is_gang && result.exit_code == f->status.exit_code &&
		    result.state == STEP_FAILED)
			snprintf(reason, JOB_REASON_MAX, "task %u ended with code %d", i,
				 result.exit_code);
		else if (result.state == STEP_FAILED && !f->status.is_gang)
			snprintf(reason, JOB_REASON_MAX, "step %u%s%s ended with code %d", i + 1,
				 job_status_step_name(&f->status, i, name)[0] ? ", " : "", name,
				 result.exit_code);
	}
}

static void follower_fini(struct follower *f)
{
	merge_fini(&f->merge);
	printer_fini(&f->printer);
	buffer_fini(&f->status_body);
}

/* The status of a job that was queued again no longer says where its last attempt ran. */
static void suggest_earlier_attempt(const struct follower *f)
{
	const struct id_text job = id_text(f->options->job);

	if (f->options->until_end || f->options->attempt > 0 || f->status.attempt == 0)
		return;
	for (uint32_t step = 0; step < f->status.step_count; step++)
		if (job_status_last_attempt(&f->status, step).attempt >= f->status.attempt)
			return;
	if (f->status.step_count > 1 && !f->status.is_gang)
		fprintf(stderr,
			"witan: for the job's earlier output, add a --step and an --attempt from "
			"`witan job attempts %s`\n",
			job.s);
	else
		fprintf(stderr,
			"witan: for the job's earlier output, run `witan logs %s --attempt %u`\n",
			job.s, f->status.attempt);
}

static int run_followers(struct follower *all, uint32_t count, struct follow_result *out)
{
	const int code = follow_loop(all, count);

	if (code == EXIT_OK)
		suggest_earlier_attempt(all);
	/* `run --key` can find a job that has been archived since. */
	*out = (struct follow_result){
		.state = all->status.archived_unsuccessful ? JOB_FAILED : all->status.state,
		.code = all->status.exit_code,
		.is_array = all->status.is_array};
	memcpy(out->reason, all->status.reason, sizeof(out->reason));
	describe_failed_step(all, out->reason);
	for (struct follower *f = all; f < all + count; f++) {
		out->stdout_closed |= f->printer.closed;
		out->output_lost |= f->output_lost;
		out->output_cut |= f->output_cut;
		follower_fini(f);
	}
	return code;
}

/* Print the output of all tasks as it comes, with a follower for each. */
static int follow_tasks(struct client *c, const struct follow_options *options, uint32_t count,
			struct follow_result *out)
{
	struct task {
		struct follow_options options;
		char step[12], label[32];
	} *tasks = must_calloc(count, sizeof(*tasks));
	struct follower *all = must_calloc(count, sizeof(*all));

	for (uint32_t rank = 0; rank < count; rank++) {
		struct task *task = &tasks[rank];

		snprintf(task->step, sizeof(task->step), "%u", rank + 1);
		snprintf(task->label, sizeof(task->label),
			 "%s%u: ", options->label ? options->label : "", rank);
		task->options = *options;
		task->options.step = task->step;
		task->options.label = options->label_ranks ? task->label : options->label;
		task->options.quiet |= rank > 0;
		follower_init(&all[rank], c, &task->options);
		all[rank].printer.whole_lines = task->options.label != NULL;
	}
	const int code = run_followers(all, count, out);

	free(all);
	free(tasks);
	return code;
}

int follow_job(struct client *c, const struct follow_options *options, struct follow_result *out)
{
	struct follower f;

	follower_init(&f, c, options);
	const int code = run_followers(&f, 1, out);

	return code == EXIT_OK && f.needs_task_followers
		       ? follow_tasks(c, options, f.status.step_count, out)
		       : code;
}
