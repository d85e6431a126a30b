/* Receives the descriptors that the keeper has queued (sched/shared/proto/files/blob_parts.h). */
#include "sched/files/archive/tree.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <sodium.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/os/fd.h"
#include "sched/shared/proto/files/part_order.h"
#include "sched/worker/report/disk_room.h"
#include "sched/worker/report/report.h"

static_assert(EXTENT_SIZE == TRAILER_RECORD_SIZE && PACK_KEY_SIZE == TRAILER_KEY_SIZE,
	      "the worker reads the manifest's extents too");

/* A process has one upload. */
static struct {
	struct tree tree;
	bool tried, is_valid;
	int socket;
	bool is_early;                  /* the parts are still arriving */
	bool has_failed;                /* to receive one */
	uint16_t order[BLOB_PARTS_MAX]; /* in which they come */
	uint32_t part_count;            /* so far */
	int fds[BLOB_PARTS_MAX];        /* by their place in the root; -1 until received */
	struct rlimit fd_limit;         /* the job's, which is raised while the packs are open */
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
		pack_set_read(&tree->packs, &ranges, copy_piece, (void *[]){manifest}, 1);

	free(ranges.items);
	return ok && count_entries(tree);
}

static bool cannot_open(int errnum)
{
	return report("cannot open the upload: %s", strerror(errnum));
}

/* Of one message. `count` is 0 if there is none. Returns false after reporting a failure. */
static bool receive_fds(int flags, int fds[PART_FDS_PER_MESSAGE], uint32_t *count,
			struct blob_id *root)
{
	union {
		struct cmsghdr header;
		char space[CMSG_SPACE(PART_FDS_PER_MESSAGE * sizeof(int))];
	} control = {.space = {0}};
	char id[sizeof(EARLY_PREFIX) + sizeof(struct blob_text)] = "";
	struct iovec text = {id, sizeof(id)};
	struct msghdr message = {.msg_iov = &text,
				 .msg_iovlen = 1,
				 .msg_control = &control,
				 .msg_controllen = sizeof(control)};
	const ssize_t len =
		TEMP_FAILURE_RETRY(recvmsg(received.socket, &message, MSG_CMSG_CLOEXEC | flags));

	*count = 0;
	if (len <= 0)
		return len == 0 || errno == EAGAIN || cannot_open(errno);
	if (message.msg_flags & MSG_CTRUNC)
		return cannot_open(EMFILE);
	received.is_early = strncmp(id, EARLY_PREFIX, strlen(EARLY_PREFIX)) == 0;
	const size_t skipped = received.is_early ? strlen(EARLY_PREFIX) : 0;

	if (control.header.cmsg_type != SCM_RIGHTS ||
	    blob_id_parse(bytes_of(id + skipped, (size_t)len - skipped), root) != OK)
		return cannot_open(EPROTO);
	const size_t size = control.header.cmsg_len - CMSG_LEN(0);

	memcpy(fds, control.space + CMSG_LEN(0), size);
	*count = (uint32_t)(size / sizeof(int));
	return true;
}

static bool add_parts(const int *fds, uint32_t count)
{
	if (count > received.tree.packs.parts.count - received.part_count)
		return report_invalid_upload();
	for (uint32_t i = 0; i < count; i++)
		received.fds[received.order[received.part_count++]] = fds[i];
	return true;
}

static bool receive_parts(void)
{
	int fds[PART_FDS_PER_MESSAGE];
	struct blob_id root;
	uint32_t count;

	if (received.has_failed)
		return false;
	/* Set first, because reporting an error of an early start waits for the parts. */
	received.has_failed = true;
	if (!receive_fds(received.is_early ? 0 : MSG_DONTWAIT, fds, &count, &root))
		return false;
	if (count == 0)
		return report_invalid_upload();
	received.has_failed = !add_parts(fds, count);
	return !received.has_failed;
}

static bool await_part(uint32_t part)
{
	while (received.fds[part] < 0)
		if (!receive_parts())
			return false;
	return true;
}

bool tree_await_parts(void)
{
	while (received.part_count < received.tree.packs.parts.count)
		if (!receive_parts())
			return false;
	return true;
}

/* An early start that is withdrawn must leave no output. */
static void await_start(void)
{
	(void)tree_await_parts();
}

static bool load_root(int fd, const struct blob_id *root)
{
	static uint8_t content[BLOB_ROOT_SIZE_MAX];
	const ssize_t len = fd >= 0 ? pread(fd, content, sizeof(content), 0) : 0;
	uint8_t hash[BLOB_HASH_SIZE];

	if (len < 0)
		return report("cannot read the upload: %s", strerror(errno));
	crypto_generichash(hash, sizeof(hash), content, (size_t)len, NULL, 0);
	if (memcmp(hash, root->hash, sizeof(hash)) != 0)
		return report_damage("upload", root->hash);
	return blob_parts_decode(bytes_of(content, (size_t)len), &received.tree.packs.parts) ==
		       OK ||
	       report_invalid_upload();
}

static bool receive_root(const struct blob_id *expected)
{
	struct pack_set *packs = &received.tree.packs;
	int fds[PART_FDS_PER_MESSAGE];
	struct blob_id root = {0};
	uint32_t count;

	if (!receive_fds(MSG_DONTWAIT, fds, &count, &root))
		return false;
	AUTO_FD root_fd = count > 0 ? fds[0] : -1;

	if (!load_root(root_fd, expected))
		return false;
	packs->fds = received.fds;
	packs->await_part = await_part;
	for (uint32_t i = 0; i < packs->parts.count; i++) {
		received.fds[i] = -1;
		received.order[i] = (uint16_t)i;
	}
	if (received.is_early) {
		part_order(&packs->parts, received.order);
		report_hold(await_start);
	}
	return count > 0 && add_parts(fds + 1, count - 1);
}

/* The worker has found room for the packs, and must not then write them into the disk's reserve. */
static bool leave_room_for_packs(void)
{
	if (!received.is_early)
		return true;
	AUTO_FD workdir = open(".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	return disk_has_room(workdir, received.tree.size + received.tree.packs.parts.size) ||
	       tree_await_parts();
}

const struct tree *tree_receive(int fd, const struct blob_id *expected)
{
	if (!received.tried) {
		getrlimit(RLIMIT_NOFILE, &received.fd_limit);
		setrlimit(RLIMIT_NOFILE,
			  &(struct rlimit){received.fd_limit.rlim_max, received.fd_limit.rlim_max});
		received.tried = true;
		received.socket = fd;
		received.is_valid = receive_root(expected) && tree_load_manifest(&received.tree) &&
				    leave_room_for_packs();
	}
	return received.is_valid ? &received.tree : NULL;
}

void tree_release_packs(void)
{
	for (uint32_t i = 0; i < received.part_count; i++) {
		fd_close(received.fds[received.order[i]]);
		received.fds[received.order[i]] = -1;
	}
	received.tree.packs.fds = NULL;
	if (received.tried)
		setrlimit(RLIMIT_NOFILE, &received.fd_limit);
}
