/* RPC client for a node on another machine. */
#include "cli/client/remote.h"

#include <errno.h>
#include <netdb.h>
#include <poll.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "cli/base/clock.h"
#include "core/base/must.h"
#include "core/base/text.h"
#include "core/os/fd.h"
#include "core/proto/node_info.h"
#include "net/os/sockaddr.h"

#define READ_CHUNK       65536u
#define WRITE_TIMEOUT_MS 2000 /* one request fits the socket buffer */

/* Returns false if `fd` is not ready by the deadline. */
static bool wait_ready(int fd, short events, int64_t deadline_ms)
{
	for (;;) {
		int64_t remaining_ms = deadline_ms - monotonic_ms();
		struct pollfd poll_fd = {.fd = fd, .events = events};
		int ready = poll(&poll_fd, 1, remaining_ms > 0 ? (int)remaining_ms : 0);

		if (ready < 0 && errno == EINTR && remaining_ms > 0)
			continue;
		return ready > 0;
	}
}

uint32_t remote_resolve(const char *text, uint16_t port, struct addr *out, uint32_t max)
{
	struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_ADDRCONFIG};
	struct addrinfo *found = NULL;
	char host[CONFIG_HOST_MAX + 1];

	must(max > 0);
	if (addr_parse(text, port, out) == OK)
		return 1;
	const char *colon = strrchr(text, ':');
	size_t len = colon ? (size_t)(colon - text) : strlen(text);
	uint64_t parsed_port = port;
	if (len == 0 || len >= sizeof(host) ||
	    (colon && (text_to_u64(colon + 1, &parsed_port) != OK || parsed_port < 1 ||
		       parsed_port > 65535)))
		return 0;
	snprintf(host, sizeof(host), "%.*s", (int)len, text);
	if (getaddrinfo(host, NULL, &hints, &found) != 0)
		return 0;
	const uint32_t count = sockaddr_sample(found, (uint16_t)parsed_port, out, max);
	freeaddrinfo(found);
	return count;
}

/* Connect from the private address, as a node would. If that address is no longer local, the bind
 * fails and the kernel chooses the source. */
static void bind_source(int fd, struct addr from)
{
	union sockaddr_any source;
	socklen_t len = sockaddr_from_addr(addr_with_port(from, 0), &source);

	(void)bind(fd, &source.any, len);
}

static enum err wait_connected(int fd, int64_t deadline_ms)
{
	int socket_error = 0;
	socklen_t len = sizeof(socket_error);

	if (!wait_ready(fd, POLLOUT, deadline_ms))
		return ERR_TIMEOUT;
	if (getsockopt(fd, SOL_SOCKET, SO_ERROR, &socket_error, &len) < 0)
		socket_error = errno;
	return err_from_socket_errno(socket_error);
}

