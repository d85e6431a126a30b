/* The driver follows cli/job/follow/follow.c, which cannot run here because it blocks. */
#include "test/sim/output_client.h"

#include <inttypes.h>
#include <stdlib.h>

#include "core/base/bytes_ops.h"
#include "core/base/minmax.h"
#include "core/base/must.h"
#include "test/sim/printing.h"

#define POLL_MS     20000u
#define PAUSE_US    UINT64_C(200000)
#define BACKLOG_MAX (UINT64_C(64) << 20)

/* --- Checks --- */

static struct attempt_read *current_read(struct output_client *c)
{
	must(c->read_count > 0);
	return &c->reads[c->read_count - 1];
}

static void begin_read(struct output_client *c)
{
	const struct printer *p = printing_find(c->s, c->reader.merge.attempt);

	must(c->read_count < CLIENT_ATTEMPTS_MAX);
	c->reads[c->read_count++] = (struct attempt_read){.attempt = c->reader.merge.attempt};
	if (p)
		memcpy(current_read(c)->due, p->printed, sizeof(p->printed));
}

static void on_data(void *context, uint32_t stream, uint64_t wall_us, struct bytes data)
{
	struct output_client *c = context;
	struct attempt_read *read = current_read(c);
	const struct printer *p = printing_find(c->s, read->attempt);

	if (!p || read->offset[stream] + data.len > p->printed[stream] ||
	    !printing_matches(read->attempt, stream, read->offset[stream], data))
		sim_break(c->s, "a reader gets the bytes that were printed",
			  "job %s, step %u, attempt %u: %zu bytes at %" PRIu64 " of stream %u",
			  id_text(c->job).s, read->attempt.step, read->attempt.number, data.len,
			  read->offset[stream], stream);
	read->offset[stream] += data.len;
	if (wall_us != 0 && read->first_data_us == 0)
		read->first_data_us = c->s->now_us;
	if (wall_us != 0 && read->large_data_us == 0 &&
	    read->offset[STREAM_OUT] + read->offset[STREAM_ERR] > OUTPUT_TAIL_MAX)
		read->large_data_us = c->s->now_us;
}

static void on_gap(void *context, uint32_t stream, uint64_t bytes)
{
	struct output_client *c = context;
	struct attempt_read *read = current_read(c);

	snprintf(c->reason, sizeof(c->reason), "a gap at %" PRIu64 " of stream %u",
		 read->offset[stream], stream);
	read->offset[stream] += bytes;
	read->has_gap = read->fails_client = c->has_failed = true;
}

static void on_loss(void *context, const struct output_loss *loss)
{
	struct output_client *c = context;
	struct attempt_read *read = current_read(c);

	snprintf(c->reason, sizeof(c->reason), "%.*s", BYTES_ARG(loss->reason));
	if (loss->stream < STREAM_COUNT)
		read->offset[loss->stream] += loss->bytes;
	read->has_loss = true;
	if (!output_attempts_is_superseded(&c->reader.attempts))
		read->has_failing_loss = read->fails_client = c->has_failed = true;
}

static const struct attempt_read *find_read(const struct output_client *c, struct attempt attempt)
{
	static const struct attempt_read nothing;

	for (uint32_t i = 0; i < c->read_count; i++)
		if (attempt_equal(c->reads[i].attempt, attempt))
			return &c->reads[i];
	return &nothing;
}

/* Whether the job has ended with this attempt, or with a later step that followed it. */
static bool belongs_to_result(const struct sim *s, const struct printer *p)
{
	const struct printer *later = printing_next(s, p->attempt.job, NULL);

	if (!later->is_final)
		return false;
	while (later->attempt.step > p->attempt.step)
		later = printing_next(s, p->attempt.job, later);
	return later == p;
}

static bool is_due(const struct output_client *c, const struct printer *p,
		   const struct attempt_read *read)
{
	const bool was_current =
		attempt_equal(read->attempt, p->attempt) && c->status.attempt == p->attempt.number;

	return read->first_data_us != 0 || was_current ||
	       (job_state_is_ended(c->status.state) && belongs_to_result(c->s, p));
}

static void check_attempt(struct output_client *c, const struct printer *p)
{
	const bool has_job_ended = job_state_is_ended(c->status.state);
	const struct attempt_read *read = find_read(c, p->attempt);

	if (!is_due(c, p, read))
		return;
	/* Nobody knows how much an attempt had printed if its end was never recorded. */
	if (read->has_loss || (p->is_forfeited && !p->is_final))
		return;
	for (uint32_t i = 0; i < STREAM_COUNT; i++) {
		const uint64_t due = has_job_ended ? p->printed[i] : read->due[i];

		if (read->offset[i] < due)
			sim_break(c->s, "a reader gets every byte, or fails",
				  "job %s, step %u, attempt %u: %" PRIu64 " of %" PRIu64
				  " bytes of stream %u",
				  id_text(c->job).s, p->attempt.step, p->attempt.number,
				  read->offset[i], due, i);
	}
}

