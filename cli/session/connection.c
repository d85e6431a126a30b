/* Sends RPC_SESSION_IO, and recovers from its failures. */
#include "cli/session/connection.h"

#include <malloc.h>
#include <stdio.h>

#include "cli/base/clock.h"
#include "cli/base/fail.h"
#include "cli/client/arguments.h"
#include "core/base/text.h"

#define TIMEOUT_DEFAULT_US    UINT64_C(120000000)
#define STALL_MAX_MS          (INT64_C(3) * SESSION_POLL_MS)
#define RETRY_MIN_MS          10
#define RETRY_MAX_MS          500
#define REPORT_LOSS_MS        3000 /* a shorter interruption is not mentioned */
#define JOB_CHECK_INTERVAL_MS 3000
#define CALL_TIMEOUT_MS       2000
#define BULK_MIN_BYTES        (16u << 10) /* a response of this size suggests that more is coming */

int session_address_init(struct session_address *address, const struct command_line *line)
{
	const char *text = option_value(line, "--disconnect-timeout");
	uint64_t timeout_us = TIMEOUT_DEFAULT_US;

	if (text && (text_to_duration(text, &timeout_us) != OK ||
		     timeout_us / 1000 < SESSION_TIMEOUT_MIN_MS ||
		     timeout_us / 1000 > SESSION_TIMEOUT_MAX_MS))
		return fail(EXIT_USAGE, "--disconnect-timeout takes 1s to 7d, not `%s`", text);
	*address = (struct session_address){.timeout_ms = (uint32_t)(timeout_us / 1000)};
	return EXIT_OK;
}

static uint64_t send_request(struct client *c, const struct session_address *address,
			     struct session_request request)
{
	uint8_t tag[INPUT_TAG_SIZE];

	if (address->key.agreed && request.segment.data.len > 0) {
		input_key_tag(&address->key, &request.segment, tag);
		request.segment.auth = bytes_of(tag, sizeof(tag));
	} else if (address->key.agreed && request.close) {
		input_key_tag_close(&address->key, tag);
		request.segment.auth = bytes_of(tag, sizeof(tag));
	}
	request.helper = address->helper;
	request.job = address->attempt.job;
	memcpy(request.key, address->key.public_key, sizeof(request.key));
	request.timeout_ms = address->timeout_ms;
	return client_send(c, RPC_SESSION_IO, address->worker,
			   ARGUMENTS(session_request_encode, &request));
}

/* Returns false unless the response to this request arrives in time. */
static bool await_response(struct client *c, uint64_t sent_id, struct rpc_response *response)
{
	const int64_t deadline_ms = monotonic_ms() + CALL_TIMEOUT_MS;
	uint64_t request_id;

	while (sent_id != 0 && client_receive(c, timeout_until(deadline_ms), &request_id, response))
		if (request_id == sent_id)
			return true;
	return false;
}

static void copy_error(struct client *c, const struct rpc_response *response)
{
	client_fail_response(c, response);
	text_sanitize(c->error, false); /* the job can write it */
}

int session_probe(struct client *c, struct session_address *address, bool *may_appear)
{
	struct rpc_response response;
	struct session_segment answer;

	*may_appear = true;
	if (c->fd < 0 && !client_reconnect(c, 0))
		return EXIT_UNAVAILABLE;
	if (!await_response(c, send_request(c, address, (struct session_request){0}), &response)) {
		if (c->fd >= 0)
			snprintf(c->error, sizeof(c->error), "the worker does not answer");
		return EXIT_TIMEOUT;
	}
	if (response.code != EXIT_OK) {
		copy_error(c, &response);
	} else if (session_segment_decode(response.body, &answer) == OK) {
		input_key_agree(&address->key, answer.auth);
		if (address->key.agreed)
			address->helper = session_id_of(answer.auth.data);
	}
	*may_appear = client_is_retryable(response.code) || response.kind == RPC_ERROR_NOT_FOUND;
	return response.code;
}

void session_connection_init(struct session_connection *s, struct client *c,
			     const struct session_address *address, struct channels_owner owner)
{
	*s = (struct session_connection){.client = c,
					 .address = *address,
					 .newline = "\n",
					 .generation = 1,
					 .first_request_id = c->next_request_id,
					 .wanted = 1,
					 .last_progress_ms = monotonic_ms()};
	channels_init(&s->channels, owner);
	if (address->key.agreed)
		channels_send(&s->channels, &(struct record){.type = RECORD_CLOSE_IS_TAGGED});
	/* Keep the buffers of large frames, instead of mapping and faulting them for each one. */
	(void)mallopt(M_MMAP_THRESHOLD, 2 * FRAME_MAX);
	(void)mallopt(M_TRIM_THRESHOLD, 8 * FRAME_MAX);
}

void session_connection_close(struct session_connection *s)
{
	const struct session_request request = {.close = true};
	struct rpc_response response;

	/* A helper that misses this keeps its job running until the timeout, so try twice. */
	for (int tries = s->reported_loss ? 0 : 2; s->code == EXIT_OK && tries > 0; tries--)
		if ((s->client->fd >= 0 || client_reconnect(s->client, 0)) &&
		    await_response(s->client, send_request(s->client, &s->address, request),
				   &response) &&
		    !client_is_retryable(response.code))
			break;
	channels_stop_reading(&s->channels);
}

/* --- Failures --- */

static void end_session(struct session_connection *s, const char *error)
{
	s->code = EXIT_RUN_FAILED;
	if (error)
		snprintf(s->client->error, sizeof(s->client->error), "%s", error);
}

