/* The session of an upload, and its requests in flight. */
#include "cli/job/files/upload_stream.h"

#include "cli/base/clock.h"
#include "cli/base/fail.h"
#include "cli/client/arguments.h"
#include "core/base/minmax.h"
#include "core/base/must.h"
#include "sched/shared/proto/files/blob_parts.h"

#define CALL_TIMEOUT_MS    15000
#define WRITE_TIMEOUT_MS   120000 /* the final write waits for the barrier */
#define DISCARD_TIMEOUT_MS 1000
#define SESSION_FRESH_MS   30000 /* an idle one expires after 60 s */
#define MISMATCHES_MAX     3u

static int bad_response(struct upload_stream *s)
{
	return client_fail(s->c, fail_bad_response(), "");
}

int upload_stream_open(struct upload_stream *s)
{
	struct bytes body;
	const int code = client_try(s->c, RPC_UPLOAD_BEGIN, id_none, RPC_NO_ARGUMENTS,
				    CALL_TIMEOUT_MS, &body);

	if (code != EXIT_OK)
		return code;
	s->index = 0;
	s->used_ms = monotonic_ms();
	s->first_request_id = s->c->next_request_id;
	s->in_flight = 0;
	s->query_id = 0;
	memset(s->sent, 0, sizeof(s->sent));
	return upload_session_decode(body, &s->session) == OK ? EXIT_OK : bad_response(s);
}

void upload_stream_discard(struct upload_stream *s)
{
	const struct upload_write write = {.serial = s->session.serial, .last = true};
	volatile sig_atomic_t *interrupted = s->c->interrupted;
	char error[sizeof(s->c->error)];

	s->in_flight = 0;
	if (s->session.serial == 0)
		return;
	memcpy(error, s->c->error, sizeof(error));
	s->c->interrupted = NULL;
	(void)!client_try(s->c, RPC_UPLOAD_WRITE, s->session.node,
			  ARGUMENTS(upload_write_encode, &write), DISCARD_TIMEOUT_MS, NULL);
	s->c->interrupted = interrupted;
	memcpy(s->c->error, error, sizeof(error));
	s->session.serial = 0;
}

int upload_stream_check_id(struct upload_stream *s, const struct blob_id *named,
			   const struct blob_id *expected)
{
	if (named->size == expected->size &&
	    memcmp(named->hash, expected->hash, BLOB_HASH_SIZE) == 0)
		return EXIT_OK;
	s->mismatches++;
	return client_fail(s->c, s->mismatches < MISMATCHES_MAX ? EXIT_UNAVAILABLE : EXIT_ERROR,
			   s->damage_text);
}

/* With a `request_id` of 0, this finds an unused entry. */
static struct sent_blob *find_sent(struct upload_stream *s, uint64_t request_id)
{
	for (uint32_t i = 0; i < UPLOAD_WINDOW; i++)
		if (s->sent[i].request_id == request_id)
			return &s->sent[i];
	return NULL;
}

static int handle_written(struct upload_stream *s, uint64_t request_id, struct bytes body)
{
	struct sent_blob *blob = find_sent(s, request_id);
	struct blob_status status;

	if (blob_status_decode(body, &status) != OK)
		return bad_response(s);
	if (!blob)
		return EXIT_OK;
	blob->request_id = 0;
	if (status.state == BLOB_READY) {
		s->stored = status.id;
		s->session.serial = 0;
	}
	return upload_stream_check_id(s, &status.id, &blob->id);
}

static int handle_answer(struct upload_stream *s, const struct rpc_response *response)
{
	s->query_id = 0;
	if (response->code != EXIT_OK)
		return client_fail_response(s->c, response);
	if (response->body.len != 1)
		return bad_response(s);
	s->has_part = response->body.data[0];
	return EXIT_OK;
}

static int await_response(struct upload_stream *s)
{
	const bool has_writes = s->in_flight > 1 || s->query_id == 0;
	struct rpc_response response = {0};
	uint64_t id = 0;

	while (id < s->first_request_id) {
		if (client_receive(s->c, has_writes ? WRITE_TIMEOUT_MS : CALL_TIMEOUT_MS, &id,
				   &response))
			continue;
		if (s->c->fd < 0)
			return EXIT_UNAVAILABLE;
		return client_fail(s->c, EXIT_TIMEOUT, "the scheduler does not answer");
	}
	s->in_flight--;
	if (id == s->query_id)
		return handle_answer(s, &response);
	if (response.code != EXIT_OK)
		return client_fail_response(s->c, &response);
	return handle_written(s, id, response.body);
}

