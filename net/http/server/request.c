/* Implements struct exchange_ops. */
#include "net/http/server/request.h"

#include <fcntl.h>
#include <sodium.h>
#include <stdlib.h>
#include <unistd.h>

#include "core/base/must.h"
#include "core/os/clock.h"
#include "core/os/fd.h"
#include "sched/shared/calendar/calendar.h"

/* libmicrohttpd uses a buffer of this size only for HTTP/1.0 clients, but always allocates it. */
#define STREAM_BLOCK_SIZE 1024u

/* No Strict-Transport-Security: it would apply to every port of the host. */
static const struct http_field security_headers[] = {
	{"Content-Security-Policy",
	 "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; "
	 "connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; "
	 "require-trusted-types-for 'script'"},
	{"X-Content-Type-Options", "nosniff"},
	{"Referrer-Policy", "no-referrer"},
	{"Cross-Origin-Opener-Policy", "same-origin"},
	{"Cross-Origin-Resource-Policy", "same-origin"},
};

static struct request *request_of(struct exchange *x)
{
	return (struct request *)x;
}

void request_run(struct request *r, exchange_fn *callback)
{
	r->exchange.now_us = clock_now_us();
	r->exchange.wall_us = clock_wall_us();
	if (!r->finished)
		callback(&r->exchange);
}

static void finish(struct request *r)
{
	r->finished = true;
	if (r->exchange.on_end)
		r->exchange.on_end(&r->exchange);
	agent_link_cancel(&r->calls);
	r->work.is_cancelled = true;
}

static void set_response_bytes(struct request *r, size_t bytes)
{
	r->server->response_bytes = r->server->response_bytes - r->response_bytes + bytes;
	r->response_bytes = bytes;
}

static void release(struct request *r)
{
	if (--r->references > 0)
		return;
	exchange_fini(&r->exchange);
	if (r->response)
		MHD_destroy_response(r->response);
	set_response_bytes(r, 0);
	r->server->streams -= r->is_stream;
	if (r->has_large_body)
		LIST_REMOVE(r, large_entry);
	else
		r->server->upload_bytes -= r->body.capacity;
	buffer_fini(&r->body);
	buffer_fini(&r->extra_headers);
	buffer_fini(&r->output);
	free(r);
}

/* --- asynchronous operations --- */

static const struct bytes *token_of(const struct exchange *x)
{
	return x->is_local && x->token.len == 0 ? NULL : &x->token;
}

static void rpc(struct exchange *x, const struct rpc_request *request, uint32_t tag,
		exchange_rpc_fn *done)
{
	struct request *r = request_of(x);

	if (!r->finished)
		agent_link_call(r->server->agent, request, token_of(x),
				(struct agent_caller){&r->calls, x, done, tag});
}

static void notify(struct exchange *x, const struct rpc_request *request)
{
	agent_link_call(request_of(x)->server->agent, request, token_of(x),
			(struct agent_caller){0});
}

void request_privileged_rpc(struct exchange *x, enum rpc_method method, struct bytes arguments,
			    exchange_rpc_fn *done)
{
	struct request *r = request_of(x);
	struct rpc_request request = {.method = (uint8_t)method, .arguments = arguments};

	if (!r->finished)
		agent_link_call(r->server->agent, &request, NULL,
				(struct agent_caller){&r->calls, x, done, 0});
}

static void on_timer(uv_timer_t *timer)
{
	struct request *r = timer->data;

	request_run(r, r->timer_done);
}

static void after(struct exchange *x, uint32_t delay_ms, exchange_fn *done)
{
	struct request *r = request_of(x);

	r->timer_done = done;
	/* libuv truncates its clock to milliseconds, and would otherwise fire early. */
	uv_update_time(r->server->loop);
	uv_timer_start(&r->timer, on_timer, (uint64_t)delay_ms + 1, 0);
}

static void on_work(void *context)
{
	struct request *r = context;

	r->work_fn(r->exchange.state);
}

static void on_work_done(void *context)
{
	struct request *r = context;

	r->work_fn = NULL;
	request_run(r, r->work_done);
	release(r);
}

static bool offload(struct exchange *x, void (*work)(void *state), exchange_fn *done)
{
	struct request *r = request_of(x);
	struct work_queue *queue = r->has_large_body ? &r->server->decoding : &r->server->hashing;

	must(!r->work_fn);
	if (queue->count == HTTP_OFFLOADS_MAX)
		return false;
	r->references++;
	r->work_fn = work;
	r->work_done = done;
	r->work = (struct work_item){
		.context = r, .run = on_work, .done = on_work_done, .is_cancelled = r->finished};
	work_queue_add(queue, &r->work);
	return true;
}

