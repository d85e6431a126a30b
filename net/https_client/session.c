/* Turns request frames into POST /v1/rpc, and the response bodies into frames. */
#include "net/https_client/session.h"

#include <errno.h>
#include <jansson.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>

#include "core/base/must.h"
#include "core/base/pack.h"
#include "core/os/clock.h"
#include "core/proto/frame_types.h"
#include "core/proto/release.h"
#include "net/https_client/selector.h"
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
/* How long a session waits for its first response before it asks which schedulers there are. */
#define NEWS_WAIT_US 1000000u

enum call_purpose { CALL_FOR_CLI, CALL_FOR_VERSION, CALL_FOR_NEWS };

struct call {
	struct https_call https;
	uint64_t request_id;
	bool answered;
	enum call_purpose purpose;
};

struct session {
	int fd;
	CURLM *multi;
	struct remote_config config;
	struct curl_slist *headers; /* NULL until the configuration has arrived */
	struct selector selector;
	char schedulers[LEARNED_LIST_SIZE]; /* as the chosen one has last named them */
	struct remote_news news;            /* as last sent */
	uint64_t news_due_us;               /* UINT64_MAX once they have been asked for */
	struct call calls[CALLS_MAX];
	uint32_t call_count;
	struct frame_reader frames;
	uint8_t chunk[65536];
	struct bytes unread; /* the rest of `chunk` */
	struct buffer out;
	bool ended; /* only `out` remains to be written */
};

/* --- responses --- */

static void queue_frame(struct session *s, uint64_t request_id, struct bytes body)
{
	const struct frame frame = {.type = FRAME_RESPONSE, .request_id = request_id, .body = body};

	if (frame_encode(&frame, &s->out) != OK)
		s->ended = true;
}

/* `text` is the body of a success, or the message of a failure. */
static void respond(struct session *s, uint64_t request_id, int code, const char *text)
{
	const struct rpc_response response = {.code = (uint8_t)code,
					      .body = bytes_str(code == EXIT_OK ? text : ""),
					      .error = bytes_str(code == EXIT_OK ? "" : text)};
	AUTO_BUFFER body = BUFFER_INIT(FRAME_MAX);

	must_ok(rpc_response_encode(&response, &body));
	queue_frame(s, request_id, buffer_bytes(&body));
}

static void end_session(struct session *s, int code, const char *text)
{
	if (!s->ended)
		respond(s, REMOTE_SESSION_ID, code, text);
	s->ended = true;
}

/* Call before forwarding the response that has brought them: the CLI may exit after that. */
static void send_news(struct session *s)
{
	AUTO_BUFFER news = BUFFER_INIT(FRAME_MAX);
	AUTO_BUFFER body = BUFFER_INIT(FRAME_MAX);

	if (!s->config.follows || strcmp(s->schedulers, s->news.schedulers) == 0)
		return;
	strcpy(s->news.schedulers, s->schedulers);
	strcpy(s->news.answering, s->selector.chosen->endpoint.address);
	must_ok(remote_news_encode(&s->news, &news));
	must_ok(rpc_response_encode(&(struct rpc_response){.body = buffer_bytes(&news)}, &body));
	queue_frame(s, REMOTE_NEWS_ID, buffer_bytes(&body));
}

/* Forward the complete responses in the body. A query has several. */
static void forward_responses(struct session *s, struct call *call)
{
	struct buffer *body = &call->https.body;

	while (body->len > 0) {
		struct rpc_response response;
		struct unpack u = unpack_of(buffer_bytes(body));

		const struct bytes encoded = unpack_raw(&u, FRAME_MAX);
		if (unpack_err(&u) != OK || rpc_response_decode(encoded, &response) != OK)
			return;
		selector_note_response(&s->selector, response.code);
		queue_frame(s, call->request_id, encoded);
		buffer_consume(body, encoded.len);
		call->answered = true;
	}
}

static void finish_login(struct session *s, const struct https_call *t)
{
	json_auto_t *document = json_loadb((const char *)t->body.data, t->body.len, 0, NULL);
	const char *token = json_string_value(json_object_get(document, "token"));
	char error[RPC_ERROR_MAX];

	if (token && remote_token_is_valid(token))
		end_session(s, EXIT_OK, token);
	else
		end_session(s, https_call_error(t, error), error);
}

/* UPGRADE_FROM(0.6.0): its schedulers send no Witan-Version, so their status tells them from
 * unsupported ones. Delete that request, and refuse a scheduler without the header. */
