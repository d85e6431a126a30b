/* The reader of a job's output. */
#include "sched/shared/api/job_output.h"

#include <stdio.h>
#include <string.h>

#include "core/base/bytes_ops.h"
#include "core/base/minmax.h"
#include "core/base/must.h"
#include "core/base/state_table.h"

/* As merge_start.tail_bytes: seek, which finds the current size, and then start at the beginning. */
#define SEEK_TO_BEGINNING (UINT64_MAX - 1)

static const unsigned allowed_next[] = {
	[OUTPUT_BETWEEN_ATTEMPTS] =
		STATE(OUTPUT_AWAITS_HISTORY) | STATE(OUTPUT_SEARCHING) | STATE(OUTPUT_READING),
	[OUTPUT_AWAITS_HISTORY] = STATE(OUTPUT_BETWEEN_ATTEMPTS),
	/* A search and a read can start again. */
	[OUTPUT_SEARCHING] =
		STATE(OUTPUT_SEARCHING) | STATE(OUTPUT_READING) | STATE(OUTPUT_DRAINED),
	[OUTPUT_READING] =
		STATE(OUTPUT_READING) | STATE(OUTPUT_DOUBTS_STATUS) | STATE(OUTPUT_DRAINED),
	[OUTPUT_DOUBTS_STATUS] = STATE(OUTPUT_AWAITS_STATUS),
	[OUTPUT_AWAITS_STATUS] =
		STATE(OUTPUT_DOUBTS_STATUS) | STATE(OUTPUT_READING) | STATE(OUTPUT_DRAINED),
	[OUTPUT_DRAINED] = STATE(OUTPUT_BETWEEN_ATTEMPTS),
};

static void move_to(struct job_output *r, enum job_output_state next)
{
	must_allow_move(allowed_next, r->state, next);
	r->state = next;
	r->generation++;
}

static bool is_temporary(const struct rpc_response *response)
{
	return response->code == EXIT_NO_DIRECTOR || response->code == EXIT_TIMEOUT ||
	       response->code == EXIT_UNAVAILABLE;
}

static bool has_patience(const struct job_output *r, uint64_t now_us)
{
	const uint64_t since_us = max_u64(r->failing_since_us, r->failed_while_live_us);

	return now_us - since_us < OUTPUT_PATIENCE_MS * UINT64_C(1000);
}

static void note_failure(struct job_output *r, uint64_t now_us)
{
	if (r->failing_since_us == 0)
		r->failing_since_us = max_u64(now_us, 1);
}

/* --- opening an attempt --- */

static void start_merge(struct job_output *r, struct merge_start start)
{
	const struct output_selection *selection = r->attempts.selection;
	const struct attempt attempt = {.job = r->attempts.status->job,
					.step = r->attempts.at.step,
					.number = r->attempts.at.attempt};

	/* A reader that does not follow stops at the size that a running attempt has now. */
	if (start.tail_bytes == UINT64_MAX && !selection->follow &&
	    output_attempts_is_live(&r->attempts))
		start.tail_bytes = SEEK_TO_BEGINNING;
	merge_fini(&r->merge);
	merge_init(&r->merge, attempt, &start, !selection->skip_stream[STREAM_OUT],
		   !selection->skip_stream[STREAM_ERR]);
}

static void start_search(struct job_output *r)
{
	output_search_start(&r->search, output_attempts_last_worker(&r->attempts));
	move_to(r, OUTPUT_SEARCHING);
}

static void open_attempt(struct job_output *r, struct merge_start start)
{
	const struct id worker = output_attempts_is_superseded(&r->attempts)
					 ? id_none
					 : output_attempts_last_worker(&r->attempts);

	start_merge(r, start);
	r->sighting = SIGHTING_NONE;
	/* A worker's patience is not renewed for each of its steps. */
	if (id_is_none(worker) || !id_equal(worker, r->worker))
		r->failing_since_us = 0;
	r->worker = worker;
	if (id_is_none(worker))
		start_search(r);
	else
		move_to(r, OUTPUT_READING);
}

static void open_next_attempt(struct job_output *r)
{
	const struct output_selection *selection = r->attempts.selection;
	const uint32_t attempt = r->attempts.at.attempt;
	const bool is_first = r->tail_attempt == 0;
	struct merge_start start = {.since_us = selection->since_us, .tail_bytes = UINT64_MAX};

	if (is_first)
		r->tail_attempt = attempt;
	if (selection->tail &&
	    (is_first || (r->attempts.status->is_gang && attempt == r->tail_attempt)))
		start.tail_bytes = selection->tail_bytes;
	open_attempt(r, start);
}

