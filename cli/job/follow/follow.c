/* Follows a job: tracks its status, and drives a reader of its output (sched/shared/api/job_output.h). */
#include "cli/job/follow/follow.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cli/base/clock.h"
#include "cli/base/fail.h"
#include "cli/base/retry.h"
#include "cli/client/arguments.h"
#include "cli/client/failover.h"
#include "cli/job/follow/early_output.h"
#include "cli/job/follow/follow_selection.h"
#include "cli/job/follow/open_holds.h"
#include "cli/job/follow/output_prefetch.h"
#include "cli/job/follow/printer.h"
#include "cli/job/follow/progress.h"
#include "core/base/bytes_ops.h"
#include "core/base/minmax.h"
#include "core/base/must.h"
#include "sched/shared/api/job_output.h"

#define RESPONSE_TIMEOUT_MS 60000
#define RELEASE_TIMEOUT_MS  500
/* A remote client has 64 calls in progress at most, so many tasks must take turns. */
#define LONG_POLLS_MAX 32u
#define SHORT_POLL_MS  250u
/* Requests for output may fail for this long before that is reported. */
#define SILENT_FAILURES_MS 1000
/* In flight for one follower. Only a search for a worker needs more than TASK_REQUESTS_MAX. */
#define REQUESTS_MAX      32u
#define TASK_REQUESTS_MAX (MERGE_WINDOW + 1)
#define NOTICE_MAX        512u

struct pending_request {
	uint64_t request_id; /* 0 if the slot is free */
	struct job_output_request request;
};

/* --tail buffers the last `bytes` of each step from `first_step` on. While that gives too few lines,
 * it reads again with more bytes or more steps. */
struct tail_window {
	uint64_t bytes;
	uint32_t first_step;
	bool has_begun;      /* an attempt has been opened, and `first_step` is set */
	bool awaits_output;  /* of the attempt that was opened last */
	bool starts_in_step; /* the buffer lacks the beginning of its first step */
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
	struct output_selection selection;
	struct job_output reader;    /* once there is a status */
	enum output_refusal refusal; /* of the selection */
	bool reader_ended;
	struct prefetch *prefetch; /* of the steps that had ended at first; may be NULL */
	struct pending_request requests[REQUESTS_MAX];
	struct job_output_request release; /* of the hold that the last attempt has left, if any */
	bool has_release;
	struct output_position announced; /* the last attempt that began */
	struct printer printer;
	struct tail_window tail;
	bool output_lost; /* some output was unavailable */
	bool output_has_gone;
	bool output_cut;
	bool worker_is_silent;
	bool delay_reported; /* of the current series of failed requests */
	int failure_code; /* not EXIT_OK if following cannot go on; client->error has the message */
	bool director_lost;
	bool requeue_reported;
	bool *failure_reported; /* shared by the tasks of a job; otherwise NULL */
	struct job_progress progress;
};

static uint64_t now_us(void)
{
	return (uint64_t)monotonic_ms() * 1000;
}

static void request_status(struct follower *f)
{
	struct job_wait_request request = {
		.cursor = f->has_status ? f->status.cursor : JOB_CURSOR_NOW,
		.wait_ms = f->options->until_end && f->has_status ? FOLLOW_POLL_MS : 0};

	id_format(f->options->job, request.prefix);
	const struct bytes arguments = ARGUMENTS(job_wait_request_encode, &request);
	f->status_request_id = client_send(f->client, RPC_JOB_WAIT, id_none, arguments);
}

static void notify_user(const struct follower *f, const char *text)
{
	if (!f->options->quiet && text[0])
		print_notice("%s", text);
}

/* --- printing --- */

