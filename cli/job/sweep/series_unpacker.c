/* The helper's messages pass through a file, so that they name the element and leave the status line
 * intact. */
#include "cli/job/sweep/series_unpacker.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "cli/base/fail.h"
#include "core/os/fd.h"

#define MESSAGE_PREFIX "witan: "

static bool send_request(struct series_unpacker *u, const struct unpack_request *request)
{
	struct iovec data = {(void *)request, sizeof(*request)};
	int pipe_fds[2];

	if (pipe2(pipe_fds, O_CLOEXEC) != 0)
		return false;
	AUTO_FD reading_end = pipe_fds[0];

	(void)fcntl(reading_end, F_SETPIPE_SZ, FILES_PIPE_BYTES);
	u->archive_fd = pipe_fds[1];
	u->messages_fd = memfd_create("messages", MFD_CLOEXEC);
	const int fds[] = {[UNPACK_ARCHIVE] = reading_end, [UNPACK_MESSAGES] = u->messages_fd};

	if (u->messages_fd >= 0 &&
	    fd_send(u->child.fd, (struct msghdr){.msg_iov = &data, .msg_iovlen = 1}, fds,
		    UNPACK_DESCRIPTOR_COUNT, 0) == (ssize_t)sizeof(*request))
		return true;
	fd_close(u->archive_fd);
	fd_close(u->messages_fd);
	return false;
}

bool series_unpacker_begin(struct series_unpacker *u, const struct unpack_request *request)
{
	if (!u->child.pid &&
	    !files_child_start(&u->child, UNPACK_SERIES_VERB, ".", BYTES(""), FILES_CHILD_SOCKET))
		return false;
	u->is_open = send_request(u, request);
	if (u->is_open)
		return true;
	fail(EXIT_ERROR, "cannot unpack the files for %s: %s", request->directory, strerror(errno));
	(void)files_child_finish(&u->child);
	return false;
}

static void print_messages(int fd, const char *directory)
{
	AUTO_BUFFER text = BUFFER_INIT(FRAME_MAX);
	const size_t prefix_len = strlen(MESSAGE_PREFIX);

	if (lseek(fd, 0, SEEK_CUR) <= 0 || lseek(fd, 0, SEEK_SET) != 0)
		return;
	(void)!fd_read_all(fd, &text);
	for (struct bytes rest = buffer_bytes(&text); rest.len > 0;) {
		struct bytes line = bytes_split(rest, '\n', &rest);

		if (line.len > prefix_len && memcmp(line.data, MESSAGE_PREFIX, prefix_len) == 0)
			line = bytes_of(line.data + prefix_len, line.len - prefix_len);
		print_notice("%s: %.*s", directory, BYTES_ARG(line));
	}
}

enum unpack_result series_unpacker_end(struct series_unpacker *u, const char *directory,
				       bool is_abandoned)
{
	uint8_t result = UNPACK_FAILED;
	ssize_t len;

	if (!u->is_open)
		return UNPACK_DONE;
	if (is_abandoned)
		kill(u->child.pid, SIGINT);
	close(u->archive_fd);
	do
		len = read(u->child.fd, &result, 1);
	while (len < 0 && errno == EINTR);
	print_messages(u->messages_fd, directory);
	close(u->messages_fd);
	u->is_open = false;
	/* The signal stays pending, so the next archive needs a new process. */
	if (len != 1 || is_abandoned)
		(void)files_child_finish(&u->child);
	return (enum unpack_result)result;
}

void series_unpacker_fini(struct series_unpacker *u)
{
	(void)files_child_finish(&u->child);
}