static int limit_in_flight(struct upload_stream *s, uint32_t max_in_flight)
{
	int code = EXIT_OK;

	while (code == EXIT_OK && s->in_flight > max_in_flight)
		code = await_response(s);
	return code;
}

int upload_stream_drain(struct upload_stream *s)
{
	return limit_in_flight(s, 0);
}

/* Returns the request's id, or 0. It is written at once, because the caller's next step may be long. */
static uint64_t send_request(struct upload_stream *s, enum rpc_method method, struct id node,
			     struct bytes arguments)
{
	const uint64_t id = client_send(s->c, method, node, arguments);

	if (id == 0 || !client_flush(s->c))
		return 0;
	s->in_flight++;
	return id;
}

static int ensure_session(struct upload_stream *s)
{
	if (s->session.serial != 0 && monotonic_ms() - s->used_ms < SESSION_FRESH_MS)
		return EXIT_OK;
	const int code = upload_stream_drain(s);

	if (code != EXIT_OK)
		return code;
	upload_stream_discard(s);
	return upload_stream_open(s);
}

int upload_stream_write(struct upload_stream *s, struct upload_write write,
			const struct blob_id *id)
{
	int code = write.offset == 0 ? ensure_session(s) : EXIT_OK;

	if (code == EXIT_OK)
		code = limit_in_flight(s, s->window - 1);
	if (code != EXIT_OK)
		return code;
	write.serial = s->session.serial;
	write.index = s->index;
	write.continues = write.continues && write.last;
	const uint64_t request_id = send_request(s, RPC_UPLOAD_WRITE, s->session.node,
						 ARGUMENTS(upload_write_encode, &write));

	if (request_id == 0)
		return s->c->error_code;
	s->used_ms = monotonic_ms();
	if (!write.last)
		return EXIT_OK;
	struct sent_blob *blob = find_sent(s, 0);

	must(blob);
	*blob = (struct sent_blob){request_id, *id};
	s->index++;
	return write.continues ? EXIT_OK : upload_stream_drain(s);
}

int upload_stream_put(struct upload_stream *s, struct upload_write write, const struct blob_id *id,
		      struct transfer_meter *meter)
{
	const struct bytes content = write.data;
	int code = EXIT_OK;

	for (size_t offset = 0; code == EXIT_OK && offset < content.len; offset += FILE_CHUNK_MAX) {
		const size_t len = (size_t)min_u64(content.len - offset, FILE_CHUNK_MAX);

		if (client_is_interrupted(s->c))
			return EXIT_INTERRUPTED;
		write.offset = offset;
		write.data = bytes_of(content.data + offset, len);
		write.last = offset + len == content.len;
		code = upload_stream_write(s, write, id);
		transfer_meter_add(meter, len);
	}
	return code;
}

int upload_stream_ask(struct upload_stream *s, struct bytes list)
{
	must(s->query_id == 0);
	s->query_id = send_request(s, RPC_UPLOAD_QUERY, id_none,
				   ARGUMENTS(upload_query_encode, &(struct upload_query){list}));
	return s->query_id != 0 ? EXIT_OK : s->c->error_code;
}

int upload_stream_await_answer(struct upload_stream *s)
{
	int code = EXIT_OK;

	while (code == EXIT_OK && s->query_id != 0)
		code = await_response(s);
	return code;
}

int upload_stream_query(struct upload_stream *s, struct bytes list, struct bytes *stored)
{
	struct blob_parts parts;
	int code = upload_stream_drain(s);

	if (code != EXIT_OK)
		return code;
	code = client_try(s->c, RPC_UPLOAD_QUERY, id_none,
			  ARGUMENTS(upload_query_encode, &(struct upload_query){list}),
			  CALL_TIMEOUT_MS, stored);
	if (code != EXIT_OK)
		return code;
	if (blob_parts_decode(list, &parts) != OK || stored->len != parts.count)
		return bad_response(s);
	return EXIT_OK;
}