static void announce_attempt(struct follower *f)
{
	const struct output_position at = f->reader.attempts.at;
	const bool has_steps = f->status.step_count > 1;
	char text[160], name[NAME_MAX_LEN + 1];

	if (f->printer.buffering) { /* its lines may not be among the last */
		f->announced = at;
		return;
	}
	if (f->announced.attempt > 0 && at.step <= f->announced.step) {
		const bool only_step =
			at.step == f->announced.step && has_steps && !f->status.is_gang;

		snprintf(text, sizeof(text), "retrying %s: attempt %u",
			 only_step ? "the step" : "the job", at.attempt);
		notify_user(f, text);
	}
	if (has_steps && isatty(STDERR_FILENO) && !f->options->step[0]) {
		job_status_step_name(&f->status, at.step, name);
		snprintf(text, sizeof(text), "step %u of %u%s%s", at.step + 1, f->status.step_count,
			 name[0] ? ": " : "", name);
		notify_user(f, text);
	}
	f->announced = at;
}

static void restart_tail(struct follower *f, bool starts_in_step)
{
	printer_restart(&f->printer);
	f->tail.starts_in_step = starts_in_step;
	f->output_cut = f->output_lost = f->output_has_gone = false;
}

/* Output that does not begin at the start of its step does not continue what --tail has buffered. */
static void note_output(struct follower *f)
{
	const struct output_merge *merge = &f->reader.merge;

	if (!f->printer.buffering || !f->tail.awaits_output)
		return;
	f->tail.awaits_output = false;
	for (uint32_t stream = 0; stream < STREAM_COUNT; stream++)
		if (merge->selected[stream] && merge->start_offset[stream] > 0)
			restart_tail(f, true);
}

static void on_data(void *context, uint32_t stream, uint64_t wall_us, struct bytes data)
{
	struct follower *f = context;

	note_output(f);
	printer_write(&f->printer, stream, wall_us, data);
}

static const char *stream_name(uint32_t stream)
{
	return stream == STREAM_OUT ? "stdout" : "stderr";
}

static void on_gap(void *context, uint32_t stream, uint64_t bytes)
{
	struct follower *f = context;
	const uint32_t shift = bytes >= 10u << 20 ? 20 : bytes >= 10u << 10 ? 10 : 0;
	const char *unit = shift == 20 ? "MiB" : shift == 10 ? "KiB" : "bytes";
	char notice[NOTICE_MAX];

	note_output(f);
	f->output_cut |= !f->status.output_is_log;
	snprintf(notice, sizeof(notice), "%llu %s of %s cut out here",
		 (unsigned long long)(bytes >> shift), unit, stream_name(stream));
	printer_gap(&f->printer, stream, notice);
}

static void on_loss(void *context, const struct output_loss *loss)
{
	struct follower *f = context;
	char notice[NOTICE_MAX];

	note_output(f);
	/* The next attempt replaces the output of a lost one, so `run` still succeeds. */
	if (f->options->attempt > 0 || !output_attempts_is_superseded(&f->reader.attempts)) {
		f->output_lost = true;
		f->output_has_gone |= !loss->is_temporary || f->status.worker_is_removed;
	}
	f->worker_is_silent = f->worker_is_silent || f->delay_reported;
	if (loss->is_job_failure && f->failure_reported) {
		if (*f->failure_reported)
			return;
		*f->failure_reported = true;
	}
	if (loss->stream == STREAM_COUNT)
		snprintf(notice, sizeof(notice), "output unavailable: %.*s",
			 BYTES_ARG(loss->reason));
	else
		snprintf(notice, sizeof(notice), "%llu bytes of %s unavailable: %.*s",
			 (unsigned long long)loss->bytes, stream_name(loss->stream),
			 BYTES_ARG(loss->reason));
	printer_gap(&f->printer, loss->stream, notice);
}

static void print_early_output(struct follower *f)
{
	if (!f->options->early_output)
		return;
	const struct output_copy *copy =
		early_output_hand_over(f->options->early_output, f->reader.merge.attempt);

	if (!copy)
		return;
	output_copy_replay(copy, &f->reader.sink.merge, &f->printer.closed);
	job_output_skip(&f->reader, copy->offset);
}

static void begin_tail_attempt(struct follower *f)
{
	if (!f->tail.has_begun)
		f->tail.first_step = f->reader.attempts.at.step;
	f->tail.has_begun = f->tail.awaits_output = true;
	job_output_seek_to_tail(&f->reader, f->tail.bytes);
}

