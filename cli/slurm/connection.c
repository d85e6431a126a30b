/* Sockets, the handshake and message framing. */
#include "cli/slurm/connection.h"

#include <errno.h>
#include <netinet/tcp.h>
#include <sodium.h>
#include <string.h>
#include <unistd.h>

#include "core/base/bytes_ops.h"
#include "core/base/must.h"
#include "core/os/fd.h"
#include "net/os/sockaddr.h"

#define CHALLENGE_SIZE 32u
#define HEADER_SIZE    5u
#define EMPTY_BOX_SIZE (crypto_secretbox_MACBYTES + HEADER_SIZE)
#define BOX_MAX        (16u << 20) /* above what execve() takes */
#define HANDSHAKE_S    20

void slurm_close(struct slurm_connection *c)
{
	if (c->fd >= 0)
		fd_close(c->fd);
	c->fd = -1;
	buffer_fini(&c->in);
}

static bool close_and_fail(struct slurm_connection *c)
{
	slurm_close(c);
	return false;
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
	struct buffer out;

	buffer_init(&out, 4 + box_size);
	uint8_t *frame = buffer_reserve(&out, 4 + box_size);

	must(frame);
	uint8_t *plain = frame + 4 + crypto_secretbox_MACBYTES;

	put_u32(frame, (uint32_t)box_size);
	plain[0] = (uint8_t)type;
	put_u32(plain + 1, number);
	if (body.len > 0)
		memcpy(plain + HEADER_SIZE, body.data, body.len);
	put_u64(nonce, c->sent++);
	crypto_secretbox_easy(frame + 4, plain, HEADER_SIZE + body.len, nonce, c->send_key);
	const bool ok = fd_write_all(c->fd, bytes_of(frame, 4 + box_size));

	buffer_fini(&out);
	return ok || close_and_fail(c);
}

bool slurm_receive(struct slurm_connection *c, struct slurm_message *out)
{
	uint8_t nonce[crypto_secretbox_NONCEBYTES] = {0}, length[4];

	if (!read_exactly(c->fd, length, sizeof(length)))
		return close_and_fail(c);
	const uint32_t size = get_u32(length);
	const bool is_valid = size >= EMPTY_BOX_SIZE && (c->received > 0 || size == EMPTY_BOX_SIZE);
	uint8_t *box = is_valid ? buffer_reserve(&c->in, size) : NULL;

	if (box && !read_exactly(c->fd, box, size))
		return close_and_fail(c);
	put_u64(nonce, c->received++);
	if (!box || crypto_secretbox_open_easy(box, box, size, nonce, c->receive_key) != 0) {
		errno = EBADMSG;
		return close_and_fail(c);
	}
	*out = (struct slurm_message){box[0], get_u32(box + 1),
				      bytes_of(box + HEADER_SIZE, size - EMPTY_BOX_SIZE)};
	return true;
}

static void set_option(int fd, int level, int name, int value)
{
	(void)setsockopt(fd, level, name, &value, sizeof(value));
}

static void set_timeouts(int fd, time_t seconds)
{
	const struct timeval timeout = {.tv_sec = seconds};

	(void)setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof(timeout));
	(void)setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof(timeout));
}

static void derive_key(uint8_t *out, const uint8_t *key, const uint8_t *sender,
		       const uint8_t *receiver, bool is_client)
{
	uint8_t input[2 * CHALLENGE_SIZE + 1] = {is_client};

	memcpy(input + 1, sender, CHALLENGE_SIZE);
	memcpy(input + 1 + CHALLENGE_SIZE, receiver, CHALLENGE_SIZE);
	crypto_generichash(out, SLURM_KEY_SIZE, input, sizeof(input), key, SLURM_KEY_SIZE);
}

static bool shake_hands(struct slurm_connection *c, const uint8_t *key, bool is_client)
{
	uint8_t ours[CHALLENGE_SIZE], theirs[CHALLENGE_SIZE];
	struct slurm_message proof;

	set_option(c->fd, IPPROTO_TCP, TCP_NODELAY, 1);
	randombytes_buf(ours, sizeof(ours));
	if (!fd_write_all(c->fd, bytes_of(ours, sizeof(ours))) ||
	    !read_exactly(c->fd, theirs, sizeof(theirs)))
		return close_and_fail(c);
	derive_key(c->send_key, key, ours, theirs, is_client);
	derive_key(c->receive_key, key, theirs, ours, !is_client);
	if (!slurm_send(c, SLURM_JOIN, 0, BYTES("")) || !slurm_receive(c, &proof))
		return false;
	set_timeouts(c->fd, 0); /* the director ends a job that loses a node */
	return true;
}

static void attach(struct slurm_connection *c, int fd)
{
	*c = (struct slurm_connection){.fd = fd};
	buffer_init(&c->in, BOX_MAX);
	set_timeouts(fd, HANDSHAKE_S);
}

bool slurm_accept(struct slurm_connection *c, int fd, const uint8_t *key)
{
	attach(c, fd);
	return shake_hands(c, key, false);
}

bool slurm_connect(struct slurm_connection *c, struct addr address, const uint8_t *key)
{
	union sockaddr_any to;
	const socklen_t len = sockaddr_from_addr(address, &to);

	attach(c, socket(to.any.sa_family, SOCK_STREAM | SOCK_CLOEXEC, 0));
	if (c->fd < 0 || connect(c->fd, &to.any, len) != 0)
		return close_and_fail(c);
	return shake_hands(c, key, true);
}

int slurm_listen(struct addr *address)
{
	union sockaddr_any local;
	socklen_t len = sockaddr_from_addr(*address, &local);
	const int fd = socket(local.any.sa_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

	if (fd < 0)
		return -1;
	set_option(fd, SOL_SOCKET, SO_REUSEADDR, 1);
	if (bind(fd, &local.any, len) != 0 || listen(fd, SOMAXCONN) != 0 ||
	    getsockname(fd, &local.any, &len) != 0) {
		fd_close(fd);
		return -1;
	}
	*address = sockaddr_to_addr(&local.any);
	return fd;
}
