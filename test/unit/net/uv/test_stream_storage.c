/* A stream takes the storage of output that its socket does not accept at once. The sanitizers check
 * that it is freed exactly once, however the stream ends. */
#include "test/unit/net/world_uv.h"

#include <poll.h>
#include <signal.h>
#include <sys/socket.h>

#include "core/machine/outbox.h"
#include "net/os/sockaddr.h"
#include "net/uv/stream.h"

#define BODY_LEN   (256u << 10)
#define BODY_COUNT 31u /* more than a socket holds, and less than CHANNEL_QUEUE_MAX */
#define SHORT_LEN  13u /* precedes each body, and has no storage */
#define TOTAL_LEN  (BODY_COUNT * (SHORT_LEN + BODY_LEN))

static struct {
	struct world *world;
	struct streams *streams;
	uint64_t conn;
	int peer_fd;
	uint8_t sent[TOTAL_LEN];
} f;

static void write_bodies(void)
{
	struct outbox *outbox = outbox_open();

	for (size_t i = 0; i < TOTAL_LEN; i++)
		f.sent[i] = (uint8_t)(i % 251);
	for (size_t i = 0; i < TOTAL_LEN; i += SHORT_LEN + BODY_LEN) {
		outbox_output(outbox, f.conn, bytes_of(f.sent + i, SHORT_LEN));
		outbox_output(outbox, f.conn, bytes_of(f.sent + i + SHORT_LEN, BODY_LEN));
	}
	for (size_t i = 0; i < outbox_count(outbox); i++) {
		const struct effect *effect = outbox_at(outbox, i);

		stream_write_stored(f.streams, f.conn, effect->stream.body, effect->storage);
	}
	stream_flush(f.streams);
	assert_null(outbox_at(outbox, outbox_count(outbox) - 1)->storage->data);
	outbox_close(outbox);
}

static int set_up(void **state)
{
	struct addr addr = addr_v4(127, 0, 0, 1, 0);
	const int buffer_len = 64 << 10;
	union sockaddr_any to;

	(void)state;
	f.world = world_open();
	f.streams = streams_open(&f.world->loop, addr, world_sink(f.world));
	assert_int_equal(streams_listen(f.streams, LISTENER_RPC, &addr), 0);
	streams_start_accepting(f.streams);
	const socklen_t to_len = sockaddr_from_addr(addr, &to);

	f.peer_fd = socket(AF_INET, SOCK_STREAM, 0);
	assert_int_equal(
		setsockopt(f.peer_fd, SOL_SOCKET, SO_RCVBUF, &buffer_len, sizeof(buffer_len)), 0);
	assert_int_equal(connect(f.peer_fd, &to.any, to_len), 0);
	f.conn = world_until(f.world, EVENT_ACCEPTED, 0)->stream.conn;
	write_bodies();
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
	streams_close(f.streams);
	world_close(f.world);
	if (f.peer_fd >= 0)
		close(f.peer_fd);
	return 0;
}

static void queued_output_outlives_its_outbox(void **state)
{
	static uint8_t received[TOTAL_LEN];
	struct pollfd readable = {.fd = f.peer_fd, .events = POLLIN};

	(void)state;
	for (size_t done = 0; done < TOTAL_LEN;) {
		uv_run(&f.world->loop, UV_RUN_NOWAIT);
		if (poll(&readable, 1, 10) == 0)
			continue;
		const ssize_t len = read(f.peer_fd, received + done, TOTAL_LEN - done);

		assert_true(len > 0);
		done += (size_t)len;
	}
	assert_memory_equal(received, f.sent, TOTAL_LEN);
}

static void a_reset_cancels_queued_output(void **state)
{
	(void)state;
	close(f.peer_fd);
	f.peer_fd = -1;
	assert_int_not_equal(world_until(f.world, EVENT_CLOSED, 0)->stream.err, OK);
}

static void an_overflow_cancels_queued_output(void **state)
{
	(void)state;
	stream_write(f.streams, f.conn, bytes_of(f.sent, TOTAL_LEN));
	stream_write(f.streams, f.conn, bytes_of(f.sent, TOTAL_LEN));
	stream_flush(f.streams);
	assert_int_equal(world_until(f.world, EVENT_CLOSED, 0)->stream.err, ERR_FULL);
}

int main(void)
{
#define T(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
	const struct CMUnitTest tests[] = {
		T(queued_output_outlives_its_outbox),
		T(a_reset_cancels_queued_output),
		T(an_overflow_cancels_queued_output),
	};

	signal(SIGPIPE, SIG_IGN);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