/* Whether the reader has all that a running step has written, and would now wait for more. */
static bool follows_running_step(const struct follower *f)
{
	return f->options->until_end && !f->job_ended && f->reader.state == OUTPUT_READING &&
	       merge_is_caught_up(&f->reader.merge) &&
	       job_status_last_attempt(&f->status, f->reader.attempts.at.step).state ==
		       STEP_PENDING;
}

/* Returns false if the window is as large as it can be. */
static bool widen_tail(struct follower *f, bool lacks_bytes)
{
	struct tail_window *tail = &f->tail;
	const uint32_t read_count = f->reader.attempts.at.step + 1 - tail->first_step;

	if (lacks_bytes && tail->bytes == TAIL_BYTES_MAX)
		return false;
	if (lacks_bytes)
		tail->bytes = min_u64(tail->bytes * 8, TAIL_BYTES_MAX);
	else
		tail->first_step -= (uint32_t)min_u64(tail->first_step, max_u64(read_count, 1));
	return true;
}

/* --tail has reached the end: print the last lines, or read again from further back if too few were
 * found. Only a gap among the printed lines counts. */
static void finish_tail(struct follower *f)
{
	const bool lacks_bytes = f->tail.starts_in_step || f->printer.has_overflowed;
	const bool lacks_steps = f->tail.first_step > 0 && !f->options->step[0];
	const bool needs_more = (lacks_bytes || lacks_steps) && !f->output_lost &&
				printer_buffered_lines(&f->printer) < f->options->tail_lines;

	if (needs_more && widen_tail(f, lacks_bytes)) {
		restart_tail(f, false);
		job_output_rewind(&f->reader, f->tail.first_step);
		return;
	}
	printer_flush_tail(&f->printer, f->options->tail_lines);
	if (!f->printer.has_gap)
		f->output_cut = f->output_lost = f->output_has_gone = false;
	if (needs_more) {
		print_notice("--tail prints at most %u MiB; pipe the whole output to `tail`",
			     TAIL_BYTES_MAX >> 20);
		f->output_cut = true;
	}
}

/* --- driving the reader --- */

static struct pending_request *find_free_slot(struct follower *f)
{
	const uint32_t limit = f->status.is_gang ? TASK_REQUESTS_MAX : REQUESTS_MAX;

	for (struct pending_request *slot = f->requests; slot < f->requests + limit; slot++)
		if (slot->request_id == 0 || job_output_is_obsolete(&f->reader, &slot->request))
			return slot;
	return NULL;
}

static uint32_t poll_ms(const struct follower *f)
{
	if (f->printer.buffering) /* --tail first collects only what has been written so far */
		return 0;
	return f->status.is_gang && f->status.step_count > LONG_POLLS_MAX ? SHORT_POLL_MS
									  : FOLLOW_POLL_MS;
}

static uint64_t send_request(struct follower *f, const struct job_output_request *request)
{
	const uint64_t id = client_send(f->client, request->method, request->node,
					ARGUMENTS(job_output_encode, &f->reader, request));

	if (id != 0)
		open_holds_note_request(f->client, request->node, &request->read);
	return id;
}

/* Whether the reader comes back to the worker without waiting for a step. */
static bool returns_to_worker(const struct follower *f, struct id worker)
{
	struct step_result last[STEPS_MAX];

	if (!output_prefetch_has_steps(&f->selection, &f->status) || f->selection.attempt > 0)
		return false;
	const uint32_t count = job_status_last_attempts(&f->status, last);

	for (uint32_t step = f->reader.attempts.at.step; step < count; step++) {
		if (last[step].state == STEP_PENDING ||
		    job_status_parallel_step_is_active(&f->status, step))
			return false;
		if (last[step].attempt > 0 && id_equal(last[step].worker, worker))
			return true;
	}
	return false;
}

/* A hold on the same worker moves on with the next request. A prefetched step takes no new hold. */
static void release_earlier_worker(struct follower *f)
{
	if (f->has_release && !id_equal(f->release.node, f->reader.worker) &&
	    !returns_to_worker(f, f->release.node))
		(void)send_request(f, &f->release);
	f->has_release = false;
}