/* Sets *fd to the connected socket, or to -1 on failure. */
static enum connect_result connect_to(struct addr from, struct addr to, int64_t deadline_ms,
				      int *fd)
{
	union sockaddr_any address;
	socklen_t len = sockaddr_from_addr(to, &address);

	*fd = socket(address.any.sa_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	if (*fd < 0)
		return connect_result_of_dial(err_from_dial_errno(errno));
	if (from.family == to.family)
		bind_source(*fd, from);
	const bool is_started = connect(*fd, &address.any, len) == 0 || errno == EINPROGRESS;
	const enum err err =
		is_started ? wait_connected(*fd, deadline_ms) : err_from_dial_errno(errno);

	if (err != OK) {
		close(*fd);
		*fd = -1;
	}
	return connect_result_of_dial(err);
}

enum connect_result remote_probe(struct addr to, int timeout_ms)
{
	int fd;
	enum connect_result result =
		connect_to((struct addr){0}, to, monotonic_ms() + timeout_ms, &fd);

	fd_close(fd);
	return result;
}

static bool write_all(struct remote *r, struct bytes data, int64_t deadline_ms)
{
	while (data.len) {
		ssize_t n = write(r->fd, data.data, data.len);
		if (n < 0 && (errno == EINTR || errno == EAGAIN)) {
			if (!wait_ready(r->fd, POLLOUT, deadline_ms))
				return false;
			continue;
		}
		if (n <= 0)
			return false;
		data = bytes_of(data.data + n, data.len - (size_t)n);
	}
	return true;
}

/* Read until the handshake completes or a frame arrives. Returns CHANNEL_GOT_ERROR if the
 * connection fails or the deadline passes; *timed_out distinguishes the two. */
static enum channel_result read_channel(struct remote *r, struct frame *frame, int64_t deadline_ms,
					bool *timed_out)
{
	*timed_out = false;
	for (;;) {
		struct bytes unread =
			bytes_of(r->in.data + r->in_consumed, r->in.len - r->in_consumed);
		AUTO_BUFFER out = BUFFER_INIT(CHANNEL_HANDSHAKE_MAX + READ_CHUNK);
		enum channel_result status = channel_receive(&r->channel, &unread, &out, frame);
		r->in_consumed = r->in.len - unread.len;
		if (!write_all(r, buffer_bytes(&out), deadline_ms))
			return CHANNEL_GOT_ERROR;
		if (status != CHANNEL_NEED_MORE)
			return status;
		must(unread.len == 0);
		buffer_clear(&r->in);
		r->in_consumed = 0;
		if (!wait_ready(r->fd, POLLIN, deadline_ms)) {
			*timed_out = true;
			return CHANNEL_GOT_ERROR;
		}
		uint8_t *space = buffer_reserve(&r->in, READ_CHUNK);
		must(space);
		ssize_t n = read(r->fd, space, READ_CHUNK);
		if (n < 0 && (errno == EINTR || errno == EAGAIN))
			continue;
		if (n <= 0)
			return CHANNEL_GOT_ERROR;
		r->in.len += (size_t)n;
	}
}

static void init_remote(struct remote *r, const struct keyring *keyring,
			const struct identity *identity, struct addr to)
{
	uint8_t seed[32];

	*r = (struct remote){.fd = -1, .addr = to};
	buffer_init(&r->in, FRAME_MAX + READ_CHUNK);
	if (identity) {
		r->identity = *identity;
	} else {
		randombytes_buf(seed, sizeof(seed));
		identity_from_seed(&r->identity, seed);
		sodium_memzero(seed, sizeof(seed));
	}
	must_ok(channel_self_init(&r->self, &r->identity, keyring));
}

static bool send_hello(struct remote *r, uint8_t purpose, int64_t deadline_ms)
{
	/* The handshake has no client role, so present this process as a worker. */
	struct hello hello = {.purpose = purpose, .roles = ROLE_WORKER, .boot = 1};
	uint8_t ephemeral[32];
	AUTO_BUFFER out = BUFFER_INIT(CHANNEL_HANDSHAKE_MAX);

	randombytes_buf(ephemeral, sizeof(ephemeral));
	must_ok(channel_dial(&r->channel, &r->self, &hello, ephemeral, &out));
	sodium_memzero(ephemeral, sizeof(ephemeral));
	return write_all(r, buffer_bytes(&out), deadline_ms);
}

static enum connect_result dial(struct remote *r, uint8_t purpose, struct addr from, int timeout_ms)
{
	int64_t deadline_ms = monotonic_ms() + timeout_ms;
	struct frame frame;
	bool timed_out = false;
	enum connect_result result = connect_to(from, r->addr, deadline_ms, &r->fd);

	if (result == CONNECT_OK &&
	    (!send_hello(r, purpose, deadline_ms) ||
	     read_channel(r, &frame, deadline_ms, &timed_out) != CHANNEL_HANDSHAKE_DONE))
		result = timed_out ? CONNECT_HANDSHAKE_TIMEOUT
				   : connect_result_of_handshake(r->channel.err);
	if (result != CONNECT_OK)
		remote_close(r);
	return result;
}

enum connect_result remote_open(struct remote *r, const struct keyring *keyring, struct addr from,
				struct addr to, int timeout_ms)
{
	init_remote(r, keyring, NULL, to);
	return dial(r, PURPOSE_RPC, from, timeout_ms);
}

enum connect_result remote_open_enrolment(struct remote *r, const struct invite *invite,
					  const struct identity *identity, struct addr from,
					  struct addr to, int timeout_ms)
{
	init_remote(r, &invite->ring, identity, to);
	r->trust.mode = TRUST_SECURE;
	memcpy(r->trust.ca_key, invite->ca_key, sizeof(r->trust.ca_key));
	r->self.trust = &r->trust;
	r->self.enrol_with_workers = identity == NULL;
	return dial(r, PURPOSE_ENROL, from, timeout_ms);
}

void remote_close(struct remote *r)
{
	fd_close(r->fd);
	r->fd = -1;
	channel_fini(&r->channel);
	channel_self_fini(&r->self);
	identity_wipe(&r->identity);
	buffer_fini(&r->in);
}

bool remote_send(struct remote *r, enum rpc_method method, struct id node, struct bytes arguments)
{
	struct rpc_request request = {.method = (uint8_t)method,
				      .node = node,
				      .uid = (uint32_t)geteuid(),
				      .arguments = arguments,
				      .typed_cells = true};
	AUTO_BUFFER body = BUFFER_INIT(READ_CHUNK);
	AUTO_BUFFER out = BUFFER_INIT(2 * READ_CHUNK);

	must_ok(rpc_request_encode(&request, &body));
	struct frame frame = {.type = FRAME_REQUEST,
			      .request_id = ++r->last_request_id,
			      .body = buffer_bytes(&body)};
	must_ok(channel_send(&r->channel, &frame, &out));
	return r->fd >= 0 && write_all(r, buffer_bytes(&out), monotonic_ms() + WRITE_TIMEOUT_MS);
}

int remote_call(struct remote *r, enum rpc_method method, struct id node, struct bytes arguments,
		int timeout_ms, struct buffer *body)
{
	if (!remote_send(r, method, node, arguments)) {
		snprintf(r->error, sizeof(r->error), "the connection was closed");
		return EXIT_UNAVAILABLE;
	}
	return remote_receive(r, timeout_ms, body);
}

bool remote_call_once(const struct keyring *keyring, struct addr addr, enum rpc_method method,
		      struct bytes arguments, int timeout_ms, struct buffer *body)
{
	struct remote remote;

	if (remote_open(&remote, keyring, (struct addr){0}, addr, timeout_ms) != CONNECT_OK)
		return false;
	const int code = remote_call(&remote, method, id_none, arguments, timeout_ms, body);

	remote_close(&remote);
	return code == EXIT_OK;
}

int remote_receive(struct remote *r, int timeout_ms, struct buffer *body)
{
	int64_t deadline_ms = monotonic_ms() + timeout_ms;
	struct frame frame;
	struct rpc_response response;
	bool timed_out = false;

	snprintf(r->error, sizeof(r->error), "the connection was closed");
	while (read_channel(r, &frame, deadline_ms, &timed_out) == CHANNEL_GOT_FRAME) {
		if (frame.type != FRAME_RESPONSE || frame.request_id != r->last_request_id ||
		    rpc_response_decode(frame.body, &response) != OK)
			continue;
		snprintf(r->error, sizeof(r->error), "%.*s", BYTES_ARG(response.error));
		if (response.code == EXIT_OK && buffer_append(body, response.body) != OK)
			return EXIT_ERROR;
		return response.code;
	}
	if (timed_out)
		snprintf(r->error, sizeof(r->error), "no answer after %d s", timeout_ms / 1000);
	return timed_out ? EXIT_TIMEOUT : EXIT_UNAVAILABLE;
}
