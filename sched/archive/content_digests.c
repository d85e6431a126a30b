/* Packs deliver a file's pieces in any order, so the files are first assembled, one after another. */
#include "sched/archive/content_digests.h"

#include <fcntl.h>
#include <limits.h>
#include <sodium.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/bytes_ops.h"
#include "core/base/grow.h"
#include "core/base/minmax.h"
#include "core/os/fd.h"
#include "sched/proto/files/path_pattern.h"
#include "sched/report/disk_room.h"

/* The digests of an upload up to this size take a few milliseconds, so there is always time. */
#define SMALL_UPLOAD_MAX (4u << 20)

struct changed_file {
	uint32_t item;        /* in uploaded_files */
	uint64_t start, size; /* in the temporary file */
};

struct assembly {
	struct changed_file *files;
	uint32_t count, capacity;
	struct pack_ranges ranges;
	uint64_t size;
	int fd;
	bool (*has_time)(void);
};

bool content_digests_need_packs(const struct tree *tree, struct bytes patterns)
{
	struct unpack u = unpack_of(tree->manifest);
	struct manifest_entry entry;
	char name[PATH_MAX];

	if (patterns.len == 0 || !tree->packs.parts.has_heads)
		return false;
	while (!unpack_done(&u) && manifest_entry_decode(&u, &entry)) {
		bytes_to_string(entry.name, name, sizeof(name));
		if (S_ISREG(entry.mode) && download_patterns_match(patterns, name))
			return true;
	}
	return false;
}

/* The manifest has the hash of such a file's content already. */
static bool has_holes(const struct manifest_entry *entry)
{
	uint64_t data_size = 0;

	for (size_t i = 0; i < entry->extents.len / EXTENT_SIZE; i++)
		data_size += extents_at(entry->extents, i).len;
	return data_size < entry->size;
}

static bool list_changed(struct assembly *a, const struct uploaded_files *files,
			 const struct tree *tree)
{
	struct unpack u = unpack_of(tree->manifest);
	struct manifest_entry entry;
	char name[PATH_MAX];
	struct stat st;

	while (!unpack_done(&u) && manifest_entry_decode(&u, &entry)) {
		bytes_to_string(entry.name, name, sizeof(name));
		const struct uploaded_file *file = uploaded_files_find(files, name);

		if (!S_ISREG(entry.mode) || !file || file->unchanged || file->is_input ||
		    has_holes(&entry) || lstat(name, &st) != 0)
			continue;
		if (!pack_ranges_add(&a->ranges, &tree->packs, entry.extents, a->count))
			return false;
		GROW(a->files, a->capacity, a->count + 1, 16);
		a->files[a->count++] =
			(struct changed_file){(uint32_t)(file - files->items), a->size, entry.size};
		a->size += entry.size;
	}
	return a->count > 0;
}

static bool create_temporary(struct assembly *a)
{
	char name[] = ".witan-XXXXXX";
	struct rlimit file_size;

	if (getrlimit(RLIMIT_FSIZE, &file_size) != 0 || a->size > file_size.rlim_cur)
		return false;
	a->fd = mkostemp(name, O_CLOEXEC);
	return a->fd >= 0 && unlink(name) == 0 && disk_has_room(a->fd, a->size);
}

static bool write_piece(void *context, const struct pack_piece *piece)
{
	const struct assembly *a = context;
	const uint64_t offset = a->files[piece->file].start + piece->file_offset;

	if (!a->has_time())
		return false;
	return disk_room_take(piece->data.len) && pwrite(a->fd, piece->data.data, piece->data.len,
							 (off_t)offset) == (ssize_t)piece->data.len;
}

/* Like digest_path(). */
static struct id digest_file(const struct assembly *a, const struct changed_file *file)
{
	static uint8_t block[64 << 10];
	const uint64_t end = file->start + file->size;
	crypto_generichash_state hash;
	struct id digest;

	crypto_generichash_init(&hash, NULL, 0, sizeof(digest.b));
	for (uint64_t offset = file->start; offset < end;) {
		if (!a->has_time())
			return id_none;
		const ssize_t n =
			pread(a->fd, block, min_u64(end - offset, sizeof(block)), (off_t)offset);

		if (n <= 0)
			return id_none;
		crypto_generichash_update(&hash, block, (size_t)n);
		offset += (uint64_t)n;
	}
	crypto_generichash_final(&hash, digest.b, sizeof(digest.b));
	return digest;
}

static bool always_has_time(void)
{
	return true;
}

void content_digests_compute(struct uploaded_files *files, const struct tree *tree,
			     bool (*has_time)(void))
{
	const bool is_small = tree->size <= SMALL_UPLOAD_MAX;
	struct assembly a = {.fd = -1, .has_time = is_small ? always_has_time : has_time};
	const bool is_assembled = a.has_time() && tree->packs.parts.has_heads && tree->packs.fds &&
				  list_changed(&a, files, tree) && create_temporary(&a) &&
				  pack_set_read(&tree->packs, &a.ranges, write_piece, &a);

	for (uint32_t i = 0; is_assembled && i < a.count; i++) {
		const struct id digest = digest_file(&a, &a.files[i]);

		if (!id_is_none(digest))
			files->items[a.files[i].item].digest = digest;
	}
	fd_close(a.fd);
	free(a.ranges.items);
	free(a.files);
}
