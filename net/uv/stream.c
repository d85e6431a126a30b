/* Stream driver: the connection table, dialling, reading, writing and closing. */
#include "net/uv/stream.h"

#include <errno.h>
#include <linux/sockios.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "core/base/must.h"
#include "core/machine/outbox.h"
#include "core/os/pages.h"
#include "net/os/sockaddr.h"
#include "net/uv/stream_internal.h"
#include "sched/worker/os/session_socket.h"

#define KEEPALIVE_IDLE_S 60
/* Close a connection whose data stays unacknowledged this long. After a partition, TCP's backoff
 * could otherwise delay recovery by as long as the partition lasted. A peer process that is merely
 * paused is not affected, because its kernel still acknowledges. */
#define TCP_USER_TIMEOUT_MS 5000u
#define INITIAL_BUCKETS     64u

struct write_request {
	uv_write_t request;
	uint8_t *memory[WRITE_BATCH_MAX]; /* holds the data; the unused ones are NULL */
};

/* --- connection table --- */

static struct stream_list *bucket_for(const struct streams *s, uint64_t conn)
{
	return &s->buckets[(conn ^ (conn >> 32)) & (s->bucket_count - 1)];
}

struct stream *stream_find(const struct streams *s, uint64_t conn)
{
	struct stream *stream;

	LIST_FOREACH (stream, bucket_for(s, conn), bucket_entry) {
		if (stream->conn == conn)
			return stream;
	}
	return NULL;
}

static void table_grow(struct streams *s)
{
	struct stream_list *old = s->buckets;
	uint32_t count = s->bucket_count;

	s->bucket_count = count == 0 ? INITIAL_BUCKETS : count * 2;
	s->buckets = must_calloc(s->bucket_count, sizeof(*s->buckets));
	for (uint32_t i = 0; i < count; i++) {
		while (!LIST_EMPTY(&old[i])) {
			struct stream *stream = LIST_FIRST(&old[i]);
			struct stream_list *bucket = bucket_for(s, stream->conn);

			LIST_REMOVE(stream, bucket_entry);
			LIST_INSERT_HEAD(bucket, stream, bucket_entry);
		}
	}
	free(old);
}

void stream_register(struct stream *stream, uint64_t conn)
{
	struct streams *s = stream->owner;

	stream->conn = conn;
	must(stream_find(s, stream->conn) == NULL);
	if (s->count >= s->bucket_count)
		table_grow(s);
	struct stream_list *bucket = bucket_for(s, stream->conn);
	LIST_INSERT_HEAD(bucket, stream, bucket_entry);
	s->count++;
}

static void table_remove(struct streams *s, struct stream *stream)
{
	LIST_REMOVE(stream, bucket_entry);
	must(s->count > 0);
	s->count--;
}

/* --- closing --- */

void streams_handle_closed(struct streams *s)
{
	must(s->open_handles > 0);
	if (--s->open_handles > 0 || !s->closing)
		return;
	must(s->count == 0);
	free(s->buckets);
	free(s);
}

static void on_timer_closed(uv_handle_t *handle)
{
	streams_handle_closed(handle->data);
}

/* Close the timer once the last stream is gone, which lets the driver be freed. */
static void finish_close_if_empty(struct streams *s)
{
	if (s->closing && s->count == 0 && !uv_is_closing((uv_handle_t *)&s->close_timer))
		uv_close((uv_handle_t *)&s->close_timer, on_timer_closed);
}

/* Flip the congestion state and report it. */
static void toggle_congestion(struct stream *stream, bool defer)
{
	struct event event = {.kind = EVENT_CONGESTED};

	stream->congested = !stream->congested;
	event.stream.conn = stream->conn;
	event.stream.congested = stream->congested;
	if (defer)
		sink_defer(&stream->owner->sink, &event);
	else
		sink_emit(&stream->owner->sink, &event);
}

static void on_stream_closed(uv_handle_t *handle)
{
	struct stream *stream = handle->data;
	struct streams *s = stream->owner;
	struct event event = {.kind = EVENT_CLOSED};

	must(stream->state == STREAM_CLOSING);
	event.stream.conn = stream->conn;
	event.stream.err = stream->err;
	bool notify = !stream->suppress_events && !s->closing;
	if (notify && stream->congested)
		toggle_congestion(stream, false);
	table_remove(s, stream);
	free(stream);
	if (notify)
		sink_emit(&s->sink, &event);
	finish_close_if_empty(s);
	streams_handle_closed(s);
}