static void check_completeness(struct output_client *c)
{
	for (const struct printer *p = printing_next(c->s, c->job, NULL); p && !c->has_failed;
	     p = printing_next(c->s, c->job, p))
		check_attempt(c, p);
}

static void print_client(const struct output_client *c)
{
	printf("[%.3f] reader of %s on host %u %s: follows=%d since=%.3f job=%s attempt=%u %s\n",
	       (double)c->s->now_us / 1e6, id_text(c->job).s, c->host->index,
	       c->is_done ? "is done" : "waits", c->selection.follow, (double)c->started_us / 1e6,
	       job_state_name(c->status.state), c->status.attempt, c->reason);
	for (const struct attempt_read *read = c->reads; read < c->reads + c->read_count; read++)
		printf("\tstep=%u attempt=%u stdout=%" PRIu64 " stderr=%" PRIu64
		       " gap=%d loss=%d\n",
		       read->attempt.step, read->attempt.number, read->offset[STREAM_OUT],
		       read->offset[STREAM_ERR], read->has_gap, read->has_loss);
}

/* --- Requests --- */

static uint64_t send_request(struct output_client *c, enum rpc_method method, struct id node,
			     const struct buffer *arguments)
{
	const struct rpc_request request = {.method = (uint8_t)method,
					    .node = node,
					    .typed_cells = true,
					    .arguments = buffer_bytes(arguments)};
	AUTO_BUFFER body = BUFFER_INIT(FRAME_MAX);
	AUTO_BUFFER frame = BUFFER_INIT(FRAME_MAX);

	must_ok(rpc_request_encode(&request, &body));
	must_ok(frame_encode(&(struct frame){FRAME_REQUEST, ++c->last_id, buffer_bytes(&body)},
			     &frame));
	wire_local_write(c->s, c->stream, buffer_bytes(&frame));
	return c->last_id;
}

static uint64_t send_read(struct output_client *c, const struct job_output_request *request)
{
	AUTO_BUFFER arguments = BUFFER_INIT(FRAME_MAX);

	must_ok(job_output_encode(&c->reader, request, &arguments));
	if (c->last_read_us != 0)
		c->longest_silence_us =
			max_u64(c->longest_silence_us, c->s->now_us - c->last_read_us);
	c->last_read_us = c->s->now_us;
	return send_request(c, request->method, request->node, &arguments);
}

static bool needs_status(const struct output_client *c)
{
	return !c->has_status || (c->selection.follow && !job_state_is_ended(c->status.state));
}

static void request_status(struct output_client *c)
{
	struct job_wait_request request = {.cursor = JOB_CURSOR_NOW};
	AUTO_BUFFER arguments = BUFFER_INIT(FRAME_MAX);

	if (c->has_status)
		request = (struct job_wait_request){.cursor = c->status.cursor, .wait_ms = POLL_MS};
	id_format(c->job, request.prefix);
	must_ok(job_wait_request_encode(&request, &arguments));
	c->status_id = send_request(c, RPC_JOB_WAIT, id_none, &arguments);
}

static struct client_request *find_free_slot(struct output_client *c)
{
	for (struct client_request *slot = c->requests; slot < c->requests + CLIENT_REQUESTS_MAX;
	     slot++)
		if (slot->id == 0 || job_output_is_obsolete(&c->reader, &slot->request))
			return slot;
	return NULL;
}

static void pause_briefly(struct output_client *c)
{
	c->paused_until_us = c->s->now_us + PAUSE_US;
}

/* Returns false once the reader has to wait. */
static bool take_action(struct output_client *c)
{
	struct client_request *slot = find_free_slot(c);
	struct job_output_request request;

	switch (job_output_next(&c->reader, c->s->now_us, POLL_MS, slot ? &request : NULL)) {
	case OUTPUT_SEND:
		must(slot != NULL);
		*slot = (struct client_request){send_read(c, &request), request};
		return true;
	case OUTPUT_ATTEMPT_BEGAN:
		if (c->has_release && !id_equal(c->release.node, c->reader.worker))
			(void)send_read(c, &c->release);
		c->has_release = false;
		begin_read(c);
		return true;
	case OUTPUT_ATTEMPT_ENDED:
		c->has_release = job_output_release(&c->reader, &c->release);
		return true;
	case OUTPUT_PAUSE:
		pause_briefly(c);
		break;
	case OUTPUT_END:
		c->has_reader_ended = true;
		break;
	case OUTPUT_WAIT:
	case OUTPUT_WAIT_FOR_JOB:
		break;
	}
	return false;
}

static void drive_reader(struct output_client *c)
{
	bool continues = c->has_status && !c->has_reader_ended;

	while (continues && c->s->now_us >= c->paused_until_us)
		continues = take_action(c);
}

/* --- Responses --- */