/* Carry out the reader's actions until it has to wait. */
static void drive_reader(struct follower *f)
{
	if (!f->has_status || f->reader_ended)
		return;
	if (f->printer.buffering && follows_running_step(f))
		finish_tail(f);
	while (!f->printer.closed) {
		struct pending_request *slot = find_free_slot(f);
		struct job_output_request request;
		const enum job_output_action action =
			job_output_next(&f->reader, now_us(), poll_ms(f), slot ? &request : NULL);

		switch (action) {
		case OUTPUT_SEND:
			must(slot != NULL);
			slot->request = request;
			slot->request_id = send_request(f, &request);
			if (slot->request_id == 0) {
				/* The reader waits for the response until reconnect() resets it. */
				client_close(f->client);
				return;
			}
			break;
		case OUTPUT_PAUSE:
			retry_pause(RETRY_REQUEST);
			break;
		case OUTPUT_ATTEMPT_BEGAN:
			release_earlier_worker(f);
			announce_attempt(f);
			print_early_output(f);
			if (f->printer.buffering)
				begin_tail_attempt(f);
			break;
		case OUTPUT_ATTEMPT_ENDED:
			f->has_release = job_output_release(&f->reader, &f->release);
			break;
		case OUTPUT_END:
		case OUTPUT_WAIT_FOR_JOB:
			if (f->printer.buffering && f->tail.has_begun) {
				finish_tail(f);
				break;
			}
			f->reader_ended = action == OUTPUT_END;
			return;
		case OUTPUT_WAIT:
			return;
		}
	}
}

/* No request may be in flight. A batch of elements has a prefetch of its own. */
static void prefetch_steps(struct follower *f)
{
	struct output_prefetch output = {0};

	if (!output_prefetch_has_steps(&f->selection, &f->status) ||
	    f->client->prefetched.count > 0)
		return;
	f->prefetch = prefetch_open(f->client);
	output_prefetch_start(&output, f->prefetch, f->options, &f->status);
	prefetch_run_without_stragglers(f->prefetch);
	output_prefetch_fini(&output);
}

static void start_reader(struct follower *f)
{
	const struct output_sink sink = {{f, on_data, on_gap}, on_loss};

	if (!f->status.is_array)
		f->refusal = job_output_init(&f->reader, &f->selection, &f->status, sink);
	f->reader_ended = f->status.is_array || f->refusal != OUTPUT_ACCEPTED;
	if (!f->reader_ended)
		prefetch_steps(f);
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
	if (status->end_reason == END_REASON_NOT_HERE) { /* routine, and what follows is no retry */
		f->announced.attempt = 0;
		return;
	}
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
	if (first)
		start_reader(f);
}

static void give_up(struct follower *f, int code, const struct rpc_response *response)
{
	f->failure_code = code;
	client_fail_response(f->client, response);
}

static void report_delay(struct follower *f, const struct rpc_response *response)
{
	const uint64_t since_us = f->reader.failing_since_us;

	if (since_us == 0) {
		f->delay_reported = false;
		return;
	}
	if (f->delay_reported || !client_is_retryable(response->code) ||
	    now_us() - since_us < SILENT_FAILURES_MS * UINT64_C(1000))
		return;
	/* The status has a message of its own for this, and only one task's follower prints it. */
	if (f->options->until_end && output_attempts_is_live(&f->reader.attempts) &&
	    (f->status.unknown || f->options->quiet))
		return;
	f->delay_reported = true;
	print_notice("cannot fetch the output: %.*s; waiting for it", BYTES_ARG(response->error));
}

