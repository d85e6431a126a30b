/* Turns request frames into POST /v1/rpc, and the response bodies into frames. */
#include "net/relay/relay.h"

#include <errno.h>
#include <jansson.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>

#include "core/base/must.h"
#include "core/base/pack.h"
#include "core/proto/frame_types.h"
#include "net/relay/selector.h"
#include "net/transport/frame.h"

/* Each call takes a connection. Further requests wait in the socket. */
#define CALLS_MAX 64u
/* Responses that the CLI has not read: enough for a chunk from each of 1,000 workers in `exec`. */
#define BACKLOG_MAX (256u * FRAME_MAX)
/* Libcurl may deliver several parts of a query's response at once. */
#define BODY_MAX (8u * FRAME_MAX)
/* Longer than any long poll. A load balancer can hide a silent scheduler from the selector. */
#define READ_SILENCE_MAX_S 60L
#define TICK_MS            100

struct call {
	struct transfer transfer;
	uint64_t request_id;
	bool answered;
};

struct relay {
	int fd;
	CURLM *multi;
	struct relay_config config;
	struct curl_slist *headers; /* NULL until the configuration has arrived */
	struct selector selector;
	struct call calls[CALLS_MAX];
	uint32_t call_count;
	struct frame_reader frames;
	uint8_t chunk[65536];
	struct bytes unread; /* the rest of `chunk` */
	struct buffer out;
	bool ended; /* only `out` remains to be written */
};

/* --- responses --- */

static void queue_frame(struct relay *r, uint64_t request_id, struct bytes body)
{
	const struct frame frame = {.type = FRAME_RESPONSE, .request_id = request_id, .body = body};

	if (frame_encode(&frame, &r->out) != OK)
		r->ended = true;
}

/* `text` is the body of a success, or the message of a failure. */
static void respond(struct relay *r, uint64_t request_id, int code, const char *text)
{
	const struct rpc_response response = {.code = (uint8_t)code,
					      .body = bytes_str(code == EXIT_OK ? text : ""),
					      .error = bytes_str(code == EXIT_OK ? "" : text)};
	struct buffer body;

	buffer_init(&body, FRAME_MAX);
	enum err err = rpc_response_encode(&response, &body);
	must(err == OK);
	queue_frame(r, request_id, buffer_bytes(&body));
	buffer_fini(&body);
}

static void end_session(struct relay *r, int code, const char *text)
{
	if (!r->ended)
		respond(r, RELAY_SESSION_ID, code, text);
	r->ended = true;
}

/* Forward the complete responses in the body. A query has several. */
static void forward_responses(struct relay *r, struct call *call)
{
	struct buffer *body = &call->transfer.body;

	while (body->len > 0) {
		struct rpc_response response;
		struct unpack u;

		unpack_init(&u, buffer_bytes(body));
		const struct bytes encoded = unpack_raw(&u, FRAME_MAX);
		if (unpack_err(&u) != OK || rpc_response_decode(encoded, &response) != OK)
			return;
		selector_note_response(&r->selector, response.code);
		queue_frame(r, call->request_id, encoded);
		buffer_consume(body, encoded.len);
		call->answered = true;
	}
}

static void finish_login(struct relay *r, const struct transfer *t)
{
	json_t *document = json_loadb((const char *)t->body.data, t->body.len, 0, NULL);
	const char *token = json_string_value(json_object_get(document, "token"));
	char error[RPC_ERROR_MAX];

	if (token && relay_token_is_valid(token))
		end_session(r, EXIT_OK, token);
	else
		end_session(r, transfer_error(t, error), error);
	json_decref(document);
}

static void update_call(struct relay *r, struct call *call)
{
	struct transfer *t = &call->transfer;
	char error[RPC_ERROR_MAX];

	if (!r->config.user[0] && transfer_status(t) == 200)
		forward_responses(r, call);
	if (!t->done)
		return;
	if (r->config.user[0]) {
		finish_login(r, t);
	} else if (t->result != CURLE_OK || !call->answered || t->body.len > 0) {
		const int code = transfer_error(t, error);

		if (t->result != CURLE_OK || code == EXIT_UNAVAILABLE)
			end_session(r, code, error);
		else
			respond(r, call->request_id, code, error);
	}
	relay_transfer_close(t);
	r->call_count--;
}

/* --- requests --- */

static void add_header(struct relay *r, const char *header)
{
	r->headers = curl_slist_append(r->headers, header);
	must(r->headers);
}

static bool configure(struct relay *r, struct bytes body)
{
	char authorization[RELAY_TOKEN_SIZE + 32];

	if (relay_config_decode(body, &r->config) != OK)
		return false;
	add_header(r, r->config.user[0] ? "Content-Type: application/json"
					: "Content-Type: application/msgpack");
	add_header(r, "Expect:");
	snprintf(authorization, sizeof(authorization), "Authorization: Bearer %s", r->config.token);
	if (r->config.token[0])
		add_header(r, authorization);
	selector_init(&r->selector, r->multi, &r->config);
	return true;
}

static struct transfer *post(struct relay *r, uint64_t request_id, const char *path,
			     struct bytes body)
{
	struct call *call = r->calls;

	must(r->call_count < CALLS_MAX);
	while (call->transfer.easy)
		call++;
	*call = (struct call){.request_id = request_id};
	r->call_count++;