/* The selection's tail and time chose the position, so they do not apply to its attempt again. */
static void resume_attempt(struct job_output *r)
{
	const struct output_position *at = &r->attempts.at;

	r->tail_attempt = at->attempt;
	open_attempt(r, (struct merge_start){
				.tail_bytes = UINT64_MAX,
				.offset = {at->offset[STREAM_OUT], at->offset[STREAM_ERR]}});
}

enum output_refusal job_output_init(struct job_output *r, const struct output_selection *selection,
				    const struct job_status *status, struct output_sink sink)
{
	*r = (struct job_output){.sink = sink, .state = OUTPUT_BETWEEN_ATTEMPTS};
	const enum output_refusal refusal = output_attempts_init(&r->attempts, selection, status);

	if (refusal == OUTPUT_ACCEPTED && selection->resume.attempt > 0)
		resume_attempt(r);
	return refusal;
}

void job_output_fini(struct job_output *r)
{
	merge_fini(&r->merge);
	output_search_fini(&r->search);
	buffer_fini(&r->own_status_body);
}

/* --- the tails in the job's record --- */

/* The record keeps the sizes and ends of the final attempt's streams, unless that attempt was lost.
 * Which attempt that was is unknown if the job ended in a parallel block. */
static bool is_recorded(const struct job_output *r)
{
	const struct job_status *status = r->attempts.status;

	return job_state_is_ended(status->state) && status->parallel_steps.len == 0 &&
	       r->attempts.at.step == status->step && r->attempts.at.attempt == status->attempt &&
	       !job_status_lacks_output(status) && !output_attempts_is_unreported(&r->attempts);
}

/* A job can be cancelled, aborted, archived or skipped without a report from its last attempt. Its
 * record then has no sizes, or those of an earlier one, and is only a last resort. */
static bool is_record_reliable(const struct job_output *r)
{
	const struct job_status *status = r->attempts.status;

	return is_recorded(r) && (job_status_succeeded(status) || status->state == JOB_FAILED) &&
	       step_results_at(status->step_results, status->step).state != STEP_SKIPPED;
}

/* The record also has the sizes of each step's last attempt. A worker keeps no files for an attempt that
 * has succeeded without output. EXIT_RUN_FAILED may mean that the sizes are unknown. */
static bool is_step_recorded_as_silent(const struct job_output *r)
{
	const struct step_result result =
		step_results_at(r->attempts.status->step_results, r->attempts.at.step);
	const bool has_sizes = result.state == STEP_SUCCEEDED ||
			       (result.state == STEP_FAILED && result.exit_code != EXIT_RUN_FAILED);

	return has_sizes && result.attempt == r->attempts.at.attempt &&
	       (!r->merge.selected[STREAM_OUT] || result.out_size == 0) &&
	       (!r->merge.selected[STREAM_ERR] || result.err_size == 0);
}

static uint64_t recorded_size(const struct job_output *r, uint32_t stream)
{
	if (!r->merge.selected[stream])
		return 0;
	return stream == STREAM_OUT ? r->attempts.status->out_size : r->attempts.status->err_size;
}

static struct bytes recorded_tail(const struct job_output *r, uint32_t stream)
{
	return stream == STREAM_OUT ? r->attempts.status->out_tail : r->attempts.status->err_tail;
}

/* The bytes of a stream that are still to be delivered. Without a worker to seek in, stderr counts
 * as written after stdout. */
static uint64_t remaining_bytes(const struct job_output *r, uint32_t stream)
{
	const struct output_merge *m = &r->merge;
	const uint64_t size = recorded_size(r, stream);
	const uint64_t later = stream == STREAM_OUT ? recorded_size(r, STREAM_ERR) : 0;

	if (!m->seeking)
		return size - min_u64(size, m->printed[stream]);
	return min_u64(size - min_u64(size, m->start.offset[stream]),
		       m->start.tail_bytes - min_u64(m->start.tail_bytes, later));
}

static bool record_has_the_rest(const struct job_output *r)
{
	return is_recorded(r) &&
	       remaining_bytes(r, STREAM_OUT) <= recorded_tail(r, STREAM_OUT).len &&
	       remaining_bytes(r, STREAM_ERR) <= recorded_tail(r, STREAM_ERR).len;
}

