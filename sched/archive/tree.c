/* Receives the descriptors that the keeper has queued (sched/proto/blob_parts.h). */
#include "sched/archive/tree.h"

#include <errno.h>
#include <sodium.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "sched/report/report.h"

/* A process has one upload. */
static struct {
	struct tree tree;
	bool tried, is_valid;
	struct blob_id root;
	int fds[1 + BLOB_PARTS_MAX + PART_FDS_PER_MESSAGE];
	uint32_t fd_count;
	struct rlimit fd_limit; /* the job's, which is raised while the packs are open */
} received;

static bool copy_piece(void *manifest, const struct pack_piece *piece)
{
	memcpy((uint8_t *)manifest + piece->file_offset, piece->data.data, piece->data.len);
	return true;
}

static bool count_entries(struct tree *tree)
{
	struct manifest_entry entry;
	struct unpack u;

	for (unpack_init(&u, tree->manifest); !unpack_done(&u); tree->entry_count++) {
		if (tree->entry_count == MANIFEST_ENTRIES_MAX || !manifest_entry_decode(&u, &entry))
			return report_invalid_upload();
		tree->size += PACK_ALIGNMENT;
		for (size_t i = 0; i < entry.extents.len / EXTENT_SIZE; i++)
			tree->size += extents_at(entry.extents, i).len;
	}
	return true;
}

bool tree_load_manifest(struct tree *tree)
{
	const struct bytes extents = tree->packs.parts.trailer;
	struct pack_ranges ranges = {0};

	if (extents.len == 0 || !extents_are_valid(extents, MANIFEST_SIZE_MAX))
		return report_invalid_upload();
	const struct extent last = extents_at(extents, extents.len / EXTENT_SIZE - 1);
	const size_t size = (size_t)last.file_offset + last.len;
	uint8_t *manifest = calloc(1, size);

	if (!manifest)
		return report("cannot unpack the files: %s", strerror(errno));
	tree->manifest = bytes_of(manifest, size);
	const bool ok =
		(pack_ranges_add(&ranges, &tree->packs, extents, 0) || report_invalid_upload()) &&
		pack_set_read(&tree->packs, &ranges, copy_piece, manifest);

	free(ranges.items);
	return ok && count_entries(tree);
}

bool tree_is_offered(int fd)
{
	struct stat st;

	return fstat(fd, &st) == 0 && S_ISSOCK(st.st_mode);
}

/* Returns an errno value. */
static int receive_fds(int socket)
{
	while (received.fd_count <= 1 + BLOB_PARTS_MAX) {
		union {
			struct cmsghdr header;
			char space[CMSG_SPACE(PART_FDS_PER_MESSAGE * sizeof(int))];
		} control = {.space = {0}};
		struct blob_text id;
		struct iovec text = {id.s, sizeof(id.s)};
		struct msghdr message = {.msg_iov = &text,
					 .msg_iovlen = 1,
					 .msg_control = &control,
					 .msg_controllen = sizeof(control)};
		const ssize_t len = recvmsg(socket, &message, MSG_CMSG_CLOEXEC | MSG_DONTWAIT);

		if (len <= 0)
			return len == 0 || errno == EAGAIN ? 0 : errno;
		if (message.msg_flags & MSG_CTRUNC)
			return EMFILE;
		if (control.header.cmsg_type != SCM_RIGHTS ||
		    blob_id_parse(bytes_of(id.s, (size_t)len), &received.root) != OK)
			return EPROTO;
		const size_t size = control.header.cmsg_len - CMSG_LEN(0);

		memcpy(received.fds + received.fd_count, control.space + CMSG_LEN(0), size);
		received.fd_count += (uint32_t)(size / sizeof(int));
	}
	return EPROTO;
}

static bool load_root(const struct blob_id *expected)
{
	static uint8_t content[BLOB_ROOT_SIZE_MAX];
	struct pack_set *packs = &received.tree.packs;
	const ssize_t len =
		received.fd_count > 0 ? pread(received.fds[0], content, sizeof(content), 0) : 0;
	uint8_t hash[BLOB_HASH_SIZE];

	if (len < 0)
		return report("cannot read the upload: %s", strerror(errno));
	crypto_generichash(hash, sizeof(hash), content, (size_t)len, NULL, 0);
	if (expected->size > 0)
		received.root = *expected;
	if (memcmp(hash, received.root.hash, sizeof(hash)) != 0)
		return report_damage("upload", received.root.hash);
	packs->fds = received.fds + 1;
	return (blob_parts_decode(bytes_of(content, (size_t)len), &packs->parts) == OK &&
		packs->parts.count + 1 == received.fd_count) ||
	       report_invalid_upload();
}

const struct tree *tree_receive(int fd, const struct blob_id *expected)
{
	if (!received.tried) {
		getrlimit(RLIMIT_NOFILE, &received.fd_limit);
		setrlimit(RLIMIT_NOFILE,
			  &(struct rlimit){received.fd_limit.rlim_max, received.fd_limit.rlim_max});
		const int errnum = receive_fds(fd);

		received.tried = true;
		received.is_valid =
			(errnum == 0 || report("cannot open the upload: %s", strerror(errnum))) &&
			load_root(expected) && tree_load_manifest(&received.tree);
	}
	return received.is_valid ? &received.tree : NULL;
}

void tree_close_packs(void)
{
	while (received.fd_count > 0)
		close(received.fds[--received.fd_count]);
	if (received.tried)
		setrlimit(RLIMIT_NOFILE, &received.fd_limit);
}
