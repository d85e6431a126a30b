#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <errno.h>
#include <stdio.h>
#include <sys/mman.h>
#include <unistd.h>

#include "core/os/fd.h"

static int file_with(struct bytes content)
{
	const int fd = memfd_create("test", MFD_CLOEXEC);

	assert_true(fd_write_all(fd, content));
	assert_int_equal(lseek(fd, 0, SEEK_SET), 0);
	return fd;
}

static void reads_up_to_the_limit_of_the_buffer(void **state)
{
	static const uint8_t content[10000] = {[9999] = 1};
	const int fd = file_with(bytes_of(content, sizeof(content)));
	struct buffer out;

	(void)state;
	buffer_init(&out, sizeof(content));
	assert_true(fd_read_all(fd, &out));
	assert_true(bytes_equal(buffer_bytes(&out), bytes_of(content, sizeof(content))));
	assert_int_equal(lseek(fd, 0, SEEK_SET), 0);
	assert_false(fd_read_all(fd, &out));
	assert_int_equal(errno, EFBIG);
	buffer_fini(&out);
	close(fd);
}

static void errors_set_errno_and_close_keeps_it(void **state)
{
	(void)state;
	assert_false(fd_write_all(-1, BYTES("x")));
	assert_int_equal(errno, EBADF);
	errno = ENOSPC;
	fd_close(-1);
	assert_int_equal(errno, ENOSPC);
}

static void string_is_always_terminated(void **state)
{
	const int fd = file_with(BYTES("abcdef"));
	char path[32], text[4];

	(void)state;
	snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
	assert_true(read_file_string(path, text, sizeof(text)));
	assert_string_equal(text, "abc");
	close(fd);
	assert_false(read_file_string(path, text, sizeof(text)));
	assert_string_equal(text, "");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(reads_up_to_the_limit_of_the_buffer),
		cmocka_unit_test(errors_set_errno_and_close_keeps_it),
		cmocka_unit_test(string_is_always_terminated),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