/* Only the worker knows the times, and how the two streams interleave. */
static bool record_replaces_worker(const struct job_output *r)
{
	if (!is_record_reliable(r) || !record_has_the_rest(r) ||
	    r->attempts.selection->needs_times || r->merge.start.since_us > 0)
		return false;
	return recorded_size(r, STREAM_OUT) <= r->merge.printed[STREAM_OUT] ||
	       recorded_size(r, STREAM_ERR) <= r->merge.printed[STREAM_ERR];
}

/* `cause` explains what the tails lack. */
static void deliver_recorded_tails(struct job_output *r, struct output_loss cause)
{
	const struct merge_sink *sink = &r->sink.merge;
	uint64_t *printed = r->merge.printed;

	for (uint32_t stream = 0; stream < STREAM_COUNT && r->merge.seeking; stream++)
		printed[stream] = recorded_size(r, stream) - remaining_bytes(r, stream);
	r->merge.seeking = false;
	for (uint32_t stream = 0; stream < STREAM_COUNT; stream++) {
		const struct bytes tail = recorded_tail(r, stream);
		const uint64_t remaining = remaining_bytes(r, stream);
		const size_t len = (size_t)min_u64(remaining, tail.len);

		cause.stream = stream;
		cause.bytes = remaining - len;
		if (cause.bytes > 0)
			r->sink.on_loss(sink->context, &cause);
		printed[stream] += cause.bytes;
		if (len > 0)
			sink->on_data(sink->context, stream, 0,
				      bytes_of(tail.data + tail.len - len, len));
		printed[stream] += len;
	}
}

/* The job wrote more than its worker has, for example because the disk was full. */
static void report_dropped_end(struct job_output *r)
{
	for (uint32_t stream = 0; stream < STREAM_COUNT && is_record_reliable(r); stream++) {
		const uint64_t dropped = remaining_bytes(r, stream);

		if (dropped > 0)
			r->sink.merge.on_gap(r->sink.merge.context, stream, dropped);
		r->merge.printed[stream] += dropped;
	}
}

/* --- failures --- */

static void give_up_with(struct job_output *r, struct output_loss loss)
{
	loss.stream = STREAM_COUNT;
	if (is_recorded(r))
		deliver_recorded_tails(r, loss);
	else if (!is_step_recorded_as_silent(r))
		r->sink.on_loss(r->sink.merge.context, &loss);
	move_to(r, OUTPUT_DRAINED);
}

static void give_up(struct job_output *r, struct bytes reason, bool may_return)
{
	give_up_with(r, (struct output_loss){.reason = reason, .is_temporary = may_return});
}

static bool was_waited_for(const struct job_output *r)
{
	const struct bytes ids = r->attempts.selection->silent_workers;

	for (size_t at = 0; at < ids.len; at += sizeof(r->worker))
		if (memcmp(ids.data + at, &r->worker, sizeof(r->worker)) == 0)
			return true;
	return false;
}

static bool is_worth_waiting_for(const struct job_output *r, uint64_t now_us)
{
	const struct job_status *status = r->attempts.status;

	if (status->worker_is_removed && id_equal(r->worker, status->worker))
		return false;
	if (r->sighting == SIGHTING_ABANDONED || r->attempts.selection->waits_for_no_worker ||
	    was_waited_for(r))
		return false;
	return !record_has_the_rest(r) && !is_step_recorded_as_silent(r) && has_patience(r, now_us);
}

/* One task's refusal ends the attempt of all, and the status names it until the next begins. That may
 * have happened by the time the worker responds. */
static bool may_be_unstarted_task(const struct job_output *r)
{
	const struct job_status *status = r->attempts.status;
	const struct step_result result =
		step_results_at(status->step_results, r->attempts.at.step);

	if (!status->is_gang || !r->attempts.selection->follow)
		return false;
	if (r->attempts.selection->attempt == 0 && r->attempts.at.attempt < status->attempt)
		return true;
	return (status->state == JOB_FAILING || status->state == JOB_QUEUED) &&
	       result.out_size + result.err_size == 0;
}

