/* Loops around read() and write(), and other calls on descriptors. */
#include "core/os/fd.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <sys/resource.h>
#include <unistd.h>

#include "core/base/bytes_ops.h"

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

bool fd_send_all(int socket, struct bytes data)
{
	while (data.len > 0) {
		const ssize_t sent = send(socket, data.data, data.len, MSG_NOSIGNAL);

		if (sent < 0 && errno != EINTR)
			return false;
		if (sent > 0)
			data = bytes_of(data.data + sent, data.len - (size_t)sent);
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

void fd_close_at(const int *fd)
{
	fd_close(*fd);
}

int fd_move_up(int fd, int min)
{
	const int moved = fd < 0 ? -1 : fcntl(fd, F_DUPFD_CLOEXEC, min);

	fd_close(fd);
	return moved;
}

uint64_t fd_raise_limit(void)
{
	struct rlimit files;

	if (getrlimit(RLIMIT_NOFILE, &files) != 0)
		return 0;
	files.rlim_cur = files.rlim_max;
	(void)setrlimit(RLIMIT_NOFILE, &files);
	return files.rlim_max;
}

uid_t fd_peer_uid(int fd)
{
	struct ucred peer;
	socklen_t len = sizeof(peer);

	return getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &len) == 0 ? peer.uid : (uid_t)-1;
}

ssize_t fd_send(int socket, struct msghdr message, const int *fds, size_t count, int flags)
{
	alignas(struct cmsghdr) char control[CMSG_SPACE(253 * sizeof(int))] = {0};
	const struct cmsghdr header = {CMSG_LEN(count * sizeof(int)), SOL_SOCKET, SCM_RIGHTS};

	if (count > 0) {
		memcpy(control, &header, sizeof(header));
		memcpy(control + CMSG_LEN(0), fds, count * sizeof(int));
		message.msg_control = control;
		message.msg_controllen = CMSG_SPACE(count * sizeof(int));
	}
	return sendmsg(socket, &message, flags | MSG_NOSIGNAL);
}

bool file_read_at(int directory, const char *name, struct buffer *out)
{
	AUTO_FD fd = openat(directory, name, O_RDONLY | O_NONBLOCK | O_CLOEXEC);

	return fd >= 0 && fd_read_all(fd, out);
}

ssize_t read_file_start(const char *path, char *out, size_t size)
{
	AUTO_FD fd = open(path, O_RDONLY | O_CLOEXEC);
	size_t len = 0;
	ssize_t n;

	if (fd < 0)
		return -1;
	while (len < size && (n = read_some(fd, out + len, size - len)) > 0)
		len += (size_t)n;
	return (ssize_t)len;
}

bool read_file_string(const char *path, char *out, size_t size)
{
	const ssize_t len = read_file_start(path, out, size - 1);

	out[len > 0 ? len : 0] = '\0';
	return len >= 0;
}

char *read_file_text(const char *path)
{
	struct buffer text = BUFFER_INIT(SSIZE_MAX);

	(void)file_read_at(AT_FDCWD, path, &text);
	buffer_must_append(&text, bytes_of("", 1));
	return (char *)text.data;
}

bool write_file_string(const char *path, const char *text)
{
	AUTO_FD fd = open(path, O_WRONLY | O_CLOEXEC);

	return fd >= 0 && fd_write_all(fd, bytes_str(text));
}
