/* Dials a scheduler for each client, introduces the client, and then copies bytes both ways.
 *
 * Nothing is read from the client until a scheduler has sent its challenge, so until then the next
 * scheduler can be tried. Afterwards the scheduler's own deadlines end an idle connection. */
#include "net/http/server/relay.h"

#include <errno.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <unistd.h>

#include "core/base/minmax.h"
#include "core/base/must.h"
#include "net/http/base/limits.h"
#include "net/os/sockaddr.h"

#define SWEEP_INTERVAL_MS 250u
/* For the connection and the challenge, if there is another scheduler to try. It allows for one lost SYN. */
#define DIAL_TIMEOUT_MS 2000u

struct relay_socket {
	struct relayed *owner;
	int fd;
	uv_poll_t poll;
	struct buffer
		output; /* what it has not taken yet; the other socket is not read meanwhile */
	bool has_ended; /* it sends no more */
};

enum relayed_state { RELAYED_DIALING, RELAYED_GREETED, RELAYED_OPEN };

struct relayed {
	struct relay *relay;
	TAILQ_ENTRY(relayed) entry;
	enum relayed_state state;
	uint64_t deadline_ms;
	struct relay_socket *client, *scheduler;
	struct addr client_addr, scheduler_addr;
	uint32_t tries;
	struct relay_challenge challenge;
	size_t challenge_received;
};

static void on_socket_event(uv_poll_t *poll, int error, int events);

/* --- sockets --- */

/* Takes `fd`. Returns NULL on failure. */
static struct relay_socket *socket_open(struct relayed *r, int fd)
{
	struct relay_socket *s = must_calloc(1, sizeof *s);
	const int yes = 1;

	if (uv_poll_init(r->relay->sweep_timer.loop, &s->poll, fd) != 0) {
		close(fd);
		free(s);
		return NULL;
	}
	s->owner = r;
	s->fd = fd;
	s->poll.data = s;
	buffer_init(&s->output, HTTP_RELAY_CHUNK);
	(void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &yes, sizeof yes);
	return s;
}

static void free_socket(uv_handle_t *handle)
{
	free(handle->data);
}

/* Accepts NULL. */
static void socket_close(struct relay_socket *s)
{
	if (!s)
		return;
	uv_close((uv_handle_t *)&s->poll, free_socket);
	close(s->fd);
	buffer_fini(&s->output);
}

static void socket_await(struct relay_socket *s, int events)
{
	if (events)
		uv_poll_start(&s->poll, events, on_socket_event);
	else
		uv_poll_stop(&s->poll);
}

/* Sends what the kernel takes. Returns false if the connection has failed. */
static bool socket_send(struct relay_socket *s, struct bytes *data)
{
	const ssize_t len = data->len > 0 ? send(s->fd, data->data, data->len, MSG_NOSIGNAL) : 0;

	if (len > 0)
		*data = bytes_of(data->data + len, data->len - (size_t)len);
	return len >= 0 || errno == EAGAIN;
}

static bool socket_flush(struct relay_socket *s)
{
	struct bytes rest = buffer_bytes(&s->output);

	if (!socket_send(s, &rest))
		return false;
	if (rest.len > 0)
		buffer_consume(&s->output, s->output.len - rest.len);
	else
		buffer_fini(&s->output); /* a quiet connection holds no buffer */
	return true;
}

/* --- ending --- */

static void relayed_close(struct relayed *r)
{
	socket_close(r->client);
	socket_close(r->scheduler);
	TAILQ_REMOVE(&r->relay->list, r, entry);
	r->relay->count--;
	free(r);
}

/* A reset tells the client that a response without a length is incomplete. */
static void relayed_abort(struct relayed *r)
{
	const struct linger reset = {.l_onoff = 1, .l_linger = 0};

	(void)setsockopt(r->client->fd, SOL_SOCKET, SO_LINGER, &reset, sizeof reset);
	relayed_close(r);
}

/* --- copying --- */