/* Returns true if the next request should wait a moment. */
static bool handle_output(struct follower *f, struct pending_request *slot,
			  const struct rpc_response *response)
{
	slot->request_id = 0;
	/* The token has expired, or the job is someone else's. */
	if (response->code == EXIT_DENIED && slot->request.method == RPC_OUTPUT) {
		give_up(f, EXIT_DENIED, response);
		return false;
	}
	const bool should_pause =
		job_output_handle_response(&f->reader, now_us(), &slot->request, response);

	if (f->reader.state != OUTPUT_DRAINED && f->reader.state != OUTPUT_BETWEEN_ATTEMPTS)
		report_delay(f, response);
	return should_pause;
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
	if (request_id == f->status_request_id) {
		f->status_request_id = 0;
		if (response->code == EXIT_OK) {
			failover_end(f->client);
			handle_status(f, response);
			return;
		}
		/* The token has expired, or the job has been evicted from the history. */
		if (!client_is_retryable(response->code)) {
			give_up(f, response->code == EXIT_DENIED ? EXIT_DENIED : EXIT_ERROR,
				response);
			return;
		}
		if (!f->options->until_end) {
			wait_for_director(f, response);
			return;
		}
		if (!f->director_lost && response->code != EXIT_TIMEOUT && !f->options->quiet)
			print_notice("waiting for the director: %.*s", BYTES_ARG(response->error));
		f->director_lost = true;
		*back_off = true;
		return;
	}
	for (struct pending_request *slot = f->requests; slot < f->requests + REQUESTS_MAX; slot++)
		if (slot->request_id == request_id) {
			*back_off |= handle_output(f, slot, response);
			return;
		}
}

/* --- main loop --- */

static bool is_finished(const struct follower *f)
{
	if (f->needs_task_followers || f->refusal != OUTPUT_ACCEPTED)
		return true;
	if (f->has_status && f->status.is_array && !f->options->wait_for_array)
		return true;
	return f->reader_ended && (f->job_ended || !f->options->until_end);
}

