/* Creates the directories, then the files in the order of the packs, and then the links.
 * Several extractors write the files of a large tree, each from another pack. */
#include "sched/files/archive/tree_extract.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/fs.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/bytes_ops.h"
#include "core/base/grow.h"
#include "core/base/must.h"
#include "core/os/fd.h"
#include "sched/files/archive/digest.h"
#include "sched/files/archive/file_digest.h"
#include "sched/files/archive/parallel.h"
#include "sched/worker/report/disk_room.h"
#include "sched/worker/report/report.h"

/* Sharing fewer blocks costs more than writing them. */
#define CLONE_MIN (64u << 10)
#define CLONE_MAX (256u << 10)
/* A smaller tree takes too little time to be worth a thread's 2 MiB. */
#define PARALLEL_SIZE_MIN (16u << 20)
#define DIRECTORY_FLAGS   (O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)
#define FILE_FLAGS        (O_RDWR | O_NOFOLLOW | O_CLOEXEC)

struct entry_state {
	_Atomic uint64_t unwritten; /* lowered after each write */
	uint32_t position;          /* in the manifest */
	bool created;
};

struct tree_extractor {
	const struct tree *tree;
	struct entry_state *states;
	pthread_mutex_t *open_lock; /* for files that other extractors may be creating */
	mode_t umask;
	bool can_clone;
	uint8_t *cloned; /* CLONE_MAX bytes */
	int errnum;      /* of the first failure, which concerns `name` */

	/* The selected entry. */
	uint32_t index;
	struct manifest_entry entry;
	char name[PATH_MAX];
	const char *base; /* the last component of `name` */
	int fd;           /* -1 unless its file is open */
	bool needs_chmod;

	/* The directory of the last entry, which is usually that of the next. */
	char parent[PATH_MAX];
	int parent_fd;
};

static bool failed(struct tree_extractor *e)
{
	if (e->errnum == 0)
		e->errnum = errno;
	return false;
}

static void report_failure(const struct tree_extractor *e)
{
	errno = e->errnum;
	if (errno != ENOTDIR && errno != ELOOP)
		report_errno("unpack ", e->name);
	else
		report("cannot unpack %s: a file or symbolic link is in place of a directory, and "
		       "links are not followed",
		       e->name);
}

static bool close_file(struct tree_extractor *e)
{
	const bool ok = e->fd < 0 || close(e->fd) == 0 || failed(e);

	e->fd = -1;
	return ok;
}

/* Creates missing directories. */
static bool open_parent(struct tree_extractor *e, struct bytes parent)
{
	char component[PATH_MAX];

	if (e->parent_fd >= 0 && bytes_equal(parent, bytes_str(e->parent)))
		return true;
	fd_close(e->parent_fd);
	bytes_to_string(parent, e->parent, sizeof(e->parent));
	e->parent_fd = open(".", DIRECTORY_FLAGS);
	while (e->parent_fd >= 0 && parent.len > 0) {
		const struct bytes part = bytes_split(parent, '/', &parent);
		const int above = e->parent_fd;

		bytes_to_string(part, component, sizeof(component));
		e->parent_fd = openat(above, component, DIRECTORY_FLAGS);
		if (e->parent_fd < 0 && errno == ENOENT &&
		    (mkdirat(above, component, 0777) == 0 || errno == EEXIST))
			e->parent_fd = openat(above, component, DIRECTORY_FLAGS);
		fd_close(above);
	}
	return e->parent_fd >= 0 || failed(e);
}

static void decode_entry(struct tree_extractor *e, uint32_t index)
{
	const struct bytes manifest = e->tree->manifest;
	const uint32_t position = e->states[index].position;
	struct unpack u = unpack_of(bytes_of(manifest.data + position, manifest.len - position));

	(void)!manifest_entry_decode(&u, &e->entry);
	e->index = index;
}

static bool enter_entry(struct tree_extractor *e)
{
	bytes_to_string(e->entry.name, e->name, sizeof(e->name));
	const char *slash = strrchr(e->name, '/');

	e->base = slash ? slash + 1 : e->name;
	return open_parent(e, bytes_of(e->name, (size_t)(e->base - e->name)));
}

/* After a creation has failed: remove what an interrupted unpacking has left in its place. */
static bool remove_existing(const struct tree_extractor *e)
{
	return errno == EEXIST && unlinkat(e->parent_fd, e->base, 0) == 0;
}

