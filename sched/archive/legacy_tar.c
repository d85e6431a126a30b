/* The calls to libarchive and their options decide the bytes, and must not change. */
#include "sched/archive/legacy_tar.h"

#include <archive.h>
#include <archive_entry.h>
#include <dlfcn.h>
#include <stdlib.h>

#include "core/base/minmax.h"
#include "core/base/must.h"
#include "sched/archive/foreign_tar.h"
#include "sched/report/report.h"

#define BLOCK_BYTES (64 << 10)

#define LIBARCHIVE_FUNCTIONS(X)                                                                    \
	X(entry_copy_pathname)                                                                     \
	X(entry_copy_symlink)                                                                      \
	X(entry_free)                                                                              \
	X(entry_new)                                                                               \
	X(entry_set_mode)                                                                          \
	X(entry_set_mtime)                                                                         \
	X(entry_set_size)                                                                          \
	X(entry_sparse_add_entry)                                                                  \
	X(error_string)                                                                            \
	X(write_close)                                                                             \
	X(write_data)                                                                              \
	X(write_free)                                                                              \
	X(write_header)                                                                            \
	X(write_new)                                                                               \
	X(write_open_fd)                                                                           \
	X(write_set_bytes_in_last_block)                                                           \
	X(write_set_bytes_per_block)                                                               \
	X(write_set_format_pax)

static struct {
#define X(name) __typeof__(archive_##name) *name;
	LIBARCHIVE_FUNCTIONS(X)
#undef X
} libarchive;

struct legacy_tar {
	struct archive *archive;
	uint64_t offset; /* in the current file */
};

static bool load_functions(void)
{
	void *library = foreign_tar_load_library();

	if (!library)
		return false;
#define X(name)                                                                                    \
	libarchive.name =                                                                          \
		__extension__(__typeof__(libarchive.name)) dlsym(library, "archive_" #name);       \
	if (!libarchive.name)                                                                      \
		return false;
	LIBARCHIVE_FUNCTIONS(X)
#undef X
	return true;
}

static bool write_failed(const struct legacy_tar *tar)
{
	const char *why = libarchive.error_string(tar->archive);

	return report("cannot pack the files: %s", why ? why : "libarchive has failed");
}

struct legacy_tar *legacy_tar_open(int fd)
{
	if (!load_functions()) {
		report("cannot pack the files as version 0.4.0 did: libarchive cannot be loaded");
		return NULL;
	}
	struct legacy_tar *tar = must_calloc(1, sizeof(*tar));

	tar->archive = libarchive.write_new();
	must(tar->archive);
	libarchive.write_set_format_pax(tar->archive);
	libarchive.write_set_bytes_in_last_block(tar->archive, 1);
	libarchive.write_set_bytes_per_block(tar->archive, BLOCK_BYTES);
	if (libarchive.write_open_fd(tar->archive, fd) == ARCHIVE_OK)
		return tar;
	write_failed(tar);
	libarchive.write_free(tar->archive);
	free(tar);
	return NULL;
}

bool legacy_tar_begin_entry(struct legacy_tar *tar, const struct tar_entry *entry,
			    const struct tar_ranges *ranges)
{
	static const mode_t types[] = {
		[TAR_FILE] = S_IFREG, [TAR_DIRECTORY] = S_IFDIR, [TAR_LINK] = S_IFLNK};
	struct archive_entry *header = libarchive.entry_new();

	must(header && entry->kind <= TAR_LINK);
	libarchive.entry_copy_pathname(header, entry->name);
	libarchive.entry_set_mode(header, types[entry->kind] | entry->permissions);
	libarchive.entry_set_size(header, (la_int64_t)entry->size);
	libarchive.entry_set_mtime(header, entry->mtime.tv_sec, entry->mtime.tv_nsec);
	if (entry->kind == TAR_LINK)
		libarchive.entry_copy_symlink(header, entry->target);
	for (size_t i = 0; i < ranges->count; i++)
		libarchive.entry_sparse_add_entry(header, (la_int64_t)ranges->items[i].offset,
						  (la_int64_t)ranges->items[i].len);
	const int result = libarchive.write_header(tar->archive, header);

	libarchive.entry_free(header);
	tar->offset = 0;
	return result >= ARCHIVE_WARN || write_failed(tar);
}

static bool append(struct legacy_tar *tar, struct bytes data)
{
	tar->offset += data.len;
	if (libarchive.write_data(tar->archive, data.data, data.len) != (la_ssize_t)data.len)
		return write_failed(tar);
	return true;
}

/* libarchive must be passed the bytes of a hole too. */
bool legacy_tar_write(struct legacy_tar *tar, uint64_t offset, struct bytes data)
{
	static uint8_t zeros[BLOCK_BYTES];

	while (tar->offset < offset) {
		const size_t len = (size_t)min_u64(offset - tar->offset, sizeof(zeros));

		if (!append(tar, bytes_of(zeros, len)))
			return false;
	}
	return append(tar, data);
}

bool legacy_tar_close(struct legacy_tar *tar)
{
	const bool ok = libarchive.write_close(tar->archive) == ARCHIVE_OK || write_failed(tar);

	libarchive.write_free(tar->archive);
	free(tar);
	return ok;
}