/* Returns NULL if there is room for the request's large body. */
static const char *check_large_body(const struct request *r)
{
	size_t all_bytes = r->content_length, own_bytes = r->content_length;
	uint32_t all_count = 1, own_count = 1;
	const struct request *other;

	LIST_FOREACH (other, &r->server->large_requests, large_entry) {
		all_bytes += other->content_length;
		all_count++;
		if (other->sender_uid != r->sender_uid)
			continue;
		own_bytes += other->content_length;
		own_count++;
	}
	if (own_count > HTTP_LARGE_BODIES_MAX / 2 || own_bytes > HTTP_LARGE_BUDGET / 2)
		return "too many of your requests with large tables are in progress; try again";
	if (all_count > HTTP_LARGE_BODIES_MAX || all_bytes > HTTP_LARGE_BUDGET)
		return "too many requests with large tables are in progress; try again";
	return NULL;
}

static void receive_body(struct exchange *x, uint32_t sender_uid)
{
	struct request *r = request_of(x);

	r->sender_uid = sender_uid;
	const char *refusal = check_large_body(r);

	if (refusal) {
		exchange_fail(x, 429, "rate_limited", "%s", refusal);
		return;
	}
	LIST_INSERT_HEAD(&r->server->large_requests, r, large_entry);
	r->has_large_body = true;
	x->is_body_pending = false;
	buffer_init(&r->body, r->content_length);
	connection_resume(r->connection);
}

static enum err read_zone(const char *name, struct buffer *out)
{
	char path[CONFIG_PATH_MAX + 1];

	snprintf(path, sizeof path, "/usr/share/zoneinfo/%s", name);
	if (!calendar_zone_name_is_valid(name))
		return ERR_NOT_FOUND;
	return file_read_at(AT_FDCWD, path, out) ? OK : ERR_NOT_FOUND;
}

/* --- responses --- */

static void add_header(struct exchange *x, const char *name, const char *value)
{
	struct buffer *headers = &request_of(x)->extra_headers;
	size_t len = headers->len;

	if (buffer_append(headers, bytes_of(name, strlen(name) + 1)) != OK ||
	    buffer_append(headers, bytes_of(value, strlen(value) + 1)) != OK)
		headers->len = len;
}

/* The cluster's private addresses are not for strangers. */
static bool has_schedulers_to_tell(const struct request *r)
{
	return r->exchange.is_authenticated && r->server->schedulers[0] &&
	       r->schedulers_revision != r->server->schedulers_revision;
}

/* libmicrohttpd rejects a header that contains a line break. */
static void set_response(struct request *r, unsigned status, const char *type,
			 struct MHD_Response *response)
{
	must(response && !r->response);
	for (struct bytes rest = buffer_bytes(&r->extra_headers); rest.len > 0;) {
		struct bytes name = bytes_split(rest, '\0', &rest);
		struct bytes value = bytes_split(rest, '\0', &rest);

		MHD_add_response_header(response, (const char *)name.data,
					(const char *)value.data);
	}
	if (type)
		MHD_add_response_header(response, "Content-Type", type);
	MHD_add_response_header(response, "Cache-Control",
				MHD_get_response_header(response, "ETag") ? "no-cache"
									  : "no-store");
	MHD_add_response_header(response, "Witan-Version", WITAN_VERSION);
	if (has_schedulers_to_tell(r)) {
		MHD_add_response_header(response, "Witan-Schedulers", r->server->schedulers);
		r->schedulers_revision = r->server->schedulers_revision;
	}
	for (size_t i = 0; i < sizeof security_headers / sizeof security_headers[0]; i++)
		MHD_add_response_header(response, security_headers[i].name,
					security_headers[i].value);
	r->response = response;
	r->status = status;
	connection_resume(r->connection);
}

static bool may_buffer(const struct request *r, size_t len)
{
	return len <= HTTP_SMALL_BODY ||
	       r->server->response_bytes <=
		       (r->is_stream ? HTTP_STREAM_BUDGET : HTTP_RESPONSE_BUDGET);
}

static void respond(struct exchange *x, unsigned status, const char *type, struct bytes body)
{
	struct request *r = request_of(x);

	if (r->finished)
		return;
	if (r->is_stream) { /* too late for an error status */
		exchange_stream_end(x, false);
	} else if (may_buffer(r, body.len)) {
		set_response_bytes(r, body.len);
		set_response(r, status, type,
			     MHD_create_response_from_buffer(body.len, (void *)body.data,
							     MHD_RESPMEM_MUST_COPY));
		finish(r);
	} else {
		buffer_clear(&r->extra_headers);
		exchange_fail(x, 503, "unavailable",
			      "too many large responses are waiting to be read; try again");
	}
}

/* --- streams --- */

static size_t take_output(struct request *r, char *out, size_t max)
{
	size_t len = r->output.len - r->output_sent < max ? r->output.len - r->output_sent : max;

	memcpy(out, r->output.data + r->output_sent, len);
	r->output_sent += len;
	if (r->output_sent == r->output.len) { /* a quiet stream holds no buffer */
		buffer_fini(&r->output);
		r->output_sent = 0;
		set_response_bytes(r, 0);
	}
	connection_enter(r->connection, CONNECTION_SENDING);
	return len;
}

