/* Starts the witan-fetch process and exchanges requests and responses with it. */
#include "net/uv/fetch.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "core/base/limits.h"
#include "core/base/must.h"
#include "core/os/process.h"
#include "core/proto/fetch.h"
#include "net/transport/frame.h"

#define HELPER_NAME "witan-fetch"
/* Longer than any polling interval of the store, so that its connections stay open. */
#define DATABASE_IDLE_MS 60000u
/* The helper enforces each timeout. If it is silent for this much longer, it is stuck. */
#define STUCK_AFTER_MS 3000u

/* One helper process. After child_detach(), the struct remains until libuv has closed the pipe. */
struct child {
	uv_pipe_t pipe;
	struct lane *lane; /* NULL once detached */
	pid_t pid;
	struct frame_reader reader;
	char read_buffer[16384];
};

/* One class of requests, and the helper that serves it. */
struct lane {
	struct event_sink sink;
	struct child *child; /* NULL in state STOPPED */
	/* The idle timeout. Also used with no delay to report a spawn failure outside effect
	 * dispatch, and to detect a stuck helper while requests are pending. */
	uv_timer_t timer;
	uint32_t idle_ms;
	bool has_watchdog;
	uint64_t pending_tokens[FETCHES_MAX]; /* requests that await a response */
	uint32_t pending_count;
	char spawn_error[FETCH_ERROR_MAX]; /* not yet reported; empty if none */
	struct buffer overload_response;   /* encoded error for requests beyond FETCHES_MAX */
	char program[PATH_MAX];
};

struct fetcher {
	struct lane *general, *database, *hooks;
};

struct write_request {
	uv_write_t request;
	struct buffer framed;
};

/* --- helper process --- */

static void on_child_closed(uv_handle_t *handle)
{
	struct child *child = handle->data;

	frame_reader_fini(&child->reader);
	free(child);
}

static void child_detach(struct child *child)
{
	child->lane->child = NULL;
	child->lane = NULL;
	uv_close((uv_handle_t *)&child->pipe, on_child_closed);
}

/* Kill and reap the helper, and return its wait status. It is idle or already exiting, so this
 * returns promptly. */
static int child_kill(struct child *child)
{
	const int status = process_kill(child->pid);

	child_detach(child);
	return status;
}

/* --- responses --- */

static void failure_encode(enum err err, const char *error, struct buffer *out)
{
	const struct fetch_response response = {.err = err, .error = bytes_str(error)};

	buffer_init(out, FRAME_MAX);
	must_ok(fetch_response_encode(&response, 0, BYTES(""), out));
}

static void emit_response(struct lane *lane, uint64_t token, struct bytes body)
{
	struct event event = {.kind = EVENT_FETCHED};

	event.fetched.token = token;
	event.fetched.body = body;
	sink_emit(&lane->sink, &event);
}

/* Works on a copy of the tokens, because handling a failure may submit a new request. */
static void fail_pending(struct lane *lane, enum err err, const char *error)
{
	uint64_t pending_tokens[FETCHES_MAX];
	const uint32_t count = lane->pending_count;
	AUTO_BUFFER body = {0};

	memcpy(pending_tokens, lane->pending_tokens, sizeof(pending_tokens));
	lane->pending_count = 0;
	failure_encode(err, error, &body);
	for (uint32_t i = 0; i < count; i++)
		emit_response(lane, pending_tokens[i], buffer_bytes(&body));
}

static void handle_child_exit(struct child *child)
{
	struct lane *lane = child->lane;
	const int status = child_kill(child);
	char error[FETCH_ERROR_MAX];

	snprintf(error, sizeof(error), "witan-fetch ended with %s %d",
		 WIFSIGNALED(status) ? "signal" : "code",
		 WIFSIGNALED(status) ? WTERMSIG(status) : WEXITSTATUS(status));
	fail_pending(lane, ERR_CLOSED, error);
}

static void on_timer(uv_timer_t *timer)
{
	struct lane *lane = timer->data;
	char error[FETCH_ERROR_MAX];

	if (lane->spawn_error[0] != '\0') {
		memcpy(error, lane->spawn_error, sizeof(error));
		lane->spawn_error[0] = '\0';
		fail_pending(lane, ERR_NOT_FOUND, error);
	} else if (lane->child != NULL && lane->pending_count == 0) {
		(void)child_kill(lane->child);
	} else if (lane->child != NULL) {
		kill(lane->child->pid, SIGKILL); /* on_read() fails the pending requests */
	}
}

static void handle_response(struct lane *lane, const struct frame *response)
{
	uint32_t i = 0;

	while (i < lane->pending_count && lane->pending_tokens[i] != response->request_id)
		i++;
	if (i == lane->pending_count)
		return;
	lane->pending_tokens[i] = lane->pending_tokens[--lane->pending_count];
	if (lane->pending_count == 0)
		uv_timer_start(&lane->timer, on_timer, lane->idle_ms, 0);
	else
		uv_timer_stop(&lane->timer);
	emit_response(lane, response->request_id, response->body);
}

static void on_alloc(uv_handle_t *handle, size_t suggested, uv_buf_t *out)
{
	struct child *child = handle->data;

	(void)suggested;
	*out = uv_buf_init(child->read_buffer, sizeof(child->read_buffer));
}

static void on_read(uv_stream_t *stream, ssize_t n, const uv_buf_t *buf)
{
	struct child *child = stream->data;
	struct bytes in = bytes_of(buf->base, n > 0 ? (size_t)n : 0);
	enum err err = OK;
	struct frame frame;

	while (child->lane != NULL && n > 0 &&
	       (err = frame_reader_next(&child->reader, &in, &frame)) == OK)
		handle_response(child->lane, &frame);
	if (child->lane != NULL && (n < 0 || (err != OK && err != ERR_TRUNCATED)))
		handle_child_exit(child);
}