static bool may_read(const struct relay_socket *from, const struct relay_socket *to)
{
	return !from->has_ended && to->output.len == 0;
}

/* Returns false if either connection has failed. */
static bool copy(struct relay_socket *from, struct relay_socket *to)
{
	static uint8_t chunk[HTTP_RELAY_CHUNK];
	const ssize_t len = recv(from->fd, chunk, sizeof chunk, 0);

	if (len < 0)
		return errno == EAGAIN;
	if (len == 0) {
		from->has_ended = true;
		shutdown(to->fd, SHUT_WR);
		return true;
	}
	struct bytes rest = bytes_of(chunk, (size_t)len);

	return socket_send(to, &rest) && buffer_append(&to->output, rest) == OK;
}

static void await_copying(struct relay_socket *s, const struct relay_socket *other)
{
	socket_await(s, (may_read(s, other) ? UV_READABLE : 0) |
				(s->output.len > 0 ? UV_WRITABLE : 0));
}

static void note_activity(struct relayed *r)
{
	const bool is_quiet =
		may_read(r->client, r->scheduler) && may_read(r->scheduler, r->client);

	r->deadline_ms =
		is_quiet ? UINT64_MAX : uv_now(r->client->poll.loop) + HTTP_SEND_TIMEOUT_MS;
	TAILQ_REMOVE(&r->relay->list, r, entry);
	TAILQ_INSERT_TAIL(&r->relay->list, r, entry);
	await_copying(r->client, r->scheduler);
	await_copying(r->scheduler, r->client);
}

static void serve(struct relay_socket *s, int events)
{
	struct relayed *r = s->owner;
	struct relay_socket *other = s == r->client ? r->scheduler : r->client;
	bool is_intact = socket_flush(s);

	if (is_intact && (events & UV_READABLE) && may_read(s, other))
		is_intact = copy(s, other);
	if (!is_intact)
		relayed_abort(r);
	else if (s->has_ended && other->has_ended)
		relayed_close(r);
	else
		note_activity(r);
}

/* --- dialing --- */