static void handle_status(struct output_client *c, const struct rpc_response *response)
{
	const struct output_sink sink = {{c, on_data, on_gap}, on_loss};

	c->status_id = 0;
	if (response->code == EXIT_NO_DIRECTOR || response->code == EXIT_UNAVAILABLE ||
	    response->code == EXIT_TIMEOUT) {
		pause_briefly(c);
		return;
	}
	if (response->code != EXIT_OK) {
		snprintf(c->reason, sizeof(c->reason), "%.*s", BYTES_ARG(response->error));
		c->has_failed = c->lacks_job = true;
		return;
	}
	buffer_clear(&c->status_body);
	buffer_must_append(&c->status_body, response->body);
	must_ok(job_status_decode(buffer_bytes(&c->status_body), &c->status));
	if (!c->has_status)
		must(job_output_init(&c->reader, &c->selection, &c->status, sink) ==
		     OUTPUT_ACCEPTED);
	c->has_status = true;
}

static void handle_frame(struct output_client *c, const struct frame *frame)
{
	struct rpc_response response;

	must_ok(rpc_response_decode(frame->body, &response));
	if (c->s->loud && response.code != EXIT_OK)
		printf("[%.3f] reader of %s: %.*s\n", (double)c->s->now_us / 1e6, id_text(c->job).s,
		       BYTES_ARG(response.error));
	if (frame->request_id == c->status_id)
		handle_status(c, &response);
	for (struct client_request *slot = c->requests; slot < c->requests + CLIENT_REQUESTS_MAX;
	     slot++) {
		if (slot->id != frame->request_id)
			continue;
		slot->id = 0;
		if (job_output_handle_response(&c->reader, c->s->now_us, &slot->request, &response))
			pause_briefly(c);
	}
}

bool output_clients_read(struct sim *s, uint64_t stream, struct bytes bytes)
{
	for (struct output_client *c = s->output_clients; c; c = c->next) {
		if (c->stream != stream)
			continue;
		buffer_must_append(&c->input, bytes);
		return true;
	}
	return false;
}

/* --- The connection --- */

void output_client_disconnect(struct output_client *c)
{
	if (c->stream != 0)
		wire_local_close(c->s, c->stream);
	c->stream = c->status_id = 0;
	memset(c->requests, 0, sizeof(c->requests));
	buffer_clear(&c->input);
	frame_reader_fini(&c->frames);
	frame_reader_init(&c->frames);
	job_output_reset_requests(&c->reader);
}

static void finish(struct output_client *c)
{
	struct job_output_request request;

	if (job_output_release(&c->reader, &request))
		(void)send_read(c, &request);
	check_completeness(c);
	output_client_disconnect(c);
	c->is_done = true;
	if (c->s->loud)
		print_client(c);
}

static void take_turn(struct output_client *c)
{
	struct bytes input = buffer_bytes(&c->input);
	struct frame frame;

	while (frame_reader_next(&c->frames, &input, &frame) == OK) {
		handle_frame(c, &frame);
		drive_reader(c);
	}
	buffer_clear(&c->input);
	if (c->stream != 0 && !wire_local_open(c->s, c->stream))
		output_client_disconnect(c);
	if (c->stream == 0 && c->host->node && c->host->ready)
		c->stream = wire_local(c->s, c->host);
	if (c->stream == 0 || c->s->now_us < c->paused_until_us)
		return;
	drive_reader(c);
	if (c->lacks_job || (c->has_reader_ended && !needs_status(c)))
		finish(c);
	else if (c->status_id == 0 && needs_status(c))
		request_status(c);
}

uint32_t output_clients_turn(struct sim *s)
{
	uint32_t active_count = 0;

	for (struct output_client *c = s->output_clients; c; c = c->next) {
		if (!c->is_done && s->now_us >= c->stalled_until_us)
			take_turn(c);
		active_count += !c->is_done;
	}
	return active_count;
}

struct output_client *output_client_start(struct sim *s, struct host *h, struct id job,
					  bool follows, uint32_t hold_s)
{
	struct output_client *c = must_calloc(1, sizeof(*c));

	c->next = s->output_clients;
	c->s = s;
	c->host = h;
	c->job = job;
	c->started_us = s->now_us;
	c->selection = (struct output_selection){
		.step = "", .follow = follows, .reader = rng_next(&s->rng) | 1, .hold_s = hold_s};
	buffer_init(&c->input, BACKLOG_MAX);
	buffer_init(&c->status_body, FRAME_MAX);
	frame_reader_init(&c->frames);
	s->output_clients = c;
	return c;
}

void output_clients_close(struct sim *s)
{
	while (s->output_clients) {
		struct output_client *c = s->output_clients;

		s->output_clients = c->next;
		if (s->loud && !c->is_done)
			print_client(c);
		job_output_fini(&c->reader);
		frame_reader_fini(&c->frames);
		buffer_fini(&c->input);
		buffer_fini(&c->status_body);
		free(c);
	}
}