static void finish_version_check(struct session *s, const struct https_call *t)
{
	json_auto_t *document = json_loadb((const char *)t->body.data, t->body.len, 0, NULL);
	const char *version = json_string_value(json_object_get(document, "version"));
	char error[RPC_ERROR_MAX];

	if (t->result != CURLE_OK) {
		end_session(s, https_call_error(t, error), error);
	} else if (version && release_is_too_old(version)) {
		snprintf(error, sizeof(error),
			 "%s has version %.32s, and this program needs " RELEASE_OLDEST_PEER
			 " or later; upgrade the cluster, or use a client of its version",
			 t->address, version);
		end_session(s, EXIT_ERROR, error);
	} else {
		respond(s, REMOTE_SESSION_ID, EXIT_OK, s->selector.chosen->fingerprint);
	}
}

static bool has_failed(const struct call *call)
{
	return call->https.result != CURLE_OK || !call->answered || call->https.body.len > 0;
}

static void update_call(struct session *s, struct call *call)
{
	struct https_call *t = &call->https;
	char error[RPC_ERROR_MAX];

	send_news(s);
	if (!s->config.user[0] && call->purpose == CALL_FOR_CLI && https_call_status(t) == 200)
		forward_responses(s, call);
	if (!t->done)
		return;
	if (s->config.user[0]) {
		finish_login(s, t);
	} else if (call->purpose == CALL_FOR_VERSION) {
		finish_version_check(s, t);
	} else if (call->purpose == CALL_FOR_CLI && has_failed(call)) {
		const int code = https_call_error(t, error);

		if (t->result != CURLE_OK || code == EXIT_UNAVAILABLE)
			end_session(s, code, error);
		else
			respond(s, call->request_id, code, error);
	}
	https_call_close(t);
	s->call_count--;
}

/* --- requests --- */

static void add_header(struct session *s, const char *header)
{
	s->headers = curl_slist_append(s->headers, header);
	must(s->headers);
}

static bool configure(struct session *s, struct bytes body)
{
	char authorization[REMOTE_TOKEN_SIZE + 32];

	if (remote_config_decode(body, &s->config) != OK)
		return false;
	add_header(s, s->config.user[0] ? "Content-Type: application/json"
					: "Content-Type: application/msgpack");
	add_header(s, "Expect:");
	snprintf(authorization, sizeof(authorization), "Authorization: Bearer %s", s->config.token);
	if (s->config.token[0])
		add_header(s, authorization);
	selector_init(&s->selector, s->multi, &s->config);
	return true;
}

static struct call *open_call(struct session *s, uint64_t request_id, const char *path)
{
	struct call *call = s->calls;

	must(s->call_count < CALLS_MAX);
	while (call->https.easy)
		call++;
	*call = (struct call){.request_id = request_id};
	s->call_count++;
	https_call_open(&call->https, s->multi, &s->selector.chosen->endpoint, path, BODY_MAX);
	curl_easy_setopt(call->https.easy, CURLOPT_HTTPHEADER, s->headers);
	call->https.schedulers = s->schedulers;
	return call;
}

static struct call *post(struct session *s, uint64_t request_id, const char *path,
			 struct bytes body)
{
	struct call *call = open_call(s, request_id, path);
	struct https_call *t = &call->https;

	https_call_set_repeatable(t, false);
	curl_easy_setopt(t->easy, CURLOPT_POSTFIELDSIZE, (long)body.len);
	curl_easy_setopt(t->easy, CURLOPT_COPYPOSTFIELDS, body.data);
	return call;
}

static bool start_call(struct session *s, const struct frame *frame)
{
	struct rpc_request request;

	if (!s->selector.chosen || rpc_request_decode(frame->body, &request) != OK)
		return false;
	struct call *call = post(s, frame->request_id, "/v1/rpc", frame->body);
	struct https_call *t = &call->https;

	if (rpc_method_info(request.method)->repeatable) {
		https_call_set_repeatable(t, true);
		curl_easy_setopt(t->easy, CURLOPT_LOW_SPEED_LIMIT, 1L);
		curl_easy_setopt(t->easy, CURLOPT_LOW_SPEED_TIME, READ_SILENCE_MAX_S);
	}
	return true;
}

static void start_login(struct session *s)
{
	json_auto_t *document =
		json_pack("{ssss}", "user", s->config.user, "password", s->config.password);
	char *text = json_dumps(document, JSON_COMPACT);

	if (text)
		(void)post(s, REMOTE_SESSION_ID, "/v1/login", bytes_str(text));
	else
		end_session(s, EXIT_USAGE, "the password is not valid UTF-8");
	free(text);
}

static bool must_ask_version(const struct session *s)
{
	return !s->selector.chosen->names_version && !s->config.inspect;
}

