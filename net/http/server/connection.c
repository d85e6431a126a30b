/* The life of a client connection, before, during and after libmicrohttpd's use of it. */
#include "net/http/server/connection.h"

#include <errno.h>
#include <fcntl.h>
#include <sodium.h>
#include <stdlib.h>
#include <unistd.h>

#include "core/base/bytes_ops.h"
#include "core/base/json_output.h"
#include "core/base/must.h"
#include "net/http/base/limits.h"
#include "net/os/sockaddr.h"

#define SWEEP_INTERVAL_MS 500u
#define DRAIN_TIMEOUT_MS  2000u
/* Accepted at once, so that their handshakes do not hold up the open connections. */
#define ACCEPT_BATCH     16u
#define KEEPALIVE_IDLE_S 60
/* The kernel would otherwise queue megabytes for each client that does not read. */
#define UNSENT_BYTES_MAX     (256 << 10)
#define TLS_HANDSHAKE_RECORD 22

static void on_socket_event(uv_poll_t *poll, int error, int events);

void connection_enter(struct connection *c, enum connection_state state)
{
	static const uint32_t timeouts_ms[] = {
		[CONNECTION_NEW] = HTTP_RECEIVE_TIMEOUT_MS,
		[CONNECTION_STARTING] = HTTP_RECEIVE_TIMEOUT_MS,
		[CONNECTION_IDLE] = HTTP_IDLE_TIMEOUT_MS,
		[CONNECTION_RECEIVING] = HTTP_RECEIVE_TIMEOUT_MS,
		[CONNECTION_SENDING] = HTTP_SEND_TIMEOUT_MS,
		[CONNECTION_DRAINING] = DRAIN_TIMEOUT_MS,
	};

	c->state = state;
	c->deadline_ms = state == CONNECTION_SUSPENDED ? UINT64_MAX
						       : uv_now(c->poll.loop) + timeouts_ms[state];
	TAILQ_REMOVE(&c->owner->list, c, entry);
	TAILQ_INSERT_TAIL(&c->owner->list, c, entry);
}

void connection_suspend(struct connection *c)
{
	MHD_suspend_connection(c->mhd);
	connection_enter(c, CONNECTION_SUSPENDED);
}

void connection_resume(struct connection *c)
{
	if (c->state != CONNECTION_SUSPENDED)
		return;
	MHD_resume_connection(c->mhd);
	c->owner->daemon_has_work = true;
	connection_enter(c, CONNECTION_SENDING);
}

struct connection *connection_of(struct MHD_Connection *mhd)
{
	return MHD_get_connection_info(mhd, MHD_CONNECTION_INFO_SOCKET_CONTEXT)->socket_context;
}

static gnutls_session_t tls_session(const struct connection *c)
{
	return MHD_get_connection_info(c->mhd, MHD_CONNECTION_INFO_GNUTLS_SESSION)->tls_session;
}

void connection_send_error(struct connection *c, unsigned status, const char *code,
			   const char *message)
{
	AUTO_BUFFER body = BUFFER_INIT(256);
	char response[512];

	must_ok(json_write(&body,
			   json_pack("{s:{s:s, s:s}}", "error", "code", code, "message", message)));
	snprintf(response, sizeof response,
		 "HTTP/1.1 %u %s\r\nConnection: close\r\nContent-Type: "
		 "application/json\r\nContent-Length: %zu\r\n\r\n%.*s\n",
		 status, MHD_get_reason_phrase_for(status), body.len + 1, BYTES_ARG(body));
	if (c->mhd && !c->owner->is_local)
		(void)gnutls_record_send(tls_session(c), response, strlen(response));
	else
		(void)send(c->fd, response, strlen(response), MSG_NOSIGNAL);
}

/* --- handshakes --- */

static void handshake_run(struct connection *c)
{
	if (c->handshake == HANDSHAKE_PARKED)
		MHD_resume_connection(c->mhd);
	c->handshake = HANDSHAKE_RUNNING;
	LIST_INSERT_HEAD(&c->owner->running_handshakes, c, handshake_entry);
	uv_poll_start(&c->poll, UV_DISCONNECT, on_socket_event);
	c->owner->daemon_has_work = true;
}