/* A worker cannot tell an attempt that it has refused from an expired one, but the job's reason does. */
static void give_up_unknown_attempt(struct job_output *r, struct bytes reason)
{
	const struct job_status *status = r->attempts.status;
	const bool is_last = r->attempts.at.attempt == status->attempt &&
			     (status->is_gang || r->attempts.at.step == status->step);
	char text[2 * JOB_REASON_MAX];

	if (!is_last || !job_status_lacks_output(status)) {
		give_up(r, reason, false);
		return;
	}
	snprintf(text, sizeof(text), "its worker has none, and the job has failed: %s",
		 status->reason);
	give_up_with(r, (struct output_loss){.reason = bytes_str(text), .is_job_failure = true});
}

/* The worker does not know an attempt whose assignment is on its way, that it has refused, or that has
 * ended and was evicted since the status was current. */
static void handle_unknown_attempt(struct job_output *r, struct bytes reason)
{
	const bool has_begun = r->merge.printed[STREAM_OUT] + r->merge.printed[STREAM_ERR] > 0;
	const bool was_replaced =
		r->sighting == SIGHTING_LIVE && output_attempts_is_superseded(&r->attempts);

	if (!has_begun && output_attempts_is_live(&r->attempts))
		move_to(r, OUTPUT_DOUBTS_STATUS);
	else if (!has_begun && (was_replaced || may_be_unstarted_task(r)))
		move_to(r, OUTPUT_DRAINED);
	else
		give_up_unknown_attempt(r, reason);
}

/* Returns true if the read will be repeated. */
static bool handle_read_failure(struct job_output *r, uint64_t now_us,
				const struct rpc_response *response)
{
	const bool may_return = is_temporary(response);

	if (may_return)
		note_failure(r, now_us);
	if (r->attempts.selection->follow && output_attempts_is_live(&r->attempts)) {
		r->failed_while_live_us = now_us;
		return true;
	}
	if (may_return && is_worth_waiting_for(r, now_us))
		return true;
	if (may_return)
		give_up(r, response->error, true);
	else
		handle_unknown_attempt(r, response->error);
	return false;
}

/* --- the next action --- */

/* The job runs again, and a pending read to a frozen worker would delay that output. Without one,
 * the worker is asked once more: it may have returned to report a failure. */
static void abandon_attempt(struct job_output *r)
{
	r->sighting = SIGHTING_ABANDONED;
	if (r->merge.in_flight > 0)
		give_up(r, BYTES("the attempt's worker became unreachable"), true);
}

static bool has_later_step_started(const struct job_output *r)
{
	const struct job_status *status = r->attempts.status;

	for (uint32_t step = r->attempts.at.step + 1; step < status->step_count; step++)
		if (job_status_last_attempt(status, step).attempt > 0)
			return true;
	return false;
}

/* Its worker has no files. The read of the later step takes the hold that this one would. */
static bool is_earlier_silent_step(const struct job_output *r)
{
	const struct job_status *status = r->attempts.status;
	const struct step_result result =
		step_results_at(status->step_results, r->attempts.at.step);

	return result.state == STEP_SUCCEEDED && result.attempt == r->attempts.at.attempt &&
	       result.out_size + result.err_size == 0 && !status->is_gang &&
	       !r->attempts.selection->step[0] && has_later_step_started(r);
}

/* End the attempt if the status alone decides it. */
static void apply_status(struct job_output *r)
{
	const struct output_attempts *attempts = &r->attempts;

	if (attempts->selection->follow && output_attempts_is_live(attempts))
		r->sighting = attempts->status->unknown ? SIGHTING_UNREACHABLE : SIGHTING_LIVE;
	else if (record_replaces_worker(r) || is_earlier_silent_step(r))
		give_up(r, BYTES(""), false); /* nothing is lost */
	else if (r->sighting == SIGHTING_UNREACHABLE && output_attempts_is_superseded(attempts))
		abandon_attempt(r);
}

static enum job_output_action next_probe(struct job_output *r, uint64_t now_us,
					 struct job_output_request *request)
{
	switch (output_search_next(&r->search, &request->node)) {
	case SEARCH_PROBE:
		request->read.attempt = r->merge.attempt; /* a read of no bytes */
		return OUTPUT_SEND;
	case SEARCH_LIST:
		request->method = RPC_WORKERS;
		return OUTPUT_SEND;
	case SEARCH_WAIT:
		return OUTPUT_WAIT;
	case SEARCH_EXHAUSTED:
		break;
	}
	if (r->search.is_incomplete)
		note_failure(r, now_us);
	if (r->search.is_incomplete && is_worth_waiting_for(r, now_us)) {
		start_search(r);
		return OUTPUT_PAUSE;
	}
	give_up(r,
		BYTES("no connected worker has it: the attempt never started, or its output has "
		      "expired"),
		r->search.is_incomplete);
	move_to(r, OUTPUT_BETWEEN_ATTEMPTS);
	return OUTPUT_ATTEMPT_ENDED;
}

