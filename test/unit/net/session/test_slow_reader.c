/* When a session ends, a connection is unfinished only while the kernel holds data for its reader. */
#include <linux/sockios.h>
#include <netinet/in.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include <cmocka.h>

#include "core/os/fd.h"
#include "net/session/channels.h"

static uint8_t block[4096];

static void ignore_record(void *context, const struct record *record)
{
	(void)context;
	(void)record;
}

/* Returns the other end. */
static int connect_on_loopback(int fd)
{
	struct sockaddr_in address = {.sin_family = AF_INET,
				      .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	socklen_t len = sizeof(address);
	AUTO_FD listener = socket(AF_INET, SOCK_STREAM, 0);

	assert_int_equal(bind(listener, (struct sockaddr *)&address, len), 0);
	assert_int_equal(listen(listener, 1), 0);
	assert_int_equal(getsockname(listener, (struct sockaddr *)&address, &len), 0);
	assert_int_equal(connect(fd, (struct sockaddr *)&address, len), 0);
	return accept(listener, NULL, NULL);
}

static ssize_t fill_socket(int fd)
{
	ssize_t size = 0, len;

	while ((len = send(fd, block, sizeof(block), MSG_DONTWAIT)) > 0)
		size += len;
	return size;
}

static void read_exactly(int fd, ssize_t size)
{
	while (size > 0) {
		const ssize_t len = recv(fd, block, sizeof(block), 0);

		assert_true(len > 0);
		size -= len;
	}
}

/* qemu-user does not pass this request on to the kernel. */
static bool can_count_unsent_bytes(int fd)
{
	int len = 0;

	return ioctl(fd, SIOCOUTQNSD, &len) == 0;
}

static void reader_that_catches_up_has_lost_nothing(void **state)
{
	static struct channels channels;
	uint8_t reset[RECORD_HEADER_LEN] = {0};
	const struct session_segment segment = {.data = bytes_of(reset, sizeof(reset))};
	AUTO_FD reader = socket(AF_INET, SOCK_STREAM, 0);
	const int fd = connect_on_loopback(reader);
	const ssize_t size = fill_socket(fd);

	(void)state;
	if (!can_count_unsent_bytes(fd))
		skip();
	channels_init(&channels, (struct channels_owner){.handle = ignore_record});
	assert_non_null(channels_add_duplex(&channels, 0, CHANNEL_SOCKET, fd));
	record_encode_header(&(struct record){.type = RECORD_RESET, .value = RESET_BY_SESSION_END},
			     reset);
	assert_true(channels_receive(&channels, &segment));
	assert_int_equal(channels_count_unfinished(&channels), 1);
	read_exactly(reader, size);
	assert_int_equal(channels_count_unfinished(&channels), 0);
	channels_fini(&channels);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(reader_that_catches_up_has_lost_nothing)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
