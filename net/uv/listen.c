/* Stream driver: binding the TCP and Unix listeners, and accepting connections. */
#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/must.h"
#include "core/os/fd.h"
#include "net/os/sockaddr.h"
#include "net/uv/stream_internal.h"

#define BACKLOG         1024
#define ACCEPT_RETRY_MS 100
/* Unlike TCP's, a Unix socket's buffer does not grow. By default it holds less than one chunk of a
 * download, so the node and the client would take turns. */
#define LOCAL_SEND_BUFFER (2 * OUTPUT_CHUNK_MAX)

/* Free a stream that was never registered. */
static void on_rejected_closed(uv_handle_t *handle)
{
	struct stream *stream = handle->data;
	struct streams *s = stream->owner;

	free(stream);
	streams_handle_closed(s);
}

/* Store the peer's uid (local socket) or address (TCP) in `event`. Returns false if it has already
 * disconnected. */
static bool identify_peer(struct stream *stream, enum listener_kind kind, struct event *event)
{
	union sockaddr_any from = {0};
	int len = sizeof from;
	int fd;

	if (kind == LISTENER_LOCAL) {
		if (uv_fileno(&stream->handle, &fd) != 0)
			return false;
		event->stream.uid = fd_peer_uid(fd);
		return event->stream.uid != (uid_t)-1;
	}
	if (uv_tcp_getpeername(&stream->tcp, &from.any, &len) != 0)
		return false;
	event->stream.from = sockaddr_to_addr(&from.any);
	return true;
}

/* Returns false, and counts a shortage, if the connection took a reserved descriptor. The kernel
 * assigns the lowest free number, so all lower ones are in use. Peers may use half of the reserve,
 * so that local clients cannot cut the node off from its cluster. */
static bool check_descriptor_reserve(struct stream *stream, enum listener_kind kind)
{
	long limit = sysconf(_SC_OPEN_MAX);
	long reserve = limit / 4 < (long)FD_RESERVE_MAX ? limit / 4 : (long)FD_RESERVE_MAX;
	int fd;

	if (limit < 0 || uv_fileno(&stream->handle, &fd) != 0 ||
	    fd < limit - (kind == LISTENER_LOCAL ? reserve : reserve / 2))
		return true;
	metrics_add(stream->owner->sink.metrics, METRIC_FD_SHORTAGES, 1);
	return false;
}

static void announce_stream(struct stream *stream, struct event *event)
{
	stream->suppress_events = false;
	stream_start_reading(stream);
	event->stream.conn = stream->conn;
	sink_emit(&stream->owner->sink, event);
}

static void on_account_found(void *context, uint64_t conn, uint32_t uid, const char *account)
{
	struct event event = {.kind = EVENT_ACCEPTED};

	event.stream.listener = LISTENER_LOCAL;
	event.stream.uid = uid;
	event.stream.account = account;
	announce_stream(stream_find(context, conn), &event);
}

/* The node learns of the stream only with the name. Until then, only streams_close() closes it. */
static void await_account(struct streams *s, struct stream *stream, uint32_t uid)
{
	stream->suppress_events = true;
	if (!s->accounts)
		s->accounts = account_lookup_open(s->loop, on_account_found, s);
	account_lookup_start(s->accounts, stream->conn, uid);
}

static void adopt_connection(struct listener *listener, int fd)
{
	struct streams *s = listener->owner;
	const bool is_local = listener->kind == LISTENER_LOCAL;
	struct stream *stream = stream_new(s, is_local);
	struct event event = {.kind = EVENT_ACCEPTED};
	const int rc = is_local ? uv_pipe_open(&stream->pipe, fd) : uv_tcp_open(&stream->tcp, fd);

	if (rc != 0)
		close(fd);
	if (rc != 0 || s->count >= LINKS_MAX || !check_descriptor_reserve(stream, listener->kind) ||
	    !identify_peer(stream, listener->kind, &event)) {
		metrics_add(s->sink.metrics, METRIC_STREAMS_TURNED_AWAY, 1);
		uv_close(&stream->handle, on_rejected_closed);
		return;
	}
	if (is_local)
		(void)uv_send_buffer_size(&stream->handle, &(int){LOCAL_SEND_BUFFER});
	stream_register(stream, ++s->last_conn);
	event.stream.listener = listener->kind;
	if (is_local && event.stream.uid != 0)
		await_account(s, stream, event.stream.uid);
	else
		announce_stream(stream, &event);
}

static void on_readable(uv_poll_t *poll, int status, int events);

static void on_accept_timer(uv_timer_t *timer)
{
	struct listener *listener = timer->data;
	const int rc = uv_poll_start(&listener->poll, UV_READABLE, on_readable);

	must(rc == 0);
}

/* Meanwhile, connections wait in the kernel's backlog. */
static void pause_accepting(struct listener *listener)
{
	uv_poll_stop(&listener->poll);
	const int rc = uv_timer_start(&listener->accept_timer, on_accept_timer, ACCEPT_RETRY_MS, 0);

	must(rc == 0);
}

/* uv_listen() cannot be used: when libuv's own spare descriptor is of no use, it repeats accept()
 * without ever returning to the loop.
 *
 * When thousands of peers connect at once, the limit per turn lets accepted ones finish their
 * handshake instead of all timing out together. */