/* Each task of a multi-node job has a reader of its own, or is read in turn without following. */
static enum hold_reach current_reach(const struct job_output *r)
{
	const struct output_selection *selection = r->attempts.selection;
	const struct job_status *status = r->attempts.status;
	const bool expects_more = output_attempts_expects_more(&r->attempts);
	const bool reads_all_steps = status->step_count > 1 && !selection->step[0] &&
				     !(status->is_gang && selection->follow);

	if (reads_all_steps && (expects_more || has_later_step_started(r)))
		return HOLD_LATER_STEPS;
	if (selection->attempt == 0 &&
	    (expects_more || output_attempts_is_superseded(&r->attempts)))
		return HOLD_RETRIES;
	return HOLD_NO_OTHER;
}

/* A running attempt waits only for a reader that follows it and can still get all of it. Any reader
 * holds one that has ended. */
static struct output_hold current_hold(const struct job_output *r)
{
	const struct output_selection *selection = r->attempts.selection;
	const bool wants_all = selection->follow && !selection->tail && selection->since_us == 0 &&
			       !r->merge.has_gap;
	struct output_hold hold = {.reader = selection->reader,
				   .duration_s = selection->hold_s,
				   .reach = current_reach(r)};

	if (selection->reader == 0 || (!selection->follow && output_attempts_is_live(&r->attempts)))
		return (struct output_hold){0};
	for (uint32_t i = 0; i < STREAM_COUNT; i++) {
		const uint64_t position = max_u64(r->merge.printed[i], r->merge.start.offset[i]);

		hold.position[i] =
			wants_all && r->merge.selected[i] ? position : POSITION_NOT_FOLLOWED;
	}
	return hold;
}

bool job_output_release(const struct job_output *r, struct job_output_request *request)
{
	const uint64_t received = r->merge.printed[STREAM_OUT] + r->merge.printed[STREAM_ERR];
	const bool has_lasting_hold =
		r->has_held_more &&
		(r->attempts.status->step_count > 1 || r->attempts.status->attempt > 1 ||
		 !job_status_succeeded(r->attempts.status));

	/* The worker itself ends any other hold with the last response. */
	if (id_is_none(r->worker) ||
	    (r->state != OUTPUT_READING && received <= OUTPUT_CHUNK_MAX && !has_lasting_hold))
		return false;
	*request = (struct job_output_request){
		.method = RPC_OUTPUT,
		.node = r->worker,
		.read = {.attempt = r->merge.attempt, .hold = current_hold(r)}};
	request->read.hold.duration_s = 0;
	/* A reader that does not follow holds no live attempt, but an earlier one's hold reaches it. */
	if (r->has_held_more)
		request->read.hold.reader = r->attempts.selection->reader;
	return request->read.hold.reader != 0;
}

static enum job_output_action next_request(struct job_output *r, uint64_t now_us, uint32_t wait_ms,
					   struct job_output_request *request)
{
	*request = (struct job_output_request){.method = RPC_OUTPUT, .generation = r->generation};
	if (r->state == OUTPUT_BETWEEN_ATTEMPTS) {
		move_to(r, OUTPUT_AWAITS_HISTORY);
		request->method = RPC_JOB_ATTEMPTS;
		request->generation = r->generation;
		return OUTPUT_SEND;
	}
	if (r->state == OUTPUT_DOUBTS_STATUS) {
		move_to(r, OUTPUT_AWAITS_STATUS);
		request->method = RPC_JOB_WAIT;
		request->generation = r->generation;
		return OUTPUT_SEND;
	}
	if (r->state == OUTPUT_SEARCHING)
		return next_probe(r, now_us, request);
	request->node = r->worker;
	if (!r->attempts.selection->follow)
		wait_ms = 0;
	if (!merge_next_request(&r->merge, wait_ms, &request->read))
		return OUTPUT_WAIT;
	request->read.hold = current_hold(r);
	r->has_held_more |= request->read.hold.reach != HOLD_NO_OTHER;
	return OUTPUT_SEND;
}

