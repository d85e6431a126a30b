/* The request loop of `witan-files unpack-series`. */
#include "sched/files/archive/series.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "core/os/fd.h"
#include "sched/files/archive/extract.h"
#include "sched/shared/proto/files/unpack_series.h"
#include "sched/worker/report/report.h"

/* Returns false once the CLI has closed the socket. */
static bool receive_request(struct unpack_request *request, int fds[UNPACK_DESCRIPTOR_COUNT])
{
	const size_t fds_size = UNPACK_DESCRIPTOR_COUNT * sizeof(int);
	alignas(struct cmsghdr) char control[CMSG_SPACE(UNPACK_DESCRIPTOR_COUNT * sizeof(int))];
	struct iovec data = {request, sizeof(*request)};
	struct msghdr message = {.msg_iov = &data,
				 .msg_iovlen = 1,
				 .msg_control = control,
				 .msg_controllen = sizeof(control)};

	if (recvmsg(STDIN_FILENO, &message, MSG_WAITALL) != (ssize_t)sizeof(*request))
		return false;
	const struct cmsghdr *header = CMSG_FIRSTHDR(&message);

	if (!header || header->cmsg_type != SCM_RIGHTS || header->cmsg_len != CMSG_LEN(fds_size))
		return false;
	memcpy(fds, CMSG_DATA(header), fds_size);
	request->directory[sizeof(request->directory) - 1] = '\0';
	request->patterns[sizeof(request->patterns) - 1] = '\0';
	return true;
}

static enum unpack_result unpack(const struct unpack_request *request, int archive)
{
	const struct stream_range unchanged = {request->unchanged_start, request->unchanged_end};
	struct destination destination;

	/* The directory is new, so it has no local edits to date. */
	if (!destination_open(&destination, request->directory, 0))
		return UNPACK_FAILED;
	const bool ok =
		extract_results(archive, &destination, bytes_str(request->patterns), unchanged);

	destination_close(&destination);
	if (ok)
		return UNPACK_DONE;
	return destination_has_seen_full_disk() ? UNPACK_NO_ROOM : UNPACK_FAILED;
}

bool series_unpack(void)
{
	AUTO_FD start = open(".", O_PATH | O_DIRECTORY | O_CLOEXEC);
	struct unpack_request request;
	int fds[UNPACK_DESCRIPTOR_COUNT];

	while (receive_request(&request, fds)) {
		(void)dup2(fds[UNPACK_MESSAGES], STDERR_FILENO);
		close(fds[UNPACK_MESSAGES]);
		if (request.directory[0] != '/' && fchdir(start) != 0)
			return report("cannot enter the current directory: %s", strerror(errno));
		const uint8_t result = (uint8_t)unpack(&request, fds[UNPACK_ARCHIVE]);

		close(fds[UNPACK_ARCHIVE]);
		if (!fd_write_all(STDIN_FILENO, bytes_of(&result, 1)))
			return false;
	}
	return true;
}