static void on_readable(uv_poll_t *poll, int status, int events)
{
	struct listener *listener = poll->data;
	struct streams *s = listener->owner;

	(void)events;
	if (status < 0) {
		pause_accepting(listener);
		return;
	}
	for (uint32_t i = 0; i < ACCEPTS_PER_TURN && !s->closing; i++) {
		const int fd = accept4(listener->fd, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);

		if (fd >= 0) {
			adopt_connection(listener, fd);
			continue;
		}
		if (errno == EMFILE || errno == ENFILE)
			metrics_add(s->sink.metrics, METRIC_FD_SHORTAGES, 1);
		if (errno != EAGAIN && errno != ECONNABORTED)
			pause_accepting(listener);
		return;
	}
}

static struct listener *listener_add(struct streams *s, enum listener_kind kind)
{
	must(s->listener_count < LISTENERS_MAX);
	struct listener *listener = &s->listeners[s->listener_count++];

	listener->owner = s;
	listener->kind = kind;
	listener->fd = -1;
	s->open_handles += 2;
	uv_timer_init(s->loop, &listener->accept_timer);
	listener->accept_timer.data = listener;
	if (kind == LISTENER_LOCAL)
		uv_pipe_init(s->loop, &listener->pipe, 0);
	else
		uv_tcp_init(s->loop, &listener->tcp);
	listener->handle.data = listener;
	return listener;
}

/* Claim the port now. Connections wait in the backlog until streams_start_accepting(). */
static int start_listening(struct listener *listener)
{
	int fd;
	int rc = uv_fileno(&listener->handle, &fd);

	if (rc != 0)
		return -rc;
	if (listen(fd, BACKLOG) < 0)
		return errno;
	rc = uv_poll_init(listener->owner->loop, &listener->poll, fd);
	if (rc != 0)
		return -rc;
	listener->poll.data = listener;
	listener->fd = fd;
	listener->owner->open_handles++;
	return 0;
}

int streams_listen(struct streams *s, enum listener_kind kind, struct addr *addr)
{
	union sockaddr_any sa;
	int len = (int)sockaddr_from_addr(*addr, &sa);
	struct listener *listener = listener_add(s, kind);

	must(len > 0);
	int rc =
		uv_tcp_bind(&listener->tcp, &sa.any, addr->family == ADDR_V6 ? UV_TCP_IPV6ONLY : 0);
	if (rc == 0) /* libuv delays EADDRINUSE until this call */
		rc = uv_tcp_getsockname(&listener->tcp, &sa.any, &len);
	if (rc != 0)
		return -rc;
	*addr = addr_with_port(*addr, sockaddr_to_addr(&sa.any).port);
	return start_listening(listener);
}

/* Unlink the socket that a killed node left behind. Returns 0 if the path is then free, or else an
 * errno. */
static int remove_stale_socket(const char *path)
{
	struct sockaddr_un to = {.sun_family = AF_UNIX};
	struct stat st;

	if (lstat(path, &st) < 0)
		return errno == ENOENT ? 0 : errno;
	if (!S_ISSOCK(st.st_mode))
		return EEXIST;
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	if (fd < 0)
		return errno;
	strncpy(to.sun_path, path, sizeof to.sun_path - 1);
	int rc = connect(fd, (struct sockaddr *)&to, sizeof to) < 0 ? errno : 0;
	close(fd);
	if (rc != ECONNREFUSED)
		return rc == ENOENT ? 0 : EADDRINUSE;
	return unlink(path) < 0 && errno != ENOENT ? errno : 0;
}

static void set_socket_permissions(const char *path)
{
	const struct group *group = geteuid() == 0 ? getgrnam("witan") : NULL;

	if (group != NULL)
		(void)!chown(path, (uid_t)-1, group->gr_gid);
	(void)chmod(path, 0660);
}

int streams_listen_local(struct streams *s, const char *path, bool admits_group)
{
	if (strlen(path) >= sizeof s->local_path)
		return ENAMETOOLONG;
	int rc = remove_stale_socket(path);
	if (rc != 0)
		return rc;
	struct listener *listener = listener_add(s, LISTENER_LOCAL);
	mode_t mask = umask(0177); /* owner only, until the group and mode are set */
	rc = -uv_pipe_bind(&listener->pipe, path);
	umask(mask);
	if (rc == 0)
		rc = start_listening(listener);
	if (rc != 0)
		return rc;
	strcpy(s->local_path, path);
	if (admits_group)
		set_socket_permissions(path);
	return 0;
}

void streams_start_accepting(struct streams *s)
{
	for (uint32_t i = 0; i < s->listener_count; i++) {
		int rc = uv_poll_start(&s->listeners[i].poll, UV_READABLE, on_readable);

		must(rc == 0);
	}
}

struct held_ports streams_hold_ports(struct streams *s)
{
	struct held_ports held = {.count = 0};

	for (uint32_t i = 0; i < s->listener_count; i++) {
		const struct listener *listener = &s->listeners[i];
		int fd;

		if (listener->kind == LISTENER_LOCAL || uv_fileno(&listener->handle, &fd) != 0)
			continue;
		const int copy = fcntl(fd, F_DUPFD_CLOEXEC, 0);

		if (copy >= 0)
			held.fds[held.count++] = copy;
	}
	return held;
}

void held_ports_close(struct held_ports *held)
{
	while (held->count > 0)
		close(held->fds[--held->count]);
}