static enum job_output_action next_attempt(struct job_output *r)
{
	if (output_attempts_advance(&r->attempts)) {
		open_next_attempt(r);
		return OUTPUT_ATTEMPT_BEGAN;
	}
	if (output_attempts_expects_more(&r->attempts))
		return OUTPUT_WAIT_FOR_JOB;
	if (r->merge.eof)
		report_dropped_end(r);
	return OUTPUT_END;
}

enum job_output_action job_output_next(struct job_output *r, uint64_t now_us, uint32_t wait_ms,
				       struct job_output_request *request)
{
	if (r->state == OUTPUT_READING || r->state == OUTPUT_SEARCHING)
		apply_status(r);
	if (r->state == OUTPUT_DRAINED) {
		move_to(r, OUTPUT_BETWEEN_ATTEMPTS);
		return OUTPUT_ATTEMPT_ENDED;
	}
	if (r->state == OUTPUT_BETWEEN_ATTEMPTS && !output_attempts_needs_history(&r->attempts))
		return next_attempt(r);
	if (request == NULL || r->state == OUTPUT_AWAITS_HISTORY ||
	    r->state == OUTPUT_AWAITS_STATUS)
		return OUTPUT_WAIT;
	return next_request(r, now_us, wait_ms, request);
}

static enum err encode_status_request(struct id job, struct buffer *out)
{
	struct job_wait_request request = {.cursor = JOB_CURSOR_NOW};

	id_format(job, request.prefix);
	return job_wait_request_encode(&request, out);
}

enum err job_output_encode(const struct job_output *r, const struct job_output_request *request,
			   struct buffer *out)
{
	struct listing_query query = {0};

	if (request->method == RPC_OUTPUT)
		return output_request_encode(&request->read, out);
	if (request->method == RPC_JOB_ATTEMPTS)
		return job_request_encode(id_text(r->attempts.status->job).s, out);
	if (request->method == RPC_JOB_WAIT)
		return encode_status_request(r->attempts.status->job, out);
	memcpy(query.cursor, r->search.cursor, sizeof(query.cursor));
	return listing_query_encode(RPC_WORKERS, RPC_NO_ARGUMENTS, &query, out);
}

/* --- responses --- */

/* Returns true if the request will be repeated. Without a history, the reader goes by the status. */
static bool handle_history(struct job_output *r, uint64_t now_us,
			   const struct rpc_response *response)
{
	move_to(r, OUTPUT_BETWEEN_ATTEMPTS);
	if (is_temporary(response)) {
		note_failure(r, now_us);
		if (has_patience(r, now_us))
			return true;
	}
	r->failing_since_us = 0;
	output_attempts_add_history(&r->attempts,
				    response->code == EXIT_OK ? response->body : BYTES(""));
	return false;
}

static bool adopt_status(struct job_output *r, struct bytes body)
{
	struct job_status status;

	if (job_status_decode(body, &status) != OK)
		return false;
	buffer_fini(&r->own_status_body);
	buffer_init(&r->own_status_body, body.len);
	buffer_must_append(&r->own_status_body, body);
	must_ok(job_status_decode(buffer_bytes(&r->own_status_body), &r->own_status));
	r->attempts.status = &r->own_status;
	return true;
}

/* Returns true if the request will be repeated. An attempt that is still live had not started when its
 * worker responded. Any other may have run since then, so it is read again. */
static bool handle_status(struct job_output *r, uint64_t now_us,
			  const struct rpc_response *response)
{
	if (is_temporary(response)) {
		note_failure(r, now_us);
		if (has_patience(r, now_us)) {
			move_to(r, OUTPUT_DOUBTS_STATUS);
			return true;
		}
	}
	if (response->code != EXIT_OK || !adopt_status(r, response->body)) {
		give_up(r,
			BYTES("its worker does not have it, and the job's status cannot be read"),
			is_temporary(response));
		return false;
	}
	r->failing_since_us = 0;
	merge_reset_requests(&r->merge);
	move_to(r, output_attempts_is_live(&r->attempts) ? OUTPUT_DRAINED : OUTPUT_READING);
	return false;
}