	struct transfer *t = &call->transfer;
	relay_transfer_open(t, r->multi, &r->selector.chosen->endpoint, path, BODY_MAX);
	transfer_set_repeatable(t, false);
	curl_easy_setopt(t->easy, CURLOPT_HTTPHEADER, r->headers);
	curl_easy_setopt(t->easy, CURLOPT_POSTFIELDSIZE, (long)body.len);
	curl_easy_setopt(t->easy, CURLOPT_COPYPOSTFIELDS, body.data);
	return t;
}

static bool start_call(struct relay *r, const struct frame *frame)
{
	struct rpc_request request;

	if (!r->selector.chosen || rpc_request_decode(frame->body, &request) != OK)
		return false;
	struct transfer *t = post(r, frame->request_id, "/v1/rpc", frame->body);
	if (relay_method_is_repeatable(request.method)) {
		transfer_set_repeatable(t, true);
		curl_easy_setopt(t->easy, CURLOPT_LOW_SPEED_LIMIT, 1L);
		curl_easy_setopt(t->easy, CURLOPT_LOW_SPEED_TIME, READ_SILENCE_MAX_S);
	}
	return true;
}

static void start_login(struct relay *r)
{
	json_t *document =
		json_pack("{ssss}", "user", r->config.user, "password", r->config.password);
	char *text = json_dumps(document, JSON_COMPACT);

	if (text)
		(void)post(r, RELAY_SESSION_ID, "/v1/login", bytes_str(text));
	else
		end_session(r, EXIT_USAGE, "the password is not valid UTF-8");
	free(text);
	json_decref(document);
}

static void update_selector(struct relay *r)
{
	const bool was_choosing = !r->selector.chosen;
	char error[RPC_ERROR_MAX];
	const int code = selector_update(&r->selector, r->call_count > 0, error);

	if (code != EXIT_OK) {
		end_session(r, code, error);
	} else if (was_choosing && r->selector.chosen && r->config.user[0]) {
		start_login(r);
	} else if (was_choosing && r->selector.chosen) {
		respond(r, RELAY_SESSION_ID, EXIT_OK, r->selector.chosen->fingerprint);
		r->ended = r->config.inspect;
	}
}

/* --- the socket --- */

/* Returns false if the CLI has gone. After the session has ended, input is discarded, so that the
 * CLI can finish its write and read the reason. */
static bool read_requests(struct relay *r)
{
	while (r->ended || r->call_count < CALLS_MAX) {
		struct frame frame;
		enum err err = r->ended ? ERR_TRUNCATED
					: frame_reader_next(&r->frames, &r->unread, &frame);

		if (err == ERR_TRUNCATED) {
			ssize_t n = recv(r->fd, r->chunk, sizeof(r->chunk), MSG_DONTWAIT);

			if (n <= 0)
				return n < 0 && errno == EAGAIN;
			r->unread = bytes_of(r->chunk, (size_t)n);
		} else if (err ||
			   !(r->headers ? start_call(r, &frame) : configure(r, frame.body))) {
			end_session(r, EXIT_ERROR, "witan and witan-fetch have different versions");
		}
	}
	return poll(&(struct pollfd){.fd = r->fd}, 1, 0) == 0;
}

static bool write_responses(struct relay *r)
{
	if (r->out.len == 0)
		return true;
	ssize_t n = send(r->fd, r->out.data, r->out.len, MSG_DONTWAIT | MSG_NOSIGNAL);
	if (n > 0)
		buffer_consume(&r->out, (size_t)n);
	return n > 0 || errno == EAGAIN;
}

static void cancel_calls(struct relay *r)
{
	for (uint32_t i = 0; i < CALLS_MAX; i++)
		relay_transfer_close(&r->calls[i].transfer);
	r->call_count = 0;
}

static void serve(struct relay *r)
{
	while (read_requests(r)) {
		transfers_run(r->multi);
		for (uint32_t i = 0; i < CALLS_MAX; i++)
			if (r->calls[i].transfer.easy)
				update_call(r, &r->calls[i]);
		if (r->headers && !r->ended)
			update_selector(r);
		if (r->ended)
			cancel_calls(r);
		if (!write_responses(r) || (r->ended && r->out.len == 0))
			return;

		const bool has_room = r->call_count < CALLS_MAX;
		struct curl_waitfd cli = {
			.fd = r->fd,
			.events = (short)((has_room ? CURL_WAIT_POLLIN : 0) |
					  (r->out.len > 0 ? CURL_WAIT_POLLOUT : 0))};
		if (r->ended || !has_room || r->unread.len == 0)
			curl_multi_poll(r->multi, &cli, 1, TICK_MS, NULL);
	}
}

int relay_run(int fd)
{
	struct relay *r = calloc(1, sizeof(*r));

	must(r);
	curl_global_init(CURL_GLOBAL_DEFAULT);
	r->fd = fd;
	r->multi = curl_multi_init();
	must(r->multi);
	curl_multi_setopt(r->multi, CURLMOPT_MAXCONNECTS, (long)(CALLS_MAX + RELAY_ADDRESSES_MAX));
	frame_reader_init(&r->frames);
	buffer_init(&r->out, BACKLOG_MAX);
	serve(r);
	shutdown(fd, SHUT_RDWR); /* closing TLS connections can take a while */
	cancel_calls(r);
	selector_fini(&r->selector);
	curl_multi_cleanup(r->multi);
	curl_slist_free_all(r->headers);
	frame_reader_fini(&r->frames);
	buffer_fini(&r->out);
	free(r);
	return EXIT_OK;
}
