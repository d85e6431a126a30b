/* Safe extraction with libarchive. */
#include "sched/archive/extract.h"

#include <archive.h>
#include <archive_entry.h>
#include <errno.h>
#include <fcntl.h>
#include <fts.h>
#include <limits.h>
#include <stdio.h>
#include <unistd.h>

#include "core/base/must.h"
#include "sched/proto/path_pattern.h"
#include "sched/report/disk_room.h"
#include "sched/report/report.h"

#define READ_BYTES  (256 << 10)
#define ENTRY_BYTES 4096u /* about what a file takes besides its content */
#define EXTRACT_FLAGS                                                                              \
	(ARCHIVE_EXTRACT_TIME | ARCHIVE_EXTRACT_SECURE_SYMLINKS |                                  \
	 ARCHIVE_EXTRACT_SECURE_NODOTDOT | ARCHIVE_EXTRACT_SECURE_NOABSOLUTEPATHS)

struct extractor {
	struct archive *in, *out;
	struct destination *download; /* NULL unless it is one */
	struct stream_range unchanged;
	const struct extract_source *source; /* if there is no descriptor */
	struct bytes patterns;               /* if not empty, other entries are refused */
};

static bool failed(const char *name, struct archive *archive)
{
	const char *why = archive_error_string(archive);
	const int errnum = archive_errno(archive);

	return report("cannot unpack %s: %s%s%s", name, why ? why : "the archive is damaged",
		      errnum > 0 ? ": " : "", errnum > 0 ? strerror(errnum) : "");
}

static bool failed_to_read(const struct extractor *e)
{
	if (e->download && destination_is_abandoned())
		return false;
	return failed("the files", e->in);
}

static bool is_unchanged(const struct extractor *e)
{
	const uint64_t position = (uint64_t)archive_read_header_position(e->in);

	return position >= e->unchanged.start && position < e->unchanged.end;
}

static bool is_requested(const struct extractor *e, const char *name)
{
	/* With such a component, a wildcard could match a file in another directory. */
	if (strncmp(name, "./", 2) == 0 || strstr(name, "/./") || strstr(name, "//"))
		return false;
	return download_patterns_match(e->patterns, name);
}

static bool is_symlink(const char *name)
{
	char path[PATH_MAX];
	struct stat st;

	snprintf(path, sizeof(path), "%s", name);
	for (size_t len = strlen(path); len > 1 && path[len - 1] == '/';)
		path[--len] = '\0';
	return lstat(path, &st) == 0 && S_ISLNK(st.st_mode);
}

/* The walk enters each directory, because a whole path may exceed PATH_MAX. */
void remove_tree(const char *path)
{
	FTS *walk = fts_open((char *[]){(char *)path, NULL}, FTS_PHYSICAL | FTS_NOSTAT, NULL);

	if (!walk)
		return;
	for (const FTSENT *file; (file = fts_read(walk));)
		if (file->fts_info != FTS_D)
			(void)remove(file->fts_accpath);
	fts_close(walk);
}

/* The checks that libarchive does not make. Returns NULL if the entry is acceptable. */
static const char *refusal(const struct extractor *e, struct archive_entry *entry, const char *name)
{
	const mode_t type = archive_entry_filetype(entry);

	if (strlen(name) >= PATH_MAX)
		return "its name is too long";
	if (e->download && !is_requested(e, name))
		return "it is not among the paths to download";
	if (e->patterns.len > 0 && !e->download && !is_requested(e, name))
		return "it is outside the path that was saved";
	if (archive_entry_hardlink(entry))
		return e->patterns.len > 0 || archive_entry_size(entry) > 0 ? "it is a hard link"
									    : NULL;
	if (type != AE_IFREG && type != AE_IFDIR && type != AE_IFLNK)
		return "it is not a file, directory or symbolic link";
	/* libarchive would replace the link. */
	if (!e->download && type == AE_IFDIR && is_symlink(name))
		return "a symbolic link is in its place, and links are not followed";
	return NULL;
}

static bool copy_content(struct extractor *e, const char *name)
{
	const void *data;
	la_int64_t offset;
	size_t len;
	int status;

	while ((status = archive_read_data_block(e->in, &data, &len, &offset)) == ARCHIVE_OK) {
		if (!disk_room_take(len))
			return report_errno("unpack ", name);
		if (archive_write_data_block(e->out, data, len, offset) < ARCHIVE_OK)
			return failed(name, e->out);
	}
	return status == ARCHIVE_EOF || failed(name, e->in);
}

static bool write_entry(struct extractor *e, struct archive_entry *entry, const char *name)
{
	if (!disk_room_take(ENTRY_BYTES))
		return report_errno("unpack ", name);
	if (archive_write_header(e->out, entry) < ARCHIVE_WARN)
		return failed(name, e->out);
	return copy_content(e, name) &&
	       (archive_write_finish_entry(e->out) >= ARCHIVE_WARN || failed(name, e->out));
}

static bool extract_entry(struct extractor *e, struct archive_entry *entry)
{
	const char *name = archive_entry_pathname(entry);

	if (e->source && e->source->selects && name &&
	    !e->source->selects(e->source->context, name,
				(uint64_t)archive_read_header_position(e->in)))
		return true;
	const bool is_directory = archive_entry_filetype(entry) == AE_IFDIR;
	const char *why = name ? refusal(e, entry, name) : "it has no name";

	if (why)
		return report("cannot unpack %s: %s", name ? name : "an entry", why);
	/* Directories stay writable, so that they can be filled and removed. */
	archive_entry_set_perm(entry,
			       (archive_entry_perm(entry) & 0777) | (is_directory ? 0700 : 0));
	return e->download ? destination_write(e->download, e->in, entry, is_unchanged(e))
			   : write_entry(e, entry, name);
}

static bool extract(struct extractor *e, int fd)
{
	struct archive_entry *entry;
	int status;

	e->in = archive_read_new();
	e->out = archive_write_disk_new();
	must(e->in && e->out);
	archive_read_support_format_tar(e->in);
	if (!e->download)
		archive_read_support_filter_gzip(e->in);
	archive_write_disk_set_options(e->out, EXTRACT_FLAGS);
	bool ok = (e->source ? archive_read_open(e->in, e->source->context, NULL, e->source->read,
						 NULL)
			     : archive_read_open_fd(e->in, fd, READ_BYTES)) == ARCHIVE_OK ||
		  failed_to_read(e);

	while (ok && (status = archive_read_next_header(e->in, &entry)) != ARCHIVE_EOF)
		ok = status == ARCHIVE_OK || status == ARCHIVE_WARN ? extract_entry(e, entry)
								    : failed_to_read(e);
	archive_read_free(e->in);
	archive_write_free(e->out);
	return ok;
}

bool extract_stream(const struct extract_source *source)
{
	return extract(&(struct extractor){.source = source, .patterns = source->patterns}, -1);
}

bool extract_results(int fd, struct destination *destination, struct bytes patterns,
		     struct stream_range unchanged)
{
	return extract(&(struct extractor){.download = destination,
					   .unchanged = unchanged,
					   .patterns = patterns},
		       fd);
}