static void handle_search_response(struct job_output *r, const struct job_output_request *request,
				   const struct rpc_response *response)
{
	const struct job_status *status = r->attempts.status;
	const bool is_removed =
		status->worker_is_removed && id_equal(request->node, status->worker);

	if (response->code != EXIT_OK) {
		output_search_handle_failure(&r->search, is_temporary(response) && !is_removed);
	} else if (request->method == RPC_WORKERS) {
		output_search_handle_page(&r->search, response->body);
	} else {
		r->worker = request->node;
		r->failing_since_us = 0;
		move_to(r, OUTPUT_READING);
	}
}

/* Returns true if the worker had nothing new. */
static bool merge_chunk(struct job_output *r, const struct output_request *read,
			const struct output_chunk *chunk)
{
	struct output_merge *m = &r->merge;
	const bool was_poll = !m->seeking && read->index_offset > 0;

	merge_handle_response(m, read, chunk, &r->sink.merge);
	return was_poll && m->in_flight == 0 && !m->needs_resync &&
	       chunk->index.len < OUTPUT_INDEX_CHUNK_MAX &&
	       chunk->body[STREAM_OUT].len + chunk->body[STREAM_ERR].len == 0;
}

/* For a reader that does not follow. Until an attempt has an index, the seek finds no size. */
static bool has_all_output_so_far(const struct job_output *r, bool is_idle)
{
	const bool knows_size = output_attempts_is_live(&r->attempts) && r->merge.entry_count > 0;

	return merge_is_caught_up(&r->merge) && (is_idle || knows_size);
}

static bool handle_read(struct job_output *r, uint64_t now_us, const struct output_request *read,
			const struct rpc_response *response)
{
	struct rpc_response undecodable = {
		.code = EXIT_ERROR,
		.error = BYTES("cannot decode the worker's response; check that the nodes' "
			       "versions match")};
	struct output_chunk chunk;

	if (response->code == EXIT_OK && output_chunk_decode(response->body, read, &chunk) != OK)
		response = &undecodable;
	if (response->code != EXIT_OK) {
		merge_handle_failure(&r->merge, read);
		return handle_read_failure(r, now_us, response);
	}
	r->failing_since_us = 0;
	const bool is_idle = merge_chunk(r, read, &chunk);

	if (r->merge.eof || (!r->attempts.selection->follow && has_all_output_so_far(r, is_idle))) {
		move_to(r, OUTPUT_DRAINED);
		return false;
	}
	return is_idle && read->wait_ms == 0;
}

bool job_output_is_obsolete(const struct job_output *r, const struct job_output_request *request)
{
	return request->generation != r->generation;
}

bool job_output_handle_response(struct job_output *r, uint64_t now_us,
				const struct job_output_request *request,
				const struct rpc_response *response)
{
	if (job_output_is_obsolete(r, request))
		return false;
	if (r->state == OUTPUT_AWAITS_HISTORY)
		return handle_history(r, now_us, response);
	if (r->state == OUTPUT_AWAITS_STATUS)
		return handle_status(r, now_us, response);
	if (r->state == OUTPUT_READING)
		return handle_read(r, now_us, &request->read, response);
	handle_search_response(r, request, response);
	return false;
}

void job_output_reset_requests(struct job_output *r)
{
	if (r->state == OUTPUT_AWAITS_HISTORY) {
		move_to(r, OUTPUT_BETWEEN_ATTEMPTS);
	} else if (r->state == OUTPUT_AWAITS_STATUS) {
		move_to(r, OUTPUT_DOUBTS_STATUS);
	} else if (r->state == OUTPUT_SEARCHING && r->search.in_flight > 0) {
		start_search(r);
	} else if (r->state == OUTPUT_READING) {
		merge_reset_requests(&r->merge);
		move_to(r, OUTPUT_READING);
	}
}

void job_output_skip(struct job_output *r, const uint64_t offset[STREAM_COUNT])
{
	start_merge(r, (struct merge_start){.tail_bytes = UINT64_MAX,
					    .offset = {offset[STREAM_OUT], offset[STREAM_ERR]}});
}

void job_output_pass_attempt(struct job_output *r)
{
	move_to(r, OUTPUT_DRAINED);
}

void job_output_seek_to_tail(struct job_output *r, uint64_t tail_bytes)
{
	start_merge(r, (struct merge_start){.tail_bytes = tail_bytes});
}

void job_output_rewind(struct job_output *r, uint32_t step)
{
	output_attempts_rewind(&r->attempts, step);
	if (r->state != OUTPUT_BETWEEN_ATTEMPTS)
		move_to(r, OUTPUT_DRAINED);
}
