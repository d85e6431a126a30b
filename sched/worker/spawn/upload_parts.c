/* Queues descriptors in a socket, so that a job's number of parts does not affect how it starts. */
#include "sched/worker/spawn/upload_parts.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/base/minmax.h"
#include "core/base/must.h"
#include "core/os/fd.h"
#include "sched/shared/proto/files/part_order.h"
#include "sched/shared/proto/messages/keeper_protocol.h"

/* Above the descriptors that a new child of the keeper copies (exec_child.c). */
#define SOCKET_FD_MIN 256

struct part_sender {
	int socket;
	bool is_early;
	char data_dir[KEEPER_TEXT_MAX];
	struct blob_id root;
	struct blob_parts parts; /* borrows from `content` */
	uint16_t order[BLOB_PARTS_MAX];
	uint32_t passed;
	int fds[PART_FDS_PER_MESSAGE]; /* of the next message */
	uint32_t fd_count;
	uint8_t content[];
};

static void close_fds(struct part_sender *s)
{
	while (s->fd_count > 0)
		fd_close(s->fds[--s->fd_count]);
}

void part_sender_close(struct part_sender *s)
{
	if (s == NULL)
		return;
	close_fds(s);
	fd_close(s->socket);
	free(s);
}

static bool flush(struct part_sender *s, struct os_error *error)
{
	char root[sizeof(EARLY_PREFIX) + sizeof(struct blob_text)];
	const int len = snprintf(root, sizeof(root), "%s%s", s->is_early ? EARLY_PREFIX : "",
				 blob_id_text(&s->root).s);
	struct iovec text = {root, (size_t)len};
	const struct msghdr message = {.msg_iov = &text, .msg_iovlen = 1};

	if (s->fd_count > 0 &&
	    fd_send(s->socket, message, s->fds, s->fd_count, MSG_DONTWAIT | MSG_NOSIGNAL) < 0) {
		errno = errno == ETOOMANYREFS ? EMFILE : errno;
		return os_error_set(error, "pass the upload's parts", "");
	}
	close_fds(s);
	return true;
}

bool blob_open_failed(struct os_error *error, const char *path)
{
	os_error_set(error, "open", path);
	if (errno == ENOENT)
		errno = EAGAIN;
	return false;
}

static bool add_blob(struct part_sender *s, const struct blob_id *id, struct os_error *error)
{
	char path[sizeof(s->data_dir) + sizeof(struct blob_text)];

	if (s->fd_count == PART_FDS_PER_MESSAGE && !flush(s, error))
		return false;
	snprintf(path, sizeof(path), "%s/%s", s->data_dir, blob_id_path(id).s);
	const int fd = open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);

	if (fd < 0)
		return blob_open_failed(error, path);
	s->fds[s->fd_count++] = fd;
	return true;
}

bool part_sender_pass(struct part_sender *s, uint32_t count, struct os_error *error)
{
	const uint64_t end =
		count == KEEPER_ALL_PARTS ? s->parts.count : min_u64(count, s->parts.count - 1);

	for (; s->passed < end; s->passed++) {
		const struct blob_id id =
			blob_parts_at(&s->parts, s->order[s->passed], s->root.uid);

		if (!add_blob(s, &id, error))
			return false;
	}
	return flush(s, error);
}

/* A damaged root has no parts. */
static bool read_root(struct part_sender *s, int fd, struct os_error *error)
{
	const ssize_t len = pread(fd, s->content, s->root.size, 0);
	uint8_t hash[BLOB_HASH_SIZE];

	if (len < 0)
		return os_error_set(error, "read the upload's list of parts", "");
	crypto_generichash(hash, sizeof(hash), s->content, (size_t)len, NULL, 0);
	if (memcmp(hash, s->root.hash, sizeof(hash)) == 0)
		(void)!blob_parts_decode(bytes_of(s->content, (size_t)len), &s->parts);
	return true;
}

/* Replaces `fd` by the job's end. */
static bool open_socket(struct part_sender *s, int fd, struct os_error *error)
{
	int pair[2];

	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pair) != 0)
		return os_error_set(error, "create the upload's socket", "");
	AUTO_FD theirs = pair[1];

	s->socket = pair[0];
	return dup3(theirs, fd, O_CLOEXEC) >= 0 || os_error_set(error, "dup3", "");
}

/* A damaged root goes on too, and witan-files reports it. */
static bool pass_all(struct part_sender *s, struct os_error *error)
{
	for (uint32_t i = 0; i < s->parts.count; i++)
		s->order[i] = (uint16_t)i;
	return part_sender_pass(s, KEEPER_ALL_PARTS, error);
}

static bool pass_root(struct part_sender *s, struct os_error *error)
{
	if (s->parts.count == 0) {
		errno = EAGAIN; /* left to the ordinary start */
		return os_error_set(error, "read the upload's list of parts", "");
	}
	part_order(&s->parts, s->order);
	s->socket = fd_move_up(s->socket, SOCKET_FD_MIN);
	if (s->socket < 0) {
		errno = EMFILE;
		return os_error_set(error, "create the upload's socket", "");
	}
	return flush(s, error);
}

bool upload_parts_open(struct bytes data_dir, const struct blob_id *root, int *fd,
		       struct part_sender **early, struct os_error *error)
{
	struct part_sender *s = must_calloc(1, sizeof(*s) + root->size);

	s->socket = -1;
	s->is_early = early != NULL;
	s->root = *root;
	snprintf(s->data_dir, sizeof(s->data_dir), "%.*s", BYTES_ARG(data_dir));
	const bool ok = read_root(s, *fd, error) && open_socket(s, *fd, error) &&
			add_blob(s, root, error) &&
			(early ? pass_root(s, error) : pass_all(s, error));

	if (ok && early)
		*early = s;
	else
		part_sender_close(s);
	return ok;
}