/* The job is unaffected by the loss of the node that we talk to, so resume where the output stopped. */
static bool reconnect(struct follower *all, uint32_t count)
{
	for (struct follower *f = all; f < all + count; f++) {
		f->status_request_id = 0;
		memset(f->requests, 0, sizeof(f->requests));
		job_output_reset_requests(&f->reader);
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
static void share_status_request(struct follower *all, uint32_t count)
{
	if (!all->status_request_id && !all->job_ended &&
	    (all->options->until_end || !all->has_status))
		request_status(all);
	for (struct follower *f = all; f < all + count; f++)
		f->status_request_id = all->status_request_id;
}

static int report_refusal(struct follower *f)
{
	if (f->refusal == OUTPUT_NO_SUCH_STEP)
		return fail(EXIT_USAGE, "the job has no step `%s`", f->options->step);
	if (f->refusal == OUTPUT_NO_SUCH_ATTEMPT) {
		print_notice("the job has no attempt %u", f->options->attempt);
		f->output_has_gone = f->output_lost = true;
	}
	return EXIT_OK;
}

static int follow_loop(struct follower *all, uint32_t count)
{
	const struct follow_options *options = all->options;
	const int timeout_ms = options->report_progress || options->report_waiting
				       ? PROGRESS_DELAY_MS
				       : RESPONSE_TIMEOUT_MS;
	struct retry retry = retry_forever(RETRY_IMMINENT); /* an attempt may be about to start */

	while (!all_are_finished(all, count)) {
		struct rpc_response response;
		uint64_t request_id = 0;
		bool back_off = false;

		share_status_request(all, count);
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
		if (back_off)
			(void)retry_wait(&retry);
		for (uint32_t i = 0; i < count; i++)
			drive_reader(&all[i]);
	}
	if (all->failure_code != EXIT_OK)
		return all->failure_code;
	report_progress(all);
	return report_refusal(all);
}

static void follower_init(struct follower *f, struct client *c,
			  const struct follow_options *options)
{
	*f = (struct follower){.options = options,
			       .client = c,
			       .selection = follow_selection(options),
			       .progress.brief = !options->report_progress};
	f->tail.bytes = f->selection.tail_bytes;
	printer_init(&f->printer, options->timestamps, options->tail);
	f->printer.label = options->label;
	f->printer.notices = options->notices;
	memcpy(f->printer.files, options->files, sizeof(options->files));
	buffer_init(&f->status_body, FRAME_MAX);
}

int follow_exit_code(const struct follow_result *result)
{
	bool ok = result->state == JOB_DONE || result->state == JOB_EXECUTED;

	return result->code != 0 || (ok && !result->stdout_closed && !follow_has_gap(result))
		       ? result->code
		       : EXIT_RUN_FAILED;
}

static void follower_fini(struct follower *f)
{
	if (f->prefetch)
		prefetch_close(f->prefetch);
	job_output_fini(&f->reader);
	printer_fini(&f->printer);
	buffer_fini(&f->status_body);
}

/* The status of a job that was queued again no longer says where its last attempt ran. */
static void suggest_earlier_attempt(const struct follower *f)
{
	const struct id_text job = id_text(f->options->job);

	if (f->options->until_end || f->options->attempt > 0 || f->status.attempt == 0)
		return;
	if (output_attempts_is_unreported(&f->reader.attempts) ||
	    (f->status.step_count == 1 && f->reader.attempts.at.attempt > 0))
		return;
	for (uint32_t step = 0; step < f->status.step_count; step++)
		if (job_status_last_attempt(&f->status, step).attempt >= f->status.attempt)
			return;
	if (f->status.step_count > 1 && !f->status.is_gang)
		fprintf(stderr,
			"witan: for the job's earlier output, add an --attempt from "
			"`witan job attempts %s`\n",
			job.s);
	else
		fprintf(stderr,
			"witan: for the job's earlier output, run `witan logs %s --attempt %u`\n",
			job.s, f->status.attempt);
}

/* Nobody expects the log of a job with `always` to end. */
static void report_end_of_log(const struct follower *f)
{
	if (f->options->until_end && f->status.output_is_log && f->job_ended)
		print_notice("the job has ended: %s", job_status_failure(&f->status).s);
}

/* Only a release before the end is confirmed, because the job could wait for this reader otherwise. */
static void release_output(struct follower *all, uint32_t count)
{
	const int64_t deadline_ms = monotonic_ms() + RELEASE_TIMEOUT_MS;
	struct job_output_request request;
	struct rpc_response response;
	uint64_t awaited = 0, received = 0;

	for (struct follower *f = all; f < all + count && f->client->fd >= 0; f++)
		if (job_output_release(&f->reader, &request))
			awaited = send_request(f, &request);
	if (awaited == 0 || !client_flush(all->client) || all->job_ended)
		return;
	while (received != awaited && monotonic_ms() < deadline_ms)
		if (!client_receive(all->client, RELEASE_TIMEOUT_MS, &received, &response))
			return;
}

static int run_followers(struct follower *all, uint32_t count, struct follow_result *out)
{
	const int code = follow_loop(all, count);

	if (code == EXIT_OK || code == EXIT_INTERRUPTED)
		release_output(all, count);
	if (code == EXIT_OK) {
		suggest_earlier_attempt(all);
		report_end_of_log(all);
	}
	/* `run --key` can find a job that has been archived since. */
	*out = (struct follow_result){
		.state = all->status.archived_unsuccessful ? JOB_FAILED : all->status.state,
		.code = all->status.exit_code,
		.signal = all->status.signal,
		.attempt = all->status.attempt,
		.may_lack_input = job_status_may_lack_input(&all->status),
		.is_array = all->status.is_array};
	if (all->has_status)
		out->failure = job_status_failure(&all->status);
	/* A multi-step job without a reason of its own names the step that failed. */
	const bool names_step = all->status.step_count > 1 && !all->status.reason[0];

	memcpy(out->reason, names_step ? out->failure.s : all->status.reason, sizeof(out->reason));
	for (struct follower *f = all; f < all + count; f++) {
		out->stdout_closed |= f->printer.closed;
		out->output_lost |= f->output_lost;
		out->output_has_gone |= f->output_has_gone;
		out->output_cut |= f->output_cut;
		out->worker_is_silent |= f->worker_is_silent;
		if (f->worker_is_silent)
			out->worker = f->reader.worker;
		if (f->reader_ended && code == EXIT_OK && f->client->fd >= 0)
			open_holds_forget(f->options->job, f->selection.reader);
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
	bool failure_reported = options->caller_reports_failure;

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
		all[rank].failure_reported = &failure_reported;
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
