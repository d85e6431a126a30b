#include "test/unit/net/world_uv.h"

#include <sys/socket.h>
#include <sys/un.h>

#include "net/uv/stream.h"

static void client_reads_a_whole_chunk_without_waiting_for_the_loop(void **state)
{
	static uint8_t chunk[OUTPUT_CHUNK_MAX];
	struct world *w = world_open();
	struct streams *s = streams_open(&w->loop, (struct addr){0}, world_sink(w));
	struct sockaddr_un address = {.sun_family = AF_UNIX};
	char directory[] = "/tmp/witan-local-XXXXXX";
	const int fd = socket(AF_UNIX, SOCK_STREAM, 0);

	(void)state;
	assert_non_null(mkdtemp(directory));
	snprintf(address.sun_path, sizeof(address.sun_path), "%s/sock", directory);
	assert_int_equal(streams_listen_local(s, address.sun_path, true), 0);
	streams_start_accepting(s);
	assert_int_equal(connect(fd, (struct sockaddr *)&address, sizeof(address)), 0);
	const uint64_t conn = world_until(w, EVENT_ACCEPTED, 0)->stream.conn;

	stream_write(s, conn, bytes_of(chunk, sizeof(chunk)));
	stream_flush(s);
	assert_int_equal(recv(fd, chunk, sizeof(chunk), MSG_DONTWAIT), sizeof(chunk));
	close(fd);
	streams_close(s);
	world_close(w);
	assert_int_equal(rmdir(directory), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(client_reads_a_whole_chunk_without_waiting_for_the_loop),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