static void update_selector(struct session *s)
{
	const bool was_choosing = !s->selector.chosen;
	char error[RPC_ERROR_MAX];
	const int code = selector_update(&s->selector, s->call_count > 0, error);

	if (code != EXIT_OK) {
		end_session(s, code, error);
	} else if (was_choosing && s->selector.chosen && s->config.user[0]) {
		start_login(s);
	} else if (was_choosing && s->selector.chosen && must_ask_version(s)) {
		open_call(s, REMOTE_SESSION_ID, "/v1/status")->purpose = CALL_FOR_VERSION;
	} else if (was_choosing && s->selector.chosen) {
		respond(s, REMOTE_SESSION_ID, EXIT_OK, s->selector.chosen->fingerprint);
		s->ended = s->config.inspect;
	}
}

/* The schedulers' addresses come with a response, and a long poll can outlast those that we know. */
static void ask_for_news(struct session *s)
{
	if (!s->config.follows || s->config.user[0] || s->schedulers[0] || s->call_count == 0 ||
	    s->call_count == CALLS_MAX)
		return;
	if (s->news_due_us == 0)
		s->news_due_us = clock_now_us() + NEWS_WAIT_US;
	if (clock_now_us() < s->news_due_us)
		return;
	s->news_due_us = UINT64_MAX;
	open_call(s, REMOTE_NEWS_ID, "/v1/status")->purpose = CALL_FOR_NEWS;
}

/* --- the socket --- */

/* Returns false if the CLI has gone. After the session has ended, input is discarded, so that the
 * CLI can finish its write and read the reason. */
static bool read_requests(struct session *s)
{
	while (s->ended || s->call_count < CALLS_MAX) {
		struct frame frame;
		enum err err = s->ended ? ERR_TRUNCATED
					: frame_reader_next(&s->frames, &s->unread, &frame);

		if (err == ERR_TRUNCATED) {
			ssize_t n = recv(s->fd, s->chunk, sizeof(s->chunk), MSG_DONTWAIT);

			if (n <= 0)
				return n < 0 && errno == EAGAIN;
			s->unread = bytes_of(s->chunk, (size_t)n);
		} else if (err ||
			   !(s->headers ? start_call(s, &frame) : configure(s, frame.body))) {
			end_session(s, EXIT_ERROR, "witan and witan-fetch have different versions");
		}
	}
	return poll(&(struct pollfd){.fd = s->fd}, 1, 0) == 0;
}

static bool write_responses(struct session *s)
{
	if (s->out.len == 0)
		return true;
	ssize_t n = send(s->fd, s->out.data, s->out.len, MSG_DONTWAIT | MSG_NOSIGNAL);
	if (n > 0)
		buffer_consume(&s->out, (size_t)n);
	return n > 0 || errno == EAGAIN;
}

static void cancel_calls(struct session *s)
{
	for (uint32_t i = 0; i < CALLS_MAX; i++)
		https_call_close(&s->calls[i].https);
	s->call_count = 0;
}

static void serve(struct session *s)
{
	while (read_requests(s)) {
		https_calls_run(s->multi);
		for (uint32_t i = 0; i < CALLS_MAX; i++)
			if (s->calls[i].https.easy)
				update_call(s, &s->calls[i]);
		if (s->headers && !s->ended)
			update_selector(s);
		if (s->ended)
			cancel_calls(s);
		ask_for_news(s);
		if (!write_responses(s) || (s->ended && s->out.len == 0))
			return;

		const bool has_room = s->call_count < CALLS_MAX;
		struct curl_waitfd cli = {
			.fd = s->fd,
			.events = (short)((has_room ? CURL_WAIT_POLLIN : 0) |
					  (s->out.len > 0 ? CURL_WAIT_POLLOUT : 0))};
		if (s->ended || !has_room || s->unread.len == 0)
			curl_multi_poll(s->multi, &cli, 1, TICK_MS, NULL);
	}
}

int https_client_run(int fd)
{
	struct session *s = must_calloc(1, sizeof(*s));

	curl_global_init(CURL_GLOBAL_DEFAULT);
	s->fd = fd;
	s->multi = curl_multi_init();
	must(s->multi);
	curl_multi_setopt(s->multi, CURLMOPT_MAXCONNECTS, (long)(CALLS_MAX + SELECTOR_PROBES_MAX));
	frame_reader_init(&s->frames);
	buffer_init(&s->out, BACKLOG_MAX);
	serve(s);
	shutdown(fd, SHUT_RDWR); /* closing TLS connections can take a while */
	cancel_calls(s);
	selector_fini(&s->selector);
	curl_multi_cleanup(s->multi);
	curl_slist_free_all(s->headers);
	frame_reader_fini(&s->frames);
	buffer_fini(&s->out);
	free(s);
	return EXIT_OK;
}