/* --- requests --- */

static int child_start(struct lane *lane)
{
	pid_t pid = 0;
	int fd = process_spawn_connected(
		(struct process_options){.argv = (char *[]){lane->program, NULL}}, &pid);

	if (fd < 0)
		return -fd;
	struct child *child = must_calloc(1, sizeof(*child));
	child->pid = pid;
	child->lane = lane;
	frame_reader_init_limit(&child->reader, FETCH_MESSAGE_MAX);
	lane->child = child;
	uv_pipe_init(lane->timer.loop, &child->pipe, 0);
	child->pipe.data = child;
	int rc = uv_pipe_open(&child->pipe, fd);
	must(rc == 0);
	rc = uv_read_start((uv_stream_t *)&child->pipe, on_alloc, on_read);
	must(rc == 0);
	return 0;
}

static void on_written(uv_write_t *request, int status)
{
	struct write_request *pending = request->data;

	(void)status; /* on_read() detects a dead helper */
	buffer_fini(&pending->framed);
	free(pending);
}

static void send_request(struct child *child, const struct frame *request)
{
	struct write_request *pending = must_calloc(1, sizeof(*pending));

	buffer_init(&pending->framed, FRAME_HEADER_LEN + FETCH_MESSAGE_MAX);
	must_ok(frame_encode_large(request, &pending->framed));
	pending->request.data = pending;
	uv_buf_t out = uv_buf_init((char *)pending->framed.data, (unsigned int)pending->framed.len);
	int rc = uv_write(&pending->request, (uv_stream_t *)&child->pipe, &out, 1, on_written);
	must(rc == 0);
}

/* Further requests do not postpone the watchdog. Any response stops it. */
static void start_watchdog(struct lane *lane, struct bytes encoded)
{
	struct fetch_request request;
	AUTO_BUFFER strings = BUFFER_INIT(FETCH_MESSAGE_MAX);

	if (!lane->has_watchdog || uv_is_active((uv_handle_t *)&lane->timer))
		return;
	uv_update_time(lane->timer.loop);
	if (fetch_request_decode(encoded, &strings, &request) == OK)
		uv_timer_start(&lane->timer, on_timer,
			       (uint64_t)request.timeout_ms + STUCK_AFTER_MS, 0);
}

static void lane_submit(struct lane *lane, const struct effect *effect)
{
	const struct frame request = {.request_id = effect->fetch.token,
				      .body = effect->fetch.body};
	struct event failure = {.kind = EVENT_FETCHED};
	int rc = 0;

	if (lane->pending_count == FETCHES_MAX) {
		/* This many pending requests mean that the helper is stuck. Kill it, so that a
		 * later request starts a new one. */
		if (lane->child != NULL)
			kill(lane->child->pid, SIGKILL);
		failure.fetched.token = effect->fetch.token;
		failure.fetched.body = buffer_bytes(&lane->overload_response);
		sink_defer(&lane->sink, &failure);
		return;
	}
	lane->pending_tokens[lane->pending_count++] = effect->fetch.token;
	if (lane->child == NULL && lane->spawn_error[0] == '\0')
		rc = child_start(lane);
	if (rc != 0) {
		snprintf(lane->spawn_error, sizeof(lane->spawn_error), "cannot start %.400s: %s",
			 lane->program, strerror(rc));
		uv_timer_start(&lane->timer, on_timer, 0, 0);
	}
	if (lane->child != NULL) {
		if (lane->pending_count == 1)
			uv_timer_stop(&lane->timer);
		start_watchdog(lane, request.body);
		send_request(lane->child, &request);
	}
}

/* --- setup and teardown --- */

static struct lane *lane_open(uv_loop_t *loop, const char *program, uint32_t idle_ms,
			      struct event_sink sink)
{
	struct lane *lane = must_calloc(1, sizeof(*lane));

	lane->sink = sink;
	lane->idle_ms = idle_ms;
	if (program == NULL)
		helper_find(HELPER_NAME, lane->program);
	else
		snprintf(lane->program, sizeof(lane->program), "%s", program);
	failure_encode(ERR_FULL, "too many requests to witan-fetch are pending",
		       &lane->overload_response);
	uv_timer_init(loop, &lane->timer);
	lane->timer.data = lane;
	return lane;
}

static void on_lane_closed(uv_handle_t *handle)
{
	struct lane *lane = handle->data;

	buffer_fini(&lane->overload_response);
	free(lane);
}

static void lane_close(struct lane *lane)
{
	if (lane->child != NULL)
		child_detach(lane->child);
	uv_close((uv_handle_t *)&lane->timer, on_lane_closed);
}

struct fetcher *fetcher_open(uv_loop_t *loop, const char *program, uint32_t idle_ms,
			     struct event_sink sink)
{
	struct fetcher *f = must_calloc(1, sizeof(*f));

	f->general = lane_open(loop, program, idle_ms, sink);
	f->database = lane_open(loop, program, DATABASE_IDLE_MS, sink);
	f->hooks = lane_open(loop, program, idle_ms, sink);
	f->database->has_watchdog = true;
	return f;
}

void fetcher_submit(struct fetcher *f, const struct effect *effect)
{
	if (fetch_request_is_database(effect->fetch.body))
		lane_submit(f->database, effect);
	else if (fetch_request_is_hook(effect->fetch.body))
		lane_submit(f->hooks, effect);
	else
		lane_submit(f->general, effect);
}

void fetcher_close(struct fetcher *f)
{
	lane_close(f->general);
	lane_close(f->database);
	lane_close(f->hooks);
	free(f);
}