/* A file that may have to be opened again stays writable until it is complete. */
static bool open_file(struct tree_extractor *e, bool in_one_piece)
{
	struct entry_state *state = &e->states[e->index];
	const int flags = FILE_FLAGS | (state->created ? 0 : O_CREAT | O_EXCL);

	if (!state->created && !disk_room_take(PACK_ALIGNMENT))
		return failed(e);
	e->needs_chmod = state->created || !in_one_piece;
	const mode_t mode = e->needs_chmod ? 0600 : e->entry.mode & 0777;

	e->fd = openat(e->parent_fd, e->base, flags, mode);
	if (e->fd < 0 && remove_existing(e))
		e->fd = openat(e->parent_fd, e->base, flags, mode);
	state->created = true;
	return e->fd >= 0 || failed(e);
}

/* If only this piece is unwritten, no other extractor opens the file any more. */
static bool open_for_piece(struct tree_extractor *e, const struct pack_piece *piece)
{
	if (piece->data.len == e->states[e->index].unwritten)
		return open_file(e, true);
	pthread_mutex_lock(e->open_lock);
	const bool ok = open_file(e, false);

	pthread_mutex_unlock(e->open_lock);
	return ok;
}

static bool finish_file(struct tree_extractor *e)
{
	const size_t count = e->entry.extents.len / EXTENT_SIZE;
	const struct timespec times[] = {{.tv_nsec = UTIME_OMIT}, e->entry.mtime};
	struct extent last = {0};

	if (count > 0)
		last = extents_at(e->entry.extents, count - 1);
	if ((last.file_offset + last.len < e->entry.size &&
	     ftruncate(e->fd, (off_t)e->entry.size) != 0) ||
	    (e->needs_chmod && fchmod(e->fd, e->entry.mode & 0777 & ~e->umask) != 0))
		return failed(e);
	(void)futimens(e->fd, times);
	return close_file(e);
}

static bool write_at(struct tree_extractor *e, const uint8_t *data, size_t len, uint64_t offset)
{
	if (!disk_room_take(len))
		return failed(e);
	for (size_t done = 0; done < len;) {
		const ssize_t n = pwrite(e->fd, data + done, len - done, (off_t)(offset + done));

		if (n < 0)
			return failed(e);
		done += (size_t)n;
	}
	return true;
}

/* The pack may have changed since it was hashed, so the clone, which is ours, is read back. */
static bool clone_blocks(struct tree_extractor *e, const struct pack_piece *piece, size_t start,
			 size_t len)
{
	const struct file_clone_range range = {.src_fd = piece->raw_fd,
					       .src_offset = piece->raw_offset + start,
					       .src_length = len,
					       .dest_offset = piece->file_offset + start};

	e->can_clone = len <= CLONE_MAX && ioctl(e->fd, FICLONERANGE, &range) == 0 &&
		       pread(e->fd, e->cloned, len, (off_t)range.dest_offset) == (ssize_t)len &&
		       memcmp(e->cloned, piece->data.data + start, len) == 0;
	return e->can_clone;
}

static bool write_or_clone(struct tree_extractor *e, const struct pack_piece *piece)
{
	const struct bytes data = piece->data;
	const size_t head = (size_t)(-piece->file_offset % PACK_ALIGNMENT);

	if (!e->can_clone || piece->raw_fd < 0 || data.len < CLONE_MIN ||
	    (piece->raw_offset + head) % PACK_ALIGNMENT != 0)
		return write_at(e, data.data, data.len, piece->file_offset);
	const size_t len = (data.len - head) / PACK_ALIGNMENT * PACK_ALIGNMENT;

	if (!write_at(e, data.data, head, piece->file_offset))
		return false;
	const size_t done = head + (clone_blocks(e, piece, head, len) ? len : 0);

	return write_at(e, data.data + done, data.len - done, piece->file_offset + done);
}

static bool write_piece(void *context, const struct pack_piece *piece)
{
	struct tree_extractor *e = context;
	struct entry_state *state = &e->states[piece->file];

	if (e->fd < 0 || e->index != piece->file) {
		if (!close_file(e))
			return false;
		decode_entry(e, piece->file);
		if (!enter_entry(e) || !open_for_piece(e, piece))
			return false;
	}
	if (!write_or_clone(e, piece))
		return false;
	const bool is_last =
		atomic_fetch_sub(&state->unwritten, piece->data.len) == piece->data.len;

	return !is_last || finish_file(e);
}

/* Directories stay writable, so that they can be filled and removed. */
static bool create_directory(struct tree_extractor *e)
{
	struct stat st;

	if (!disk_room_take(PACK_ALIGNMENT))
		return failed(e);
	if (mkdirat(e->parent_fd, e->base, (e->entry.mode & 0777) | 0700) == 0)
		return true;
	if (errno != EEXIST || fstatat(e->parent_fd, e->base, &st, AT_SYMLINK_NOFOLLOW) != 0)
		return failed(e);
	errno = ENOTDIR;
	return S_ISDIR(st.st_mode) || failed(e);
}

