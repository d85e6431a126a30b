/* Sends and receives the launcher's messages. */
#include "sched/worker/os/launcher_socket.h"

#include <errno.h>
#include <sodium.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/base/must.h"
#include "core/os/fd.h"

#define HEADER_SIZE 4u
#define REPLY_MAX   4096u

struct fd_control {
	alignas(struct cmsghdr) char space[CMSG_SPACE(LAUNCHER_FD_COUNT * sizeof(int))];
};

static bool fail_with(int errnum)
{
	errno = errnum;
	return false;
}

/* Leaves room for the header, which send_frame() fills in. */
static struct buffer begin_frame(void)
{
	struct buffer frame = BUFFER_INIT(HEADER_SIZE + KEEPER_FRAME_MAX);

	must_ok(buffer_append(&frame, BYTES("\0\0\0\0")));
	return frame;
}

/* Frees `frame`. */
static bool send_frame(int fd, struct buffer *frame, const int *fds, uint32_t fd_count)
{
	struct iovec rest = {frame->data, frame->len};
	struct msghdr message = {.msg_iov = &rest, .msg_iovlen = 1};
	ssize_t sent = 0;

	put_u32(frame->data, (uint32_t)(frame->len - HEADER_SIZE));
	while (rest.iov_len > 0 && (sent = fd_send(fd, message, fds, fd_count, 0)) > 0) {
		rest = (struct iovec){(uint8_t *)rest.iov_base + sent, rest.iov_len - (size_t)sent};
		fd_count = 0;
	}
	const int errnum = errno;

	sodium_memzero(frame->data, frame->len); /* it may hold secrets */
	buffer_fini(frame);
	return rest.iov_len == 0 || fail_with(errnum);
}

static bool receive_all(int fd, struct msghdr *message)
{
	const ssize_t len = recvmsg(fd, message, MSG_WAITALL | MSG_CMSG_CLOEXEC);

	return len >= 0 && ((size_t)len == message->msg_iov->iov_len || fail_with(ECONNRESET));
}

/* `message` says where descriptors go. */
static bool receive_frame(int fd, struct buffer *body, struct msghdr *message)
{
	uint8_t header[HEADER_SIZE];
	struct iovec part = {header, sizeof(header)};

	message->msg_iov = &part;
	message->msg_iovlen = 1;
	const bool has_header = receive_all(fd, message);

	message->msg_iov = NULL;
	if (!has_header)
		return false;
	buffer_clear(body);
	part.iov_len = get_u32(header);
	part.iov_base = part.iov_len > 0 ? buffer_reserve(body, part.iov_len) : NULL;
	if (part.iov_base == NULL)
		return fail_with(EBADMSG);
	body->len = part.iov_len;
	return receive_all(fd, &(struct msghdr){.msg_iov = &part, .msg_iovlen = 1});
}

bool launcher_send_request(int fd, struct launcher_request *request, const int *fds)
{
	struct buffer frame = begin_frame();
	int attached[LAUNCHER_FD_COUNT];
	uint32_t count = 0;

	request->fd_mask = 0;
	for (uint32_t i = 0; fds != NULL && i < LAUNCHER_FD_COUNT; i++) {
		if (fds[i] < 0)
			continue;
		request->fd_mask |= 1u << i;
		attached[count++] = fds[i];
	}
	if (launcher_request_encode(request, &frame) == OK)
		return send_frame(fd, &frame, attached, count);
	buffer_fini(&frame);
	return fail_with(EMSGSIZE);
}

bool launcher_receive_request(int fd, struct buffer *storage, struct launcher_request *out,
			      int fds[LAUNCHER_FD_COUNT])
{
	struct fd_control control = {0};
	struct msghdr message = {.msg_control = &control, .msg_controllen = sizeof(control)};
	size_t count = 0, taken = 0;

	if (!receive_frame(fd, storage, &message))
		return false;
	const struct cmsghdr *header = CMSG_FIRSTHDR(&message);

	if (header != NULL && header->cmsg_level == SOL_SOCKET && header->cmsg_type == SCM_RIGHTS)
		count = (header->cmsg_len - CMSG_LEN(0)) / sizeof(int);
	if (message.msg_flags & MSG_CTRUNC) {
		memcpy(fds, CMSG_DATA((struct cmsghdr *)&control), count * sizeof(int));
		for (size_t i = 0; i < count; i++)
			close(fds[i]);
		sodium_memzero(storage->data, storage->len);
		return fail_with(EMFILE);
	}
	if (launcher_request_decode(buffer_bytes(storage), out) != OK)
		return fail_with(EBADMSG);
	for (uint32_t i = 0; i < LAUNCHER_FD_COUNT; i++) {
		fds[i] = -1;
		if (!(out->fd_mask & 1u << i))
			continue;
		if (taken == count)
			return fail_with(EBADMSG);
		memcpy(&fds[i], CMSG_DATA(header) + taken++ * sizeof(int), sizeof(int));
	}
	return taken == count || fail_with(EBADMSG);
}

bool launcher_send_reply(int fd, const struct launcher_reply *reply)
{
	struct buffer frame = begin_frame();

	must_ok(launcher_reply_encode(reply, &frame));
	return send_frame(fd, &frame, NULL, 0);
}

bool launcher_receive_reply(int fd, struct launcher_reply *out)
{
	struct buffer body = BUFFER_INIT(REPLY_MAX);

	const bool received =
		receive_frame(fd, &body, &(struct msghdr){0}) &&
		(launcher_reply_decode(buffer_bytes(&body), out) == OK || fail_with(EBADMSG));
	const int errnum = errno;

	buffer_fini(&body);
	return received || fail_with(errnum);
}
