/* Loops around read() and write(). */
#include "core/os/fd.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

static ssize_t read_some(int fd, void *out, size_t size)
{
	ssize_t n;

	do
		n = read(fd, out, size);
	while (n < 0 && errno == EINTR);
	return n;
}

bool fd_write_all(int fd, struct bytes data)
{
	while (data.len > 0) {
		const ssize_t n = write(fd, data.data, data.len);

		if (n < 0 && errno == EINTR)
			continue;
		if (n == 0)
			errno = EIO;
		if (n <= 0)
			return false;
		data = bytes_of(data.data + n, data.len - (size_t)n);
	}
	return true;
}

bool fd_read_all(int fd, struct buffer *out)
{
	uint8_t chunk[4096];
	ssize_t n;

	while ((n = read_some(fd, chunk, sizeof(chunk))) > 0) {
		if (buffer_append(out, bytes_of(chunk, (size_t)n)) != OK) {
			errno = EFBIG;
			return false;
		}
	}
	return n == 0;
}

void fd_close(int fd)
{
	const int saved_errno = errno;

	if (fd >= 0)
		close(fd);
	errno = saved_errno;
}

ssize_t read_file_start(const char *path, char *out, size_t size)
{
	const int fd = open(path, O_RDONLY | O_CLOEXEC);
	size_t len = 0;
	ssize_t n;

	if (fd < 0)
		return -1;
	while (len < size && (n = read_some(fd, out + len, size - len)) > 0)
		len += (size_t)n;
	close(fd);
	return (ssize_t)len;
}

bool read_file_string(const char *path, char *out, size_t size)
{
	const ssize_t len = read_file_start(path, out, size - 1);

	out[len > 0 ? len : 0] = '\0';
	return len >= 0;
}
