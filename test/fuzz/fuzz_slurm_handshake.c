/* The handshake and the first messages between two ends of a Slurm job, through a relay that the input
 * controls. It passes bytes on in pieces, changes or drops them, and adds its own. An end may succeed
 * only with bytes that were not changed, and nothing may block. */
#include <signal.h>
#include <sodium.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "cli/slurm/runtime/connection.h"
#include "core/base/bytes_ops.h"
#include "core/base/must.h"

#define STREAM_MAX 4096u /* which a socket's buffer holds */
#define MESSAGE    BYTES("a message")

enum action { PASS, CHANGE, DROP, INSERT, ACTION_COUNT };

struct stream {
	uint8_t data[STREAM_MAX];
	size_t len;
};

struct end {
	struct slurm_handshake handshake;
	int relay_fd;
	struct stream sent, received; /* by this end */
	size_t relayed;               /* of `sent` */
};

int LLVMFuzzerInitialize(int *argc, char ***argv);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static const uint8_t key[SLURM_KEY_SIZE] = {1};

static void end_init(struct end *e, bool is_client)
{
	struct slurm_handshake *h = &e->handshake;
	int fds[2];

	must(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, fds) == 0);
	*e = (struct end){.relay_fd = fds[1]};
	slurm_handshake_init(h, fds[0]);
	if (!is_client)
		return;
	h->is_client = true;
	crypto_box_keypair(h->ours, h->secret);
	must(write(fds[0], h->ours, sizeof(h->ours)) == sizeof(h->ours));
}

static bool is_established(const struct end *e)
{
	return e->handshake.stage == SLURM_ESTABLISHED;
}

static bool has_input(int fd)
{
	return fd >= 0 && recv(fd, &(uint8_t){0}, 1, MSG_PEEK) > 0;
}

/* Once its handshake is complete, an end sends one message. */
static void deliver(struct end *e, struct bytes data)
{
	struct slurm_connection *c = &e->handshake.connection;

	if (c->fd < 0 || data.len == 0 || data.len > STREAM_MAX - e->received.len)
		return;
	if (write(e->relay_fd, data.data, data.len) != (ssize_t)data.len)
		return; /* too many small writes */
	memcpy(e->received.data + e->received.len, data.data, data.len);
	e->received.len += data.len;
	while (!is_established(e) && has_input(c->fd)) {
		const bool is_open = slurm_handshake_advance(&e->handshake, key);

		must(is_open == (c->fd >= 0));
		if (is_established(e))
			must(slurm_send(c, SLURM_INPUT, 7, MESSAGE));
	}
}

/* Take up to `len` bytes that the end has sent. */
static struct bytes take(struct end *e, size_t len)
{
	const ssize_t count =
		read(e->relay_fd, e->sent.data + e->sent.len, STREAM_MAX - e->sent.len);
	const size_t start = e->relayed;

	if (count > 0)
		e->sent.len += (size_t)count;
	e->relayed = len < e->sent.len - start ? start + len : e->sent.len;
	return bytes_of(e->sent.data + start, e->relayed - start);
}

/* Each step is a byte for the direction and the action, and one for the length or the change. */
static void relay(struct end ends[2], const uint8_t *data, size_t size)
{
	for (size_t i = 0; i + 2 <= size; i += 2) {
		struct end *from = &ends[data[i] % 2], *to = &ends[1 - data[i] % 2];
		const enum action action = (enum action)(data[i] / 2 % ACTION_COUNT);
		const uint8_t value = data[i + 1];

		if (action == PASS) {
			deliver(to, take(from, value));
		} else if (action == DROP) {
			(void)take(from, value);
		} else if (action == CHANGE) {
			const struct bytes byte = take(from, 1);

			if (byte.len > 0)
				deliver(to, bytes_of(&(uint8_t){byte.data[0] ^ value}, 1));
		} else if (value <= size - i - 2) {
			deliver(to, bytes_of(data + i + 2, value));
			i += value;
		}
	}
}

static bool has_received_all(const struct end *e, const struct end *peer)
{
	return e->received.len >= peer->sent.len &&
	       memcmp(e->received.data, peer->sent.data, peer->sent.len) == 0;
}

/* Returns whether the end has received its peer's message. */
static bool check_end(struct end *e, const struct end *peer)
{
	struct slurm_connection *c = &e->handshake.connection;
	struct slurm_message message;

	if (!is_established(e))
		return false;
	must(memcmp(e->handshake.theirs, peer->handshake.ours, SLURM_KEY_SIZE) == 0);
	if (!slurm_receive(c, &message))
		return false;
	must(has_received_all(e, peer));
	must(message.type == SLURM_INPUT && message.number == 7);
	must(bytes_equal(message.body, MESSAGE));
	must(!slurm_receive(c, &message)); /* as a replay would allow */
	return true;
}

int LLVMFuzzerInitialize(int *argc, char ***argv)
{
	(void)argc, (void)argv;
	must(sodium_init() >= 0);
	signal(SIGPIPE, SIG_IGN);
	return 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static struct end ends[2];

	end_init(&ends[0], true);
	end_init(&ends[1], false);
	relay(ends, data, size);
	for (int turn = 0; turn < 6; turn++) /* the rest passes unchanged */
		deliver(&ends[1 - turn % 2], take(&ends[turn % 2], STREAM_MAX));
	const bool is_intact =
		has_received_all(&ends[0], &ends[1]) && has_received_all(&ends[1], &ends[0]);
	const bool is_exact = ends[0].received.len == ends[1].sent.len &&
			      ends[1].received.len == ends[0].sent.len;

	for (int i = 0; i < 2; i++) {
		const bool has_message = check_end(&ends[i], &ends[1 - i]);

		must(has_message || !is_intact || !is_exact);
	}
	for (int i = 0; i < 2; i++) {
		slurm_close(&ends[i].handshake.connection);
		close(ends[i].relay_fd);
	}
	return 0;
}
