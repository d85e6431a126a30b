/* Only libarchive's parser is used. The entries are checked and written like all others. */
#include "sched/files/archive/foreign_tar.h"

#include <archive.h>
#include <archive_entry.h>
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "core/base/bytes_ops.h"
#include "core/base/must.h"
#include "core/os/fd.h"
#include "sched/files/archive/gzip_reader.h"

/* An archive may have been compressed again on its way. */
#define GZIP_LAYERS_MAX 4u

/* `make dist` gives its copy another name. */
#ifndef LIBARCHIVE_NAME
#define LIBARCHIVE_NAME "libarchive.so.13"
#endif

#define LIBARCHIVE_FUNCTIONS(X)                                                                    \
	X(entry_filetype)                                                                          \
	X(entry_hardlink)                                                                          \
	X(entry_mtime)                                                                             \
	X(entry_mtime_nsec)                                                                        \
	X(entry_pathname)                                                                          \
	X(entry_perm)                                                                              \
	X(entry_size)                                                                              \
	X(entry_symlink)                                                                           \
	X(error_string)                                                                            \
	X(read_data_block)                                                                         \
	X(read_free)                                                                               \
	X(read_header_position)                                                                    \
	X(read_new)                                                                                \
	X(read_next_header)                                                                        \
	X(read_open)                                                                               \
	X(read_support_format_tar)

static struct {
#define X(name) typeof(archive_##name) *name;
	LIBARCHIVE_FUNCTIONS(X)
#undef X
	bool is_loaded;
} libarchive;

struct foreign_tar {
	struct gzip_reader *layers[GZIP_LAYERS_MAX]; /* the outermost first */
	uint32_t layer_count;
	struct tar_source source; /* the content of the last layer, if there is one */
	struct bytes peeked;      /* read from `source`, but not yet passed to libarchive */
	uint64_t passed_bytes;
	uint64_t start;
	struct archive *archive; /* NULL if the library is missing */
	struct tar_entry entry;
	uint64_t offset; /* of the end of the last piece */
	bool has_ended;
	bool lacks_end_blocks;
	char error[512]; /* empty if there is none */
};

/* `why` may be NULL. An error of gzip replaces it, because that is the cause. Damaged gzip data can
 * decompress to garbage long before its checksum, so this reads on to that. Returns false. */
static bool fail(struct foreign_tar *t, const char *why)
{
	for (uint32_t i = t->layer_count; i > 0; i--)
		if (!gzip_reader_finish(t->layers[i - 1], true))
			why = gzip_reader_error(t->layers[i - 1]);
	snprintf(t->error, sizeof(t->error), "%s", why && why[0] ? why : TAR_DAMAGED);
	return false;
}