static void schedule_retry(struct session_connection *s)
{
	const int64_t now_ms = monotonic_ms();

	if (s->failing_since_ms == 0) {
		s->failing_since_ms = now_ms;
		s->next_job_check_ms = now_ms + JOB_CHECK_INTERVAL_MS;
	}
	const int64_t failing_ms = now_ms - s->failing_since_ms;

	s->generation++;
	s->first_request_id = s->client->next_request_id;
	s->outstanding = 0;
	s->retry_ms =
		now_ms + RETRY_MIN_MS + (failing_ms < RETRY_MAX_MS ? failing_ms : RETRY_MAX_MS);
	session_stream_rewind(&s->channels.stream);
	if (failing_ms >= s->address.timeout_ms) {
		s->code = EXIT_RUN_FAILED;
	} else if (failing_ms >= REPORT_LOSS_MS && !s->reported_loss) {
		s->reported_loss = true;
		if (!s->is_quiet)
			fprintf(stderr, "witan: %s; reconnecting%s", s->client->error, s->newline);
	}
}

static void check_job(struct session_connection *s)
{
	s->next_job_check_ms = monotonic_ms() + JOB_CHECK_INTERVAL_MS;
	const char *end = session_find_attempt_end(s->client, s->address.attempt, false);

	s->job_ended = end != NULL;
	if (s->job_ended)
		end_session(s, end);
}

static void handle_error(struct session_connection *s, const struct rpc_response *response)
{
	if (response->kind == RPC_ERROR_NOT_FOUND) {
		const char *end = session_find_attempt_end(s->client, s->address.attempt, true);

		s->job_ended = end != NULL;
		end_session(s, s->job_ended
				       ? end
				       : "the session has ended on the worker: it was killed, or "
					 "this client was away for more than --disconnect-timeout");
		return;
	}
	copy_error(s->client, response);
	if (client_is_retryable(response->code))
		schedule_retry(s);
	else
		end_session(s, NULL);
}

/* --- Exchanging segments --- */

static void handle_response(struct session_connection *s, uint64_t request_id,
			    const struct rpc_response *response)
{
	const bool is_current = request_id >= s->first_request_id;
	const struct session_stream *stream = &s->channels.stream;
	const uint64_t progress = stream->received + stream->acked;
	struct session_segment segment;

	s->outstanding -= is_current && s->outstanding > 0;
	if (response->code != EXIT_OK) {
		if (is_current)
			handle_error(s, response);
		return;
	}
	if (session_segment_decode(response->body, &segment) != OK ||
	    !channels_receive(&s->channels, &segment)) {
		if (is_current) /* else it may answer some other request */
			end_session(s, "the session received invalid data");
		return;
	}
	/* A proxy that repeats requests can lose a segment without causing an error. */
	if (stream->received + stream->acked > progress ||
	    (segment.sequence <= stream->received && stream->acked == stream->sent))
		s->last_progress_ms = monotonic_ms();
	s->wanted = segment.data.len >= BULK_MIN_BYTES ? SESSION_WAITING_MAX : 1;
	if (!is_current)
		return;
	if (s->reported_loss && !s->is_quiet)
		fprintf(stderr, "witan: reconnected%s", s->newline);
	s->reported_loss = false;
	s->failing_since_ms = 0;
}

static void resume(struct session_connection *s)
{
	s->retry_ms = 0;
	if (s->client->fd < 0 && !client_reconnect(s->client, 0))
		return;
	if (monotonic_ms() >= s->next_job_check_ms)
		check_job(s);
	s->first_request_id = s->client->next_request_id;
	s->last_progress_ms = monotonic_ms();
	/* This is answered at once, unlike a request that waits for data. */
	s->outstanding += send_request(s->client, &s->address, (struct session_request){0}) != 0;
	s->wanted = 2;
}

static void send_requests(struct session_connection *s)
{
	struct session_stream *stream = &s->channels.stream;

	while (s->client->fd >= 0 && s->outstanding < SESSION_REQUESTS_MAX &&
	       (s->outstanding < s->wanted || session_stream_is_due(stream))) {
		const struct session_request request = {.generation = s->generation,
							.segment = session_stream_next(stream)};

		(void)send_request(s->client, &s->address, request);
		s->outstanding++;
	}
}

/* This also writes the queued requests. Returns whether there was a response. */
static bool receive_responses(struct session_connection *s)
{
	struct rpc_response response;
	uint64_t request_id;
	bool any = false;

	/* One at a time while data flows, so that the helper soon has the next request. */
	while (s->code == EXIT_OK && (!any || s->outstanding >= s->wanted) &&
	       client_receive(s->client, 0, &request_id, &response)) {
		handle_response(s, request_id, &response);
		any = true;
	}
	if (s->code != EXIT_OK || s->retry_ms != 0)
		return any;
	if (!any && s->client->fd >= 0 && monotonic_ms() - s->last_progress_ms >= STALL_MAX_MS) {
		snprintf(s->client->error, sizeof(s->client->error), "the worker does not answer");
		client_close(s->client);
	}
	if (s->client->fd < 0)
		schedule_retry(s);
	return any;
}

void session_connection_turn(struct session_connection *s, struct pollfd *own, uint32_t own_count)
{
	if (s->retry_ms != 0 && monotonic_ms() >= s->retry_ms)
		resume(s);
	channels_fill(&s->channels);
	if (s->retry_ms == 0)
		send_requests(s);

	const bool busy = (s->client->fd >= 0 || s->retry_ms == 0) && receive_responses(s);
	const int64_t due_ms = s->retry_ms != 0 ? s->retry_ms : s->last_progress_ms + STALL_MAX_MS;
	const int64_t wait_ms = due_ms - monotonic_ms();

	own[0] = (struct pollfd){.fd = s->client->fd, .events = POLLIN};
	channels_wait(&s->channels, own, own_count,
		      busy || s->code != EXIT_OK || wait_ms < 0 ? 0 : (int)wait_ms);
}
