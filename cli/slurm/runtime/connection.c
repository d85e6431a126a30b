/* Message framing and the handshake. */
#include "cli/slurm/runtime/connection.h"

#include <errno.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cli/base/clock.h"
#include "cli/base/retry.h"
#include "core/base/must.h"
#include "core/os/fd.h"
#include "net/os/sockaddr.h"

#define VERSION        1u
#define LENGTH_SIZE    4u
#define HEADER_SIZE    5u
#define EMPTY_BOX_SIZE (crypto_secretbox_MACBYTES + HEADER_SIZE)
#define BOX_MAX        (16u << 20) /* above what execve() takes */
#define CONNECT_MS     60000

void slurm_close(struct slurm_connection *c)
{
	fd_close(c->fd);
	c->fd = -1;
	buffer_fini(&c->in);
}

static bool close_and_fail(struct slurm_connection *c)
{
	slurm_close(c);
	return false;
}

static bool reject(struct slurm_connection *c)
{
	errno = EBADMSG;
	return close_and_fail(c);
}

static bool read_exactly(int fd, uint8_t *out, size_t len)
{
	while (len > 0) {
		const ssize_t count = read(fd, out, len);

		if (count < 0 && errno == EINTR)
			continue;
		if (count == 0)
			errno = ECONNRESET;
		if (count <= 0)
			return false;
		out += count;
		len -= (size_t)count;
	}
	return true;
}

bool slurm_send(struct slurm_connection *c, enum slurm_message_type type, uint32_t number,
		struct bytes body)
{
	const size_t box_size = EMPTY_BOX_SIZE + body.len;
	uint8_t nonce[crypto_secretbox_NONCEBYTES] = {0};
	uint8_t *frame = must_malloc(LENGTH_SIZE + box_size);
	uint8_t *plain = frame + LENGTH_SIZE + crypto_secretbox_MACBYTES;

	put_u32(frame, (uint32_t)box_size);
	plain[0] = (uint8_t)type;
	put_u32(plain + 1, number);
	if (body.len > 0)
		memcpy(plain + HEADER_SIZE, body.data, body.len);
	put_u64(nonce, c->sent++);
	crypto_secretbox_easy(frame + LENGTH_SIZE, plain, HEADER_SIZE + body.len, nonce,
			      c->send_key);
	const bool ok = fd_write_all(c->fd, bytes_of(frame, LENGTH_SIZE + box_size));

	free(frame);
	return ok || close_and_fail(c);
}

/* Decrypts in place. */
static bool open_box(struct slurm_connection *c, uint8_t *box, uint32_t size,
		     struct slurm_message *out)
{
	uint8_t nonce[crypto_secretbox_NONCEBYTES] = {0};

	put_u64(nonce, c->received++);
	if (crypto_secretbox_open_easy(box, box, size, nonce, c->receive_key) != 0)
		return reject(c);
	*out = (struct slurm_message){box[0], get_u32(box + 1),
				      bytes_of(box + HEADER_SIZE, size - EMPTY_BOX_SIZE)};
	return true;
}

bool slurm_receive(struct slurm_connection *c, struct slurm_message *out)
{
	uint8_t length[LENGTH_SIZE];

	if (!read_exactly(c->fd, length, sizeof(length)))
		return close_and_fail(c);
	const uint32_t size = get_u32(length);
	uint8_t *box = size >= EMPTY_BOX_SIZE ? buffer_reserve(&c->in, size) : NULL;

	if (!box)
		return reject(c);
	if (!read_exactly(c->fd, box, size))
		return close_and_fail(c);
	return open_box(c, box, size, out);
}

void slurm_set_timeout(const struct slurm_connection *c, int seconds)
{
	const struct timeval timeout = {.tv_sec = seconds};

	(void)setsockopt(c->fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof(timeout));
	(void)setsockopt(c->fd, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof(timeout));
}

/* --- The handshake. Its writes cannot block: together they are below 100 bytes. --- */

static void derive_key(uint8_t *out, const uint8_t *key, const uint8_t *sender,
		       const uint8_t *receiver, bool is_client)
{
	uint8_t input[2 * SLURM_KEY_SIZE + 1] = {is_client};

	memcpy(input + 1, sender, SLURM_KEY_SIZE);
	memcpy(input + 1 + SLURM_KEY_SIZE, receiver, SLURM_KEY_SIZE);
	crypto_generichash(out, SLURM_KEY_SIZE, input, sizeof(input), key, SLURM_KEY_SIZE);
}

static void mix_into_key(uint8_t *key, const uint8_t *secret)
{
	uint8_t mixed[SLURM_KEY_SIZE];

	crypto_generichash(mixed, sizeof(mixed), secret, SLURM_KEY_SIZE, key, SLURM_KEY_SIZE);
	memcpy(key, mixed, sizeof(mixed));
}