static bool create_link(struct tree_extractor *e)
{
	char target[PATH_MAX];

	bytes_to_string(e->entry.target, target, sizeof(target));
	return symlinkat(target, e->parent_fd, e->base) == 0 ||
	       (remove_existing(e) && symlinkat(target, e->parent_fd, e->base) == 0) || failed(e);
}

/* Creates the directories and the files without data, and lists the data of the others. */
static bool plan_entries(struct tree_extractor *e, struct pack_ranges *ranges)
{
	struct unpack u = unpack_of(e->tree->manifest);

	for (uint32_t i = 0; i < e->tree->entry_count; i++) {
		struct entry_state *state = &e->states[i];
		const size_t first = ranges->count;

		*state = (struct entry_state){
			.position = (uint32_t)(e->tree->manifest.len - u.remaining.len)};
		e->index = i;
		if (!manifest_entry_decode(&u, &e->entry) ||
		    !pack_ranges_add(ranges, &e->tree->packs, e->entry.extents, i))
			return report_invalid_upload();
		for (size_t k = first; k < ranges->count; k++)
			state->unwritten += ranges->items[k].len;
		if (S_ISDIR(e->entry.mode) && !(enter_entry(e) && create_directory(e)))
			return false;
		if (S_ISREG(e->entry.mode) && state->unwritten == 0 &&
		    !(enter_entry(e) && open_file(e, true) && finish_file(e)))
			return false;
	}
	return true;
}

/* Creates the links, or else sets the times of the directories. */
static bool finish_entries(struct tree_extractor *e, mode_t type)
{
	for (uint32_t i = 0; i < e->tree->entry_count; i++) {
		if (e->states[i].created)
			continue;
		decode_entry(e, i);
		if ((e->entry.mode & S_IFMT) != type)
			continue;
		if (!enter_entry(e) || (type == S_IFLNK && !create_link(e)))
			return false;
		(void)utimensat(e->parent_fd, e->base,
				(struct timespec[]){{.tv_nsec = UTIME_OMIT}, e->entry.mtime},
				AT_SYMLINK_NOFOLLOW);
	}
	return true;
}

static bool write_files(struct tree_extractor *extractors, uint32_t count,
			struct pack_ranges *ranges)
{
	void *contexts[PARALLEL_THREADS_MAX];

	for (uint32_t i = 0; i < count; i++)
		contexts[i] = &extractors[i];
	bool ok = pack_set_read(&extractors->tree->packs, ranges, write_piece, contexts, count);

	/* One may still have a file open that another has finished. */
	for (uint32_t i = 0; ok && i < count; i++)
		ok = close_file(&extractors[i]);
	return ok;
}

bool tree_extract(const struct tree *tree)
{
	const uint32_t count = tree->size >= PARALLEL_SIZE_MIN ? parallel_thread_count() : 1;
	struct tree_extractor extractors[PARALLEL_THREADS_MAX], *first = &extractors[0];
	struct entry_state *states = grow_resize(NULL, tree->entry_count + 1, sizeof(*states));
	pthread_mutex_t open_lock = PTHREAD_MUTEX_INITIALIZER;
	struct pack_ranges ranges = {0};
	const mode_t mask = umask(0);

	umask(mask);
	for (uint32_t i = 0; i < count; i++)
		extractors[i] = (struct tree_extractor){.tree = tree,
							.states = states,
							.open_lock = &open_lock,
							.umask = mask,
							.can_clone = true,
							.cloned = must_malloc(CLONE_MAX),
							.fd = -1,
							.parent_fd = -1};
	const bool ok = plan_entries(first, &ranges) && write_files(extractors, count, &ranges) &&
			finish_entries(first, S_IFLNK) && finish_entries(first, S_IFDIR);
	bool is_reported = false;

	for (struct tree_extractor *e = first; e < first + count; e++) {
		if (e->errnum != 0 && !is_reported)
			report_failure(e);
		is_reported = is_reported || e->errnum != 0;
		fd_close(e->fd);
		fd_close(e->parent_fd);
		free(e->cloned);
	}
	free(ranges.items);
	free(states);
	return ok;
}

bool tree_content_matches(const struct tree *tree)
{
	struct unpack u = unpack_of(tree->manifest);
	struct manifest_entry entry;
	char name[PATH_MAX];

	while (!unpack_done(&u) && manifest_entry_decode(&u, &entry)) {
		if (S_ISDIR(entry.mode))
			continue;
		if (S_ISLNK(entry.mode))
			entry.digest =
				digest_name((const char *)entry.target.data, entry.target.len);
		bytes_to_string(entry.name, name, sizeof(name));
		if (!path_has_digest(name, entry.digest))
			return false;
	}
	return true;
}