/* Returns NULL if the attempt fails at once. */
static struct relay_socket *dial(struct relayed *r, struct addr to)
{
	union sockaddr_any address;
	const socklen_t len = sockaddr_from_addr(to, &address);
	const int fd = socket(address.any.sa_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

	if (fd < 0)
		return NULL;
	connection_tune_socket(fd);
	if (connect(fd, &address.any, len) == 0 || errno == EINPROGRESS)
		return socket_open(r, fd);
	close(fd);
	return NULL;
}

/* Ends the connection after the last scheduler. */
static void dial_next(struct relayed *r)
{
	const struct https_schedulers *schedulers = r->relay->schedulers;

	socket_close(r->scheduler);
	r->scheduler = NULL;
	while (!r->scheduler && r->tries < schedulers->count) {
		r->scheduler_addr = schedulers->items[r->tries++].addr;
		r->scheduler = dial(r, r->scheduler_addr);
	}
	if (!r->scheduler) {
		relayed_abort(r);
		return;
	}
	/* The last one may just be busy, and gets as long as it would give the client. */
	const uint32_t timeout_ms =
		r->tries < schedulers->count ? DIAL_TIMEOUT_MS : HTTP_RECEIVE_TIMEOUT_MS;

	r->state = RELAYED_DIALING;
	r->challenge_received = 0;
	r->deadline_ms = uv_now(r->client->poll.loop) + timeout_ms;
	socket_await(r->scheduler, UV_WRITABLE);
}

/* These three return false if the scheduler is of no use. */

static bool greet(struct relayed *r)
{
	const uint8_t greeting = RELAY_GREETING;

	r->state = RELAYED_GREETED;
	socket_await(r->scheduler, UV_READABLE);
	return send(r->scheduler->fd, &greeting, 1, MSG_NOSIGNAL) == 1;
}

static bool introduce(struct relayed *r)
{
	struct relay_introduction introduction = {.names = bytes_str(r->relay->names)};

	strcpy(introduction.client, addr_ip_text(r->client_addr).s);
	if (relay_header_encode(&introduction, &r->challenge,
				r->relay->connections.settings->relay_key,
				&r->scheduler->output) != OK)
		return false;
	r->state = RELAYED_OPEN;
	note_activity(r);
	return true;
}

static bool read_challenge(struct relayed *r)
{
	const ssize_t len = recv(r->scheduler->fd, (uint8_t *)&r->challenge + r->challenge_received,
				 sizeof r->challenge - r->challenge_received, 0);

	if (len <= 0)
		return len < 0 && errno == EAGAIN;
	r->challenge_received += (size_t)len;
	if (r->challenge.greeting != RELAY_GREETING)
		return false;
	return r->challenge_received < sizeof r->challenge || introduce(r);
}

static void on_socket_event(uv_poll_t *poll, int error, int events)
{
	struct relay_socket *s = poll->data;
	struct relayed *r = s->owner;

	if (r->state == RELAYED_OPEN && error)
		relayed_abort(r);
	else if (r->state == RELAYED_OPEN)
		serve(s, events);
	else if (error || !(r->state == RELAYED_DIALING ? greet(r) : read_challenge(r)))
		dial_next(r);
}

static void adopt_client(void *context, int fd, struct addr client)
{
	struct relay *relay = context;
	struct relayed *r = must_calloc(1, sizeof *r);

	r->relay = relay;
	r->client_addr = client;
	r->client = socket_open(r, fd);
	if (!r->client) {
		free(r);
		return;
	}
	if (relay->count == relay->limit)
		relayed_abort(TAILQ_FIRST(&relay->list));
	TAILQ_INSERT_TAIL(&relay->list, r, entry);
	relay->count++;
	dial_next(r);
}

/* --- the whole relay --- */

static void on_sweep(uv_timer_t *timer)
{
	struct relay *relay = timer->data;

	for (struct relayed *r = TAILQ_FIRST(&relay->list), *next; r; r = next) {
		next = TAILQ_NEXT(r, entry);
		if (r->deadline_ms > uv_now(timer->loop))
			continue;
		if (r->state == RELAYED_OPEN)
			relayed_abort(r);
		else
			dial_next(r);
	}
}

static bool is_scheduler(const struct relay *relay, struct addr addr)
{
	for (uint32_t i = 0; i < relay->schedulers->count; i++)
		if (addr_equal(relay->schedulers->items[i].addr, addr))
			return true;
	return false;
}

void relay_follow_schedulers(struct relay *relay)
{
	for (struct relayed *r = TAILQ_FIRST(&relay->list), *next; r; r = next) {
		next = TAILQ_NEXT(r, entry);
		r->tries = 0; /* the positions have changed */
		if (is_scheduler(relay, r->scheduler_addr))
			continue;
		if (r->state == RELAYED_OPEN)
			relayed_abort(r);
		else
			dial_next(r);
	}
}

void relay_update_names(struct relay *relay)
{
	uint32_t omitted = 0;

	free(relay->names);
	relay->names = tls_collect_names(relay->connections.settings, &omitted);
}

void relay_start(struct relay *relay, uv_loop_t *loop, const struct https_settings *settings,
		 const struct https_schedulers *schedulers)
{
	*relay = (struct relay){.connections = {.settings = settings,
						.listener = HTTPS_LISTENER_FD,
						.hand_over = adopt_client,
						.hand_over_context = relay},
				.schedulers = schedulers};
	TAILQ_INIT(&relay->list);
	relay_update_names(relay);
	connections_start(&relay->connections, loop);
	/* That limit allows two descriptors each. A new connection has one, and a relayed one two. */
	relay->limit = (uint32_t)max_u64(relay->connections.limit / 2, 1);
	uv_timer_init(loop, &relay->sweep_timer);
	relay->sweep_timer.data = relay;
	uv_timer_start(&relay->sweep_timer, on_sweep, SWEEP_INTERVAL_MS, SWEEP_INTERVAL_MS);
}