static void handshake_stop(struct connection *c)
{
	if (c->handshake == HANDSHAKE_RUNNING)
		LIST_REMOVE(c, handshake_entry);
	c->handshake = HANDSHAKE_NONE;
}

void connections_park_handshakes(struct connections *all)
{
	while (!LIST_EMPTY(&all->running_handshakes)) {
		struct connection *c = LIST_FIRST(&all->running_handshakes);
		/* NULL until the handshake is complete. */
		char *description = gnutls_session_get_desc(tls_session(c));

		handshake_stop(c);
		if (!description) {
			c->handshake = HANDSHAKE_PARKED;
			MHD_suspend_connection(c->mhd);
			uv_poll_start(&c->poll,
				      gnutls_record_get_direction(tls_session(c)) ? UV_WRITABLE
										  : UV_READABLE,
				      on_socket_event);
		}
		gnutls_free(description);
	}
}

/* --- closing --- */

static void on_closed(uv_handle_t *handle)
{
	struct connection *c = handle->data;

	tls_release(c->pair);
	buffer_fini(&c->relay_header);
	free(c->relay_names);
	free(c);
}

static void drop(struct connection *c)
{
	if (c->state != CONNECTION_NEW && c->state != CONNECTION_DRAINING) {
		shutdown(c->fd, SHUT_RDWR);
		c->dropped = true;
		return;
	}
	TAILQ_REMOVE(&c->owner->list, c, entry);
	c->owner->count--;
	uv_close((uv_handle_t *)&c->poll, on_closed);
	close(c->fd);
}

/* Unlike SO_LINGER, this takes effect before libmicrohttpd sends TLS's close_notify. */
void connection_reset(struct connection *c)
{
	const struct sockaddr nowhere = {.sa_family = AF_UNSPEC};

	(void)connect(c->fd, &nowhere, sizeof nowhere);
	c->dropped = true;
}

static void start_draining(struct connection *c)
{
	handshake_stop(c);
	c->mhd = NULL;
	shutdown(c->fd, SHUT_WR);
	connection_enter(c, CONNECTION_DRAINING);
	if (c->dropped)
		drop(c);
	else
		uv_poll_start(&c->poll, UV_READABLE, on_socket_event);
}

/* --- opening --- */

void connections_notify(void *context, struct MHD_Connection *mhd, void **socket_context,
			enum MHD_ConnectionNotificationCode code)
{
	struct connections *all = context;