static void clear_pending(struct stream *stream)
{
	if (stream->pending_count == 0)
		return;
	LIST_REMOVE(stream, dirty_entry);
	stream->pending_count = 0;
}

static void stream_close(struct stream *stream, enum err err)
{
	if (stream->state == STREAM_CLOSING)
		return;
	clear_pending(stream);
	stream->state = STREAM_CLOSING;
	stream->err = err;
	uv_close(&stream->handle, on_stream_closed);
}

/* --- reading --- */

static void on_alloc(uv_handle_t *handle, size_t suggested, uv_buf_t *out)
{
	struct stream *stream = handle->data;

	(void)suggested;
	*out = uv_buf_init((char *)stream->owner->read_buffer, sizeof stream->owner->read_buffer);
}

static void on_read(uv_stream_t *handle, ssize_t n, const uv_buf_t *buf)
{
	struct stream *stream = handle->data;
	struct event event = {.kind = EVENT_INPUT};

	if (n == 0 || stream->state == STREAM_CLOSING)
		return;
	if (n == UV_EOF && stream->state == STREAM_FLUSHING) {
		uv_read_stop(handle); /* the peer is done, but our output is still draining */
		return;
	}
	if (n < 0) {
		stream_close(stream, n == UV_EOF ? ERR_CLOSED : err_from_socket_errno((int)-n));
		return;
	}
	if (stream->state == STREAM_FLUSHING || stream->owner->closing)
		/* Discard the input. Closing with unread data would send a reset and lose our last
		 * output. */
		return;
	event.stream.conn = stream->conn;
	event.stream.body = bytes_of(buf->base, (size_t)n);
	sink_emit(&stream->owner->sink, &event);
}

struct stream *stream_new(struct streams *s, bool local)
{
	struct stream *stream = must_calloc(1, sizeof *stream);

	stream->owner = s;
	s->open_handles++;
	if (local)
		uv_pipe_init(s->loop, &stream->pipe, 0);
	else
		uv_tcp_init(s->loop, &stream->tcp);
	stream->handle.data = stream;
	return stream;
}

void stream_start_reading(struct stream *stream)
{
	unsigned int timeout_ms = TCP_USER_TIMEOUT_MS;
	int fd;

	stream->state = STREAM_OPEN;
	if (stream->handle.type == UV_TCP) {
		uv_tcp_nodelay(&stream->tcp, 1);
		uv_tcp_keepalive(&stream->tcp, 1, KEEPALIVE_IDLE_S);
		if (uv_fileno(&stream->handle, &fd) == 0)
			(void)setsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &timeout_ms,
					 sizeof timeout_ms);
	}
	int rc = uv_read_start(&stream->stream, on_alloc, on_read);
	must(rc == 0);
}

/* --- dialling --- */

static void emit_dial_result(struct stream *stream, enum err err, bool defer)
{
	struct event event = {.kind = EVENT_DIALED};

	event.stream.conn = stream->conn;
	event.stream.err = err;
	if (defer)
		sink_defer(&stream->owner->sink, &event);
	else
		sink_emit(&stream->owner->sink, &event);
}

static void dial_failed(struct stream *stream, enum err err, bool defer)
{
	stream->suppress_events = true;
	stream_close(stream, err);
	emit_dial_result(stream, err, defer);
}

static void on_connect(uv_connect_t *request, int status)
{
	struct stream *stream = request->data;

	if (stream->state != STREAM_DIALLING)
		return;
	if (stream->owner->closing) {
		stream_close(stream, ERR_CLOSED);
	} else if (status < 0) {
		dial_failed(stream, err_from_socket_errno(-status), false);
	} else {
		stream_start_reading(stream);
		emit_dial_result(stream, OK, false);
	}
}

/* Bind to our private address if the families match, so that peers see the address they know.
 * IP_BIND_ADDRESS_NO_PORT defers the port choice to connect(), so that many peers do not exhaust
 * the ephemeral ports. */
static void bind_source_addr(struct stream *stream, struct addr to)
{
	union sockaddr_any from;
	int one = 1;
	int fd;

	if (stream->owner->source_addr.family != to.family || uv_fileno(&stream->handle, &fd) != 0)
		return;
	socklen_t len = sockaddr_from_addr(addr_with_port(stream->owner->source_addr, 0), &from);
	(void)setsockopt(fd, IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, &one, sizeof one);
	(void)bind(fd, &from.any, len);
}