static bool send_public_key(struct slurm_handshake *h)
{
	(void)setsockopt(h->connection.fd, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
	crypto_box_keypair(h->ours, h->secret);
	if (!fd_write_all(h->connection.fd, bytes_of(h->ours, sizeof(h->ours))))
		return close_and_fail(&h->connection);
	return true;
}

static bool handle_public_key(struct slurm_handshake *h, const uint8_t *key)
{
	struct slurm_connection *c = &h->connection;

	memcpy(h->theirs, h->in, sizeof(h->theirs));
	if (!h->is_client && !send_public_key(h))
		return false;
	derive_key(c->send_key, key, h->ours, h->theirs, h->is_client);
	derive_key(c->receive_key, key, h->theirs, h->ours, !h->is_client);
	h->stage = SLURM_AWAITS_GREETING;
	return slurm_send(c, SLURM_JOIN, VERSION, BYTES(""));
}

static bool use_ephemeral_keys(struct slurm_handshake *h)
{
	struct slurm_connection *c = &h->connection;
	uint8_t shared[SLURM_KEY_SIZE];

	if (crypto_scalarmult(shared, h->secret, h->theirs) != 0)
		return reject(c);
	mix_into_key(c->send_key, shared);
	mix_into_key(c->receive_key, shared);
	sodium_memzero(shared, sizeof(shared));
	sodium_memzero(h->secret, sizeof(h->secret));
	return true;
}

/* The confirmation tells the client that the server will no longer drop the connection. */
static bool handle_empty_message(struct slurm_handshake *h)
{
	struct slurm_connection *c = &h->connection;
	struct slurm_message message;

	if (get_u32(h->in) != EMPTY_BOX_SIZE)
		return reject(c);
	if (!open_box(c, h->in + LENGTH_SIZE, EMPTY_BOX_SIZE, &message))
		return false;
	if (message.number < VERSION)
		return reject(c);
	if (h->stage == SLURM_AWAITS_CONFIRMATION) {
		h->stage = SLURM_ESTABLISHED;
		return true;
	}
	if (!use_ephemeral_keys(h))
		return false;
	h->stage = h->is_client ? SLURM_AWAITS_CONFIRMATION : SLURM_ESTABLISHED;
	return h->is_client || slurm_send(c, SLURM_JOIN, VERSION, BYTES(""));
}

void slurm_handshake_init(struct slurm_handshake *h, int fd)
{
	*h = (struct slurm_handshake){.connection.fd = fd};
	buffer_init(&h->connection.in, BOX_MAX);
}

bool slurm_handshake_advance(struct slurm_handshake *h, const uint8_t *key)
{
	const bool awaits_key = h->stage == SLURM_AWAITS_PUBLIC_KEY;
	const size_t wanted = awaits_key ? SLURM_KEY_SIZE : LENGTH_SIZE + EMPTY_BOX_SIZE;
	const ssize_t count =
		recv(h->connection.fd, h->in + h->in_len, wanted - h->in_len, MSG_DONTWAIT);

	if (count < 0 && (errno == EAGAIN || errno == EINTR))
		return true;
	if (count == 0)
		errno = ECONNRESET;
	if (count <= 0)
		return close_and_fail(&h->connection);
	h->in_len += (size_t)count;
	if (h->in_len < wanted)
		return true;
	h->in_len = 0;
	return awaits_key ? handle_public_key(h, key) : handle_empty_message(h);
}

static bool connect_once(struct slurm_handshake *h, struct addr address, const uint8_t *key)
{
	const int64_t deadline_ms = monotonic_ms() + SLURM_HANDSHAKE_MS;
	struct slurm_connection *c = &h->connection;
	union sockaddr_any to;
	const socklen_t len = sockaddr_from_addr(address, &to);

	slurm_handshake_init(h, socket(to.any.sa_family, SOCK_STREAM | SOCK_CLOEXEC, 0));
	h->is_client = true;
	if (c->fd < 0)
		return false;
	slurm_set_timeout(c, SLURM_HANDSHAKE_MS / 1000);
	if (connect(c->fd, &to.any, len) != 0) {
		errno = errno == EINPROGRESS ? ETIMEDOUT : errno;
		return close_and_fail(c);
	}
	slurm_set_timeout(c, 0); /* the director ends a job that loses a node */
	if (!send_public_key(h))
		return false;
	while (h->stage != SLURM_ESTABLISHED) {
		const int64_t left_ms = deadline_ms - monotonic_ms();

		if (left_ms <= 0) {
			errno = ETIMEDOUT;
			return close_and_fail(c);
		}
		poll(&(struct pollfd){.fd = c->fd, .events = POLLIN}, 1, (int)left_ms);
		if (!slurm_handshake_advance(h, key))
			return false;
	}
	return true;
}

bool slurm_try_connect(struct slurm_connection *c, struct addr address, const uint8_t *key)
{
	struct slurm_handshake h;
	const bool is_connected = connect_once(&h, address, key);

	*c = h.connection;
	return is_connected;
}

bool slurm_connect(struct slurm_connection *c, struct addr address, const uint8_t *key)
{
	struct retry retry = retry_within(RETRY_REQUEST, CONNECT_MS);
	bool is_connected;

	do
		is_connected = slurm_try_connect(c, address, key);
	while (!is_connected && (errno == ECONNRESET || errno == EPIPE || errno == ETIMEDOUT) &&
	       retry_wait(&retry));
	return is_connected;
}