/* After a failure, dlerror() tells why. */
static bool open_library(void)
{
	void *library = dlopen(LIBARCHIVE_NAME, RTLD_LAZY);

	if (!library)
		return false;
#define X(name)                                                                                    \
	libarchive.name = __extension__(typeof(libarchive.name)) dlsym(library, "archive_" #name); \
	if (!libarchive.name)                                                                      \
		return false;
	LIBARCHIVE_FUNCTIONS(X)
#undef X
	return gzip_reader_load(library);
}

/* The loader must not see the current directory, which has the archive's earlier entries. It would
 * search there if LD_LIBRARY_PATH had an empty or relative element. */
static bool load_library(struct foreign_tar *t)
{
	if (libarchive.is_loaded)
		return true;
	AUTO_FD current = open(".", O_PATH | O_DIRECTORY | O_CLOEXEC);

	if (current < 0 || chdir("/") != 0)
		return fail(t, strerror(errno));
	libarchive.is_loaded = open_library();
	if (fchdir(current) != 0)
		return fail(t, strerror(errno));
	if (!libarchive.is_loaded)
		snprintf(t->error, sizeof(t->error),
			 "this archive needs libarchive, which cannot be loaded (%s); "
			 "install it, or reinstall witan",
			 dlerror());
	return libarchive.is_loaded;
}

static la_ssize_t read_source(struct archive *archive, void *context, const void **data)
{
	struct foreign_tar *t = context;
	ssize_t len = (ssize_t)t->peeked.len;

	(void)archive;
	if (len > 0)
		*data = t->peeked.data;
	else
		len = t->source.read(t->source.context, data);
	t->peeked.len = 0;
	if (len > 0)
		t->passed_bytes += (uint64_t)len;
	return len;
}

static bool open_gzip_layers(struct foreign_tar *t)
{
	while (t->layer_count < GZIP_LAYERS_MAX) {
		const void *data = NULL;
		const ssize_t len = t->source.read(t->source.context, &data);

		if (len < 0)
			return fail(t, TAR_UNREADABLE);
		const struct bytes start = bytes_of(data, (size_t)len);
		struct gzip_reader *layer = gzip_reader_open(t->source, start);

		if (!layer) {
			t->peeked = start;
			break;
		}
		t->layers[t->layer_count++] = layer;
		t->source = gzip_reader_content(layer);
	}
	return true;
}

struct foreign_tar *foreign_tar_open(struct tar_source source, uint64_t position)
{
	struct foreign_tar *t = must_calloc(1, sizeof(*t));

	t->source = source;
	t->start = position;
	if (!load_library(t))
		return t;
	if (source.formats == TAR_ANY_FORMAT_OR_GZIP && !open_gzip_layers(t))
		return t;
	t->archive = libarchive.read_new();
	must(t->archive);
	libarchive.read_support_format_tar(t->archive);
	if (libarchive.read_open(t->archive, t, NULL, read_source, NULL) != ARCHIVE_OK)
		(void)fail(t, libarchive.error_string(t->archive));
	return t;
}

void foreign_tar_close(struct foreign_tar *t)
{
	if (!t)
		return;
	if (t->archive)
		libarchive.read_free(t->archive);
	for (uint32_t i = 0; i < t->layer_count; i++)
		gzip_reader_close(t->layers[i]);
	free(t);
}

bool foreign_tar_lacks_end_blocks(const struct foreign_tar *t)
{
	return t->lacks_end_blocks;
}

const char *foreign_tar_error(const struct foreign_tar *t)
{
	return t->error[0] ? t->error : NULL;
}

static enum tar_kind kind_of(struct archive_entry *header)
{
	if (libarchive.entry_hardlink(header))
		return TAR_HARD_LINK;
	switch (libarchive.entry_filetype(header)) {
	case AE_IFREG:
		return TAR_FILE;
	case AE_IFDIR:
		return TAR_DIRECTORY;
	case AE_IFLNK:
		return TAR_LINK;
	default:
		return TAR_SPECIAL;
	}
}

static bool take_header(struct foreign_tar *t, struct archive_entry *header)
{
	struct tar_entry *entry = &t->entry;
	const enum tar_kind kind = kind_of(header);
	const char *name = libarchive.entry_pathname(header);
	const char *target = kind == TAR_HARD_LINK ? libarchive.entry_hardlink(header)
						   : libarchive.entry_symlink(header);

	if (!name || !name[0])
		return fail(t, "an entry has no name");
	if (libarchive.entry_size(header) < 0)
		return fail(t, TAR_DAMAGED);
	*entry = (struct tar_entry){
		.kind = kind,
		.permissions = libarchive.entry_perm(header) & 0777,
		.mtime = {libarchive.entry_mtime(header), libarchive.entry_mtime_nsec(header)},
		.size = (uint64_t)libarchive.entry_size(header),
		.position = t->start + (uint64_t)libarchive.read_header_position(t->archive)};
	if (!tar_entry_set_name(entry, bytes_str(name)) ||
	    !bytes_to_string(bytes_str(target ? target : ""), entry->target, sizeof(entry->target)))
		return fail(t, "the name of an entry, or of its target, is too long");
	t->offset = 0;
	return true;
}

/* gzip's last checksum follows the end of the tar archive. Garbage after that is harmless if the
 * archive is complete. Otherwise it may be a gzip member whose header is damaged. */
static void check_end(struct foreign_tar *t)
{
	t->lacks_end_blocks =
		(uint64_t)libarchive.read_header_position(t->archive) == t->passed_bytes;
	for (uint32_t i = t->layer_count; i > 0; i--)
		if (!gzip_reader_finish(t->layers[i - 1], !t->lacks_end_blocks))
			(void)fail(t, NULL);
}

const struct tar_entry *foreign_tar_next(struct foreign_tar *t)
{
	struct archive_entry *header;

	if (t->error[0] || t->has_ended)
		return NULL;
	const int status = libarchive.read_next_header(t->archive, &header);

	if (status == ARCHIVE_OK || status == ARCHIVE_WARN)
		return take_header(t, header) ? &t->entry : NULL;
	t->has_ended = true;
	if (status == ARCHIVE_EOF)
		check_end(t);
	else
		(void)fail(t, libarchive.error_string(t->archive));
	return NULL;
}

bool foreign_tar_read(struct foreign_tar *t, struct tar_piece *piece)
{
	const void *data;
	la_int64_t offset;
	size_t len;

	if (t->error[0] || t->has_ended)
		return false;
	const int status = libarchive.read_data_block(t->archive, &data, &len, &offset);

	if (status != ARCHIVE_OK)
		return status != ARCHIVE_EOF && fail(t, libarchive.error_string(t->archive));
	*piece = (struct tar_piece){(uint64_t)offset, bytes_of(data, len)};
	if (piece->offset < t->offset || piece->offset > t->entry.size ||
	    len > t->entry.size - piece->offset)
		return fail(t, TAR_DAMAGED);
	t->offset = piece->offset + len;
	return true;
}