void stream_dial(struct streams *s, uint64_t conn, struct addr to)
{
	union sockaddr_any sa;

	must(conn > s->last_conn);
	must(to.family != ADDR_NONE);
	struct stream *stream = stream_new(s, false);
	stream->state = STREAM_DIALLING;
	stream_register(stream, conn);
	sockaddr_from_addr(to, &sa);
	stream->connect.data = stream;
	if (s->count > LINKS_MAX) {
		dial_failed(stream, ERR_FULL, true);
		return;
	}
	int fd = socket(sa.any.sa_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	int rc = fd < 0 ? -errno : uv_tcp_open(&stream->tcp, fd);
	if (rc == 0) {
		bind_source_addr(stream, to);
		rc = uv_tcp_connect(&stream->connect, &stream->tcp, &sa.any, on_connect);
	}
	if (rc != 0)
		dial_failed(stream, err_from_dial_errno(-rc), true);
}

void stream_dial_session(struct streams *s, uint64_t conn, struct bytes name)
{
	struct stream *stream = stream_new(s, true);

	stream_register(stream, conn);
	const int fd = session_socket_dial(name);

	if (fd < 0) {
		dial_failed(stream,
			    errno == ECONNREFUSED || errno == EACCES ? ERR_NOT_FOUND : ERR_IO,
			    true);
		return;
	}
	const int rc = uv_pipe_open(&stream->pipe, fd);

	must(rc == 0);
	stream_start_reading(stream);
}

/* --- writing --- */

static void update_congestion(struct stream *stream, bool defer)
{
	size_t queued_bytes = uv_stream_get_write_queue_size(&stream->stream);
	bool congested = queued_bytes > (stream->congested ? CHANNEL_CONGESTED_BYTES / 2
							   : CHANNEL_CONGESTED_BYTES);

	if (stream->state == STREAM_OPEN && congested != stream->congested)
		toggle_congestion(stream, defer);
}

static void write_request_free(struct write_request *request)
{
	for (uint32_t i = 0; i < WRITE_BATCH_MAX; i++)
		free(request->memory[i]);
	free(request);
}

static void on_written(uv_write_t *request, int status)
{
	struct stream *stream = request->handle->data;

	write_request_free(request->data);
	if (status < 0 && status != UV_ECANCELED)
		stream_close(stream, err_from_socket_errno(-status));
	update_congestion(stream, false);
}

/* Move the pending output beyond the first `sent` bytes to libuv's write queue. Closes the stream
 * if the queue overflows. */
static void queue_unwritten(struct stream *stream, size_t sent, size_t total)
{
	size_t remaining = total - sent;

	if (remaining == 0)
		return;
	if (uv_stream_get_write_queue_size(&stream->stream) + remaining > CHANNEL_QUEUE_MAX) {
		metrics_add(stream->owner->sink.metrics, METRIC_STREAMS_OVERFLOWED, 1);
		stream_close(stream, ERR_FULL);
		return;
	}
	struct write_request *queued = must_calloc(1, sizeof *queued);
	uv_buf_t rest[WRITE_BATCH_MAX];
	uint32_t count = 0;

	for (uint32_t i = 0; i < stream->pending_count; i++) {
		uv_buf_t buf = stream->pending[i];

		if (sent >= buf.len) {
			sent -= buf.len;
			continue;
		}
		const struct bytes unsent = bytes_of(buf.base + sent, buf.len - sent);
		const uint8_t *data = outbox_keep(stream->storage[i], unsent, &queued->memory[i]);

		rest[count++] = uv_buf_init((char *)data, (unsigned int)unsent.len);
		sent = 0;
	}
	queued->request.data = queued;
	if (uv_write(&queued->request, &stream->stream, rest, count, on_written) != 0) {
		write_request_free(queued);
		stream_close(stream, ERR_CLOSED);
	}
	update_congestion(stream, true);
}

static void write_pending(struct stream *stream)
{
	size_t total = 0;
	int sent = 0;

	for (uint32_t i = 0; i < stream->pending_count; i++)
		total += stream->pending[i].len;
	if (uv_stream_get_write_queue_size(&stream->stream) == 0) {
		sent = uv_try_write(&stream->stream, stream->pending, stream->pending_count);
		if (sent == UV_EAGAIN)
			sent = 0;
	}
	if (sent < 0)
		stream_close(stream, err_from_socket_errno(-sent));
	else
		queue_unwritten(stream, (size_t)sent, total);
	clear_pending(stream);
}

void stream_write(struct streams *s, uint64_t conn, struct bytes body)
{
	stream_write_stored(s, conn, body, NULL);
}

void stream_write_stored(struct streams *s, uint64_t conn, struct bytes body,
			 struct buffer *storage)
{
	struct stream *stream = stream_find(s, conn);

	if (stream == NULL || body.len == 0)
		return;
	if (stream->pending_count == WRITE_BATCH_MAX)
		write_pending(stream);
	if (stream->state != STREAM_OPEN)
		return;
	if (stream->pending_count == 0)
		LIST_INSERT_HEAD(&s->dirty, stream, dirty_entry);
	stream->storage[stream->pending_count] = storage;
	stream->pending[stream->pending_count++] =
		uv_buf_init((char *)body.data, (unsigned int)body.len);
}

static void on_shutdown(uv_shutdown_t *request, int status)
{
	struct stream *stream = request->handle->data;

	(void)status;
	stream_close(stream, OK);
}

static void close_gracefully(struct stream *stream)
{
	if (stream->state == STREAM_DIALLING)
		stream_close(stream, OK);
	if (stream->state != STREAM_OPEN)
		return;
	stream->state = STREAM_FLUSHING;
	if (uv_shutdown(&stream->shutdown, &stream->stream, on_shutdown) != 0)
		stream_close(stream, OK);
}

void stream_hangup(struct streams *s, uint64_t conn)
{
	struct stream *stream = stream_find(s, conn);

	if (stream == NULL)
		return;
	if (stream->pending_count > 0)
		write_pending(stream);
	close_gracefully(stream);
}

void stream_flush(struct streams *s)
{
	while (!LIST_EMPTY(&s->dirty))
		write_pending(LIST_FIRST(&s->dirty)); /* removes it from the list */
}

bool stream_is_acked(const struct streams *s, uint64_t conn)
{
	const struct stream *stream = stream_find(s, conn);
	int fd, unacked_bytes;

	if (stream == NULL || stream->state != STREAM_OPEN)
		return false;
	if (stream->pending_count > 0 || uv_stream_get_write_queue_size(&stream->stream) > 0)
		return false;
	if (uv_fileno(&stream->handle, &fd) != 0 || ioctl(fd, SIOCOUTQ, &unacked_bytes) != 0)
		return false;
	return unacked_bytes == 0;
}

/* --- setup and teardown --- */

struct streams *streams_open(uv_loop_t *loop, struct addr source_addr, struct event_sink sink)
{
	struct streams *s = must_calloc(1, sizeof *s);

	s->loop = loop;
	s->source_addr = source_addr;
	s->sink = sink;
	uv_timer_init(loop, &s->close_timer);
	s->close_timer.data = s;
	s->open_handles = 1;
	LIST_INIT(&s->dirty);
	table_grow(s);
	return s;
}

void streams_trim(struct streams *s)
{
	pages_discard(s->read_buffer, sizeof s->read_buffer);
}

static void for_each_stream(struct streams *s, void (*callback)(struct stream *stream))
{
	struct stream *stream;

	for (uint32_t i = 0; i < s->bucket_count; i++)
		LIST_FOREACH (stream, &s->buckets[i], bucket_entry) {
			callback(stream);
		}
}

static void close_immediately(struct stream *stream)
{
	stream_close(stream, ERR_CLOSED);
}

static void on_close_timeout(uv_timer_t *timer)
{
	struct streams *s = timer->data;

	for_each_stream(s, close_immediately);
}

static void on_listener_closed(uv_handle_t *handle)
{
	struct listener *listener = handle->data;

	streams_handle_closed(listener->owner);
}

static void close_listeners(struct streams *s)
{
	for (uint32_t i = 0; i < s->listener_count; i++) {
		if (s->listeners[i].fd >= 0)
			uv_close((uv_handle_t *)&s->listeners[i].poll, on_listener_closed);
		uv_close(&s->listeners[i].handle, on_listener_closed);
		uv_close((uv_handle_t *)&s->listeners[i].accept_timer, on_listener_closed);
	}
	if (s->local_path[0] != 0)
		(void)unlink(s->local_path);
}

void streams_close(struct streams *s)
{
	stream_flush(s);
	s->closing = true;
	close_listeners(s);
	account_lookup_close(s->accounts);
	for_each_stream(s, close_gracefully);
	uv_timer_start(&s->close_timer, on_close_timeout, EXIT_FLUSH_MS, 0);
	finish_close_if_empty(s);
}