/* libmicrohttpd calls this whenever it has sent all that it got before. */
static ssize_t read_stream(void *context, uint64_t position, char *out, size_t max)
{
	struct request *r = context;
	exchange_fn *drained = r->drained;

	(void)position;
	if (r->output.len == 0 && drained) {
		r->drained = NULL;
		request_run(r, drained);
	}
	if (r->output.len > 0)
		return (ssize_t)take_output(r, out, max);
	if (r->stream_complete)
		return MHD_CONTENT_READER_END_OF_STREAM;
	if (r->finished || r->connection->peer_left) {
		if (r->is_http_1_0)
			connection_reset(r->connection);
		return MHD_CONTENT_READER_END_WITH_ERROR;
	}
	connection_suspend(r->connection);
	if (r->drained)
		connection_resume(r->connection);
	return 0;
}

static void stream_end(struct exchange *x, bool complete)
{
	struct request *r = request_of(x);

	if (r->finished)
		return;
	r->stream_complete = complete;
	finish(r);
	connection_resume(r->connection);
}

static void stream_write(struct exchange *x, struct bytes data, exchange_fn *drained)
{
	struct request *r = request_of(x);

	if (r->finished)
		return;
	if (!may_buffer(r, r->output.len + data.len) || buffer_append(&r->output, data) != OK) {
		stream_end(x, false);
		return;
	}
	set_response_bytes(r, r->output.capacity);
	if (drained)
		r->drained = drained;
	connection_resume(r->connection);
}

/* A stream can outlast every scheduler that its header has named. */
static void on_heartbeat(uv_timer_t *timer)
{
	struct request *r = timer->data;
	char comment[sizeof r->server->schedulers + 32];

	if (has_schedulers_to_tell(r)) {
		r->schedulers_revision = r->server->schedulers_revision;
		snprintf(comment, sizeof comment, ": Witan-Schedulers: %s\n\n",
			 r->server->schedulers);
		stream_write(&r->exchange, bytes_str(comment), NULL);
	} else if (r->output.len == 0) {
		stream_write(&r->exchange, BYTES(":\n\n"), NULL);
	}
}

static bool stream_begin(struct exchange *x, const char *type)
{
	struct request *r = request_of(x);

	if (r->is_head) /* libmicrohttpd 0.9.75 would send a final chunk as the body */
		respond(x, 200, type, BYTES(""));
	else if (r->server->streams == HTTP_STREAMS_MAX)
		exchange_fail(x, 503, "unavailable",
			      "this scheduler already serves %u streams; try another",
			      HTTP_STREAMS_MAX);
	if (r->finished)
		return false;
	r->server->streams++;
	r->is_stream = true;
	add_header(x, "X-Accel-Buffering", "no"); /* for nginx */
	set_response(r, 200, type,
		     MHD_create_response_from_callback(MHD_SIZE_UNKNOWN, STREAM_BLOCK_SIZE,
						       read_stream, r, NULL));
	if (strstr(type, "text/event-stream"))
		uv_timer_start(&r->heartbeat, on_heartbeat, HTTP_HEARTBEAT_MS, HTTP_HEARTBEAT_MS);
	return true;
}

/* --- lifetime --- */

static const struct exchange_ops ops = {
	.rpc = rpc,
	.notify = notify,
	.read_zone = read_zone,
	.after = after,
	.offload = offload,
	.receive_body = receive_body,
	.add_header = add_header,
	.respond = respond,
	.stream_begin = stream_begin,
	.stream_write = stream_write,
	.stream_end = stream_end,
};

struct request *request_open(struct server *server, struct connection *connection)
{
	struct request *r = must_calloc(1, sizeof *r);

	r->server = server;
	r->connection = connection;
	r->client = addr_ip_text(connection->peer);
	r->exchange = (struct exchange){.ops = &ops,
					.site = &server->site,
					.client = r->client.s,
					.is_local = server->connections.is_local,
					.is_relayed = connection->relay_names != NULL};
	randombytes_buf(r->exchange.random, sizeof r->exchange.random);
	buffer_init(&r->body, HTTP_BODY_MAX);
	buffer_init(&r->extra_headers, HTTP_HEADERS_MAX);
	buffer_init(&r->output, HTTP_STREAM_BUDGET);
	uv_timer_init(server->loop, &r->timer);
	uv_timer_init(server->loop, &r->heartbeat);
	r->references = 2;
	r->timer.data = r->heartbeat.data = r;
	return r;
}

static void on_timer_closed(uv_handle_t *handle)
{
	release(handle->data);
}

void request_close(struct request *r)
{
	r->exchange.client_has_left = !r->finished && !r->connection->dropped;
	if (!r->finished)
		finish(r);
	r->connection = NULL;
	uv_close((uv_handle_t *)&r->timer, on_timer_closed);
	uv_close((uv_handle_t *)&r->heartbeat, on_timer_closed);
}