	if (code == MHD_CONNECTION_NOTIFY_CLOSED) {
		start_draining(*socket_context);
		return;
	}
	int fd = MHD_get_connection_info(mhd, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd;
	struct connection *c = TAILQ_LAST(&all->list, connection_list);

	/* Version 1.0 calls this only in the MHD_run() after start_serving(). */
	while (c->state != CONNECTION_STARTING || c->mhd_fd != fd)
		c = TAILQ_PREV(c, connection_list, entry);
	*socket_context = c;
	c->mhd = mhd;
	if (all->is_local)
		return;
	c->pair =
		c->relay_names ? tls_acquire_for(all->tls, c->relay_names) : tls_acquire(all->tls);
	(void)gnutls_credentials_set(tls_session(c), GNUTLS_CRD_CERTIFICATE, c->pair->credentials);
	handshake_run(c);
}

static void start_serving(struct connection *c)
{
	union sockaddr_any peer;
	socklen_t len = sockaddr_from_addr(c->peer, &peer);

	connection_enter(c, CONNECTION_STARTING);
	uv_poll_start(&c->poll, UV_DISCONNECT, on_socket_event);
	c->owner->daemon_has_work = true;
	c->mhd_fd = fcntl(c->fd, F_DUPFD_CLOEXEC, 0);
	if (c->mhd_fd < 0 ||
	    MHD_add_connection(c->owner->daemon, c->mhd_fd, &peer.any, len) != MHD_YES)
		start_draining(c);
}

static void hand_over(struct connection *c)
{
	const int fd = fcntl(c->fd, F_DUPFD_CLOEXEC, 0);

	if (fd >= 0)
		c->owner->hand_over(c->owner->hand_over_context, fd, c->peer);
	drop(c);
}

/* The MAC vouches for a relay, so one in the range of public_proxies needs no PROXY header. */
static bool is_greeted_by_relay(const struct connection *c)
{
	uint8_t first;

	if (c->owner->hand_over || c->needs_relay_header || c->relay_names ||
	    c->proxy_header_received > 0)
		return false;
	return recv(c->fd, &first, 1, MSG_PEEK) == 1 && first == RELAY_GREETING;
}

/* Returns false if the peer has left. */
static bool challenge_relay(struct connection *c)
{
	c->needs_proxy_header = false;
	c->needs_relay_header = true;
	buffer_init(&c->relay_header, RELAY_HEADER_MAX);
	randombytes_buf(c->challenge.nonce, sizeof c->challenge.nonce);
	return recv(c->fd, &c->challenge.greeting, 1, 0) == 1 &&
	       send(c->fd, &c->challenge, sizeof c->challenge, MSG_NOSIGNAL) == sizeof c->challenge;
}

static bool accept_introduction(struct connection *c)
{
	struct relay_introduction introduction;

	if (relay_header_decode(buffer_bytes(&c->relay_header), &c->challenge,
				c->owner->settings->relay_key, &introduction) != OK ||
	    addr_parse(introduction.client, 0, &c->peer) != OK)
		return false;
	c->relay_names = must_malloc(introduction.names.len + 1);
	(void)bytes_to_string(introduction.names, c->relay_names, introduction.names.len + 1);
	c->needs_relay_header = false;
	buffer_fini(&c->relay_header);
	return true;
}

/* Like read_proxy_header(). */
static bool read_relay_header(struct connection *c)
{
	struct buffer *header = &c->relay_header;
	const size_t missing = relay_header_len(buffer_bytes(header)) - header->len;
	uint8_t *space = buffer_reserve(header, missing);

	if (!space)
		return false;
	const ssize_t len = recv(c->fd, space, missing, 0);

	if (len <= 0)
		return len < 0 && errno == EAGAIN;
	header->len += (size_t)len;
	const size_t expected = relay_header_len(buffer_bytes(header));

	return expected == header->len ? accept_introduction(c) : expected > 0;
}

/* Reads nothing beyond the header. It is mandatory: otherwise a client could send its own through
 * a balancer that adds none. Returns false if it is invalid or the peer has left. */
static bool read_proxy_header(struct connection *c)
{
	struct bytes header = bytes_of(c->proxy_header, c->proxy_header_received);
	ssize_t len =
		recv(c->fd, c->proxy_header + header.len, proxy_header_len(header) - header.len, 0);

	if (len <= 0)
		return len < 0 && errno == EAGAIN;
	header.len += (size_t)len;
	c->proxy_header_received = header.len;
	if (proxy_header_len(header) == header.len) {
		c->peer = proxy_header_client(header, c->peer);
		c->needs_proxy_header = false;
	}
	return proxy_header_len(header) > 0;
}

static void on_socket_event(uv_poll_t *poll, int error, int events)
{
	static uint8_t input[INPUT_MAX];
	struct connection *c = poll->data;
	bool is_new = c->state == CONNECTION_NEW;

	(void)events;
	if (c->handshake == HANDSHAKE_PARKED) {
		handshake_run(c);
		return;
	}
	if (is_new && !error && is_greeted_by_relay(c)) {
		if (!challenge_relay(c))
			drop(c);
		return;
	}
	if (c->needs_relay_header) {
		if (error || !read_relay_header(c))
			drop(c);
		return;
	}
	if (c->needs_proxy_header) {
		if (error || !read_proxy_header(c))
			drop(c);
		return;
	}
	if (!is_new && c->state != CONNECTION_DRAINING) {
		uv_poll_stop(poll);
		c->peer_left = true;
		connection_resume(c);
		return;
	}
	ssize_t len =
		error ? 0 : recv(c->fd, input, is_new ? 1 : sizeof input, is_new ? MSG_PEEK : 0);

	if (len < 0 && errno == EAGAIN)
		return;
	if (len <= 0) {
		drop(c);
	} else if (is_new && input[0] == TLS_HANDSHAKE_RECORD) {
		(c->owner->hand_over ? hand_over : start_serving)(c);
	} else if (is_new) {
		/* A redirect would hide that the client has just sent its token unencrypted. */
		connection_send_error(c, 400, "invalid_request",
				      "this port serves HTTPS; use https:// instead of http://");
		start_draining(c);
	}
}

/* Returns false if every connection is waiting for a handler. */
static bool evict_one(struct connections *all)
{
	struct connection *c = TAILQ_FIRST(&all->list);

	while (c && (c->state == CONNECTION_SUSPENDED || c->dropped))
		c = TAILQ_NEXT(c, entry);
	if (c)
		drop(c);
	return c != NULL;
}

void connections_add(struct connections *all, int fd, struct addr peer)
{
	struct connection *c = must_calloc(1, sizeof *c);

	if ((all->count >= all->limit && !evict_one(all)) ||
	    uv_poll_init(all->sweep_timer.loop, &c->poll, fd) != 0) {
		close(fd);
		free(c);
		return;
	}
	c->owner = all;
	c->fd = fd;
	c->peer = peer;
	c->poll.data = c;
	TAILQ_INSERT_TAIL(&all->list, c, entry);
	all->count++;
	if (all->is_local) {
		start_serving(c);
		return;
	}
	c->needs_proxy_header = proxy_list_contains(all->settings->proxies, peer);
	connection_enter(c, CONNECTION_NEW);
	uv_poll_start(&c->poll, UV_READABLE, on_socket_event);
}

static void on_listener_ready(uv_poll_t *poll, int error, int events)
{
	struct connections *all = poll->data;

	(void)error;
	(void)events;
	for (uint32_t i = 0; i < ACCEPT_BATCH; i++) {
		union sockaddr_any peer = {0};
		socklen_t len = sizeof peer;
		int fd = accept4(all->listener, &peer.any, &len, SOCK_NONBLOCK | SOCK_CLOEXEC);

		if (fd < 0) {
			/* Out of descriptors or memory: pause until the next sweep. */
			if (errno != EAGAIN && errno != ECONNABORTED)
				uv_poll_stop(poll);
			return;
		}
		connections_add(all, fd, sockaddr_to_addr(&peer.any));
	}
}

static void on_sweep(uv_timer_t *timer)
{
	struct connections *all = timer->data;

	for (struct connection *c = TAILQ_FIRST(&all->list), *next; c; c = next) {
		next = TAILQ_NEXT(c, entry);
		if (c->dropped || c->deadline_ms > uv_now(timer->loop))
			continue;
		if (c->state == CONNECTION_RECEIVING)
			connection_send_error(
				c, 408, "timeout",
				"the headers and the body must each arrive within 10 s");
		drop(c);
	}
	if (!all->is_local && !uv_is_active((uv_handle_t *)&all->listener_poll))
		uv_poll_start(&all->listener_poll, UV_READABLE, on_listener_ready);
}

/* Keepalives end a quiet stream whose peer has lost power. */
void connection_tune_socket(int fd)
{
	const int yes = 1, idle_s = KEEPALIVE_IDLE_S, unsent = UNSENT_BYTES_MAX;

	(void)setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &yes, sizeof yes);
	(void)setsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, &idle_s, sizeof idle_s);
	(void)setsockopt(fd, IPPROTO_TCP, TCP_NOTSENT_LOWAT, &unsent, sizeof unsent);
}

void connections_start(struct connections *all, uv_loop_t *loop)
{
	long affordable = (sysconf(_SC_OPEN_MAX) - (long)FD_RESERVE_MAX) / 2;

	all->limit = affordable > 0 && affordable < (long)HTTP_CONNECTIONS_MAX
			     ? (uint32_t)affordable
			     : HTTP_CONNECTIONS_MAX;
	TAILQ_INIT(&all->list);
	uv_timer_init(loop, &all->sweep_timer);
	all->listener_poll.data = all->sweep_timer.data = all;
	uv_timer_start(&all->sweep_timer, on_sweep, 0, SWEEP_INTERVAL_MS);
	if (all->is_local)
		return;
	connection_tune_socket(all->listener); /* accepted sockets inherit that */
	int rc = uv_poll_init(loop, &all->listener_poll, all->listener);

	must(rc == 0);
}
