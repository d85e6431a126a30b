/* Queues descriptors in a socket, so that a job's number of parts does not affect how it starts. */
#include "sched/keeper/os/upload_parts.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/os/fd.h"
#include "sched/proto/blob_parts.h"

struct sender {
	int socket;
	struct blob_text root;
	int fds[PART_FDS_PER_MESSAGE];
	uint32_t count;
};

/* Closes the descriptors, also after a failure. */
static bool flush(struct sender *s)
{
	struct iovec text = {s->root.s, strlen(s->root.s)};
	const struct msghdr message = {.msg_iov = &text, .msg_iovlen = 1};
	const bool sent =
		s->count == 0 || fd_send(s->socket, message, s->fds, s->count, MSG_DONTWAIT) >= 0;
	const int errnum = errno == ETOOMANYREFS ? EMFILE : errno;

	while (s->count > 0)
		close(s->fds[--s->count]);
	errno = errnum;
	return sent;
}

bool blob_open_failed(struct os_error *error, const char *path)
{
	os_error_set(error, "open", path);
	if (errno == ENOENT)
		errno = EAGAIN;
	return false;
}

static bool send_parts(struct sender *s, struct bytes data_dir, const struct blob_id *root,
		       const struct blob_parts *parts, struct os_error *error)
{
	char path[PATH_MAX];

	for (uint32_t i = 0; i <= parts->count; i++) {
		const struct blob_id id = i == 0 ? *root : blob_parts_at(parts, i - 1, root->uid);

		snprintf(path, sizeof(path), "%.*s/%s", BYTES_ARG(data_dir), blob_id_path(&id).s);
		const int fd = open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);

		if (fd < 0) {
			blob_open_failed(error, path);
			(void)flush(s);
			return false;
		}
		s->fds[s->count++] = fd;
		if ((s->count == PART_FDS_PER_MESSAGE || i == parts->count) && !flush(s))
			return os_error_set(error, "pass the upload's parts", "");
	}
	return true;
}

bool upload_parts_open(struct bytes data_dir, const struct blob_id *root, int *fd,
		       struct os_error *error)
{
	uint8_t *content = malloc(root->size);
	const ssize_t len = content ? pread(*fd, content, root->size, 0) : -1;
	struct blob_parts parts = {0};
	uint8_t hash[BLOB_HASH_SIZE];
	int pair[2];
	bool ok = (len >= 0 && socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pair) == 0);

	if (!ok) {
		os_error_set(error, "read the upload's list of parts", "");
		free(content);
		return false;
	}
	/* A damaged root goes on without parts, and witan-files reports it. */
	crypto_generichash(hash, sizeof(hash), content, (size_t)len, NULL, 0);
	if (memcmp(hash, root->hash, sizeof(hash)) == 0)
		(void)!blob_parts_decode(bytes_of(content, (size_t)len), &parts);
	ok = send_parts(&(struct sender){.socket = pair[0], .root = blob_id_text(root)}, data_dir,
			root, &parts, error) &&
	     (dup3(pair[1], *fd, O_CLOEXEC) >= 0 || os_error_set(error, "dup3", ""));
	close(pair[0]);
	close(pair[1]);
	free(content);
	return ok;
}
