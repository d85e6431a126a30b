/* Merges by name, from archive to archive, so the job's directory needs no room for these files and its
 * symbolic links do not matter. */
#include "sched/archive/earlier_results.h"

#include <archive_entry.h>

#include "core/base/limits.h"
#include "core/base/minmax.h"
#include "core/base/must.h"
#include "sched/archive/digest.h"
#include "sched/proto/path_pattern.h"
#include "sched/report/report.h"

#define HOLE_PIECE_BYTES (16 << 20)

enum name_kind {
	NAME_PARENT, /* a directory without an entry of its own */
	NAME_DIRECTORY,
	NAME_FILE, /* or a symbolic link */
};

void name_set_init(struct name_set *set)
{
	id_map_init(&set->kinds, FILE_NAMES_MAX);
}

void name_set_fini(struct name_set *set)
{
	id_map_fini(&set->kinds);
}

/* In an archive, a directory's name ends with a slash. */
static size_t trimmed_len(const char *name)
{
	size_t len = strlen(name);

	while (len > 0 && name[len - 1] == '/')
		len--;
	return len;
}

bool name_set_add(struct name_set *set, const char *name, bool is_directory)
{
	const size_t len = trimmed_len(name);
	const struct id key = digest_name(name, len);

	(void)id_map_remove(&set->kinds, key);
	enum err err = id_map_add(&set->kinds, key, is_directory ? NAME_DIRECTORY : NAME_FILE);

	/* A parent that is present already has its own parents. */
	for (size_t i = len; err == OK && i-- > 0;)
		if (name[i] == '/')
			err = id_map_add(&set->kinds, digest_name(name, i), NAME_PARENT);
	return err != ERR_FULL || report("the job has too many result files");
}

bool name_set_excludes(const struct name_set *set, const char *name, bool is_directory)
{
	const size_t len = trimmed_len(name);

	if (set->kinds.count == 0)
		return false;
	const uint32_t kind = id_map_find(&set->kinds, digest_name(name, len));

	if (kind != ID_MAP_NONE)
		return kind != NAME_PARENT || !is_directory;
	for (size_t i = 0; i < len; i++)
		if (name[i] == '/' && id_map_find(&set->kinds, digest_name(name, i)) == NAME_FILE)
			return true;
	return false;
}

static bool failed(const char *what, struct archive *archive)
{
	const int errnum = archive_errno(archive);
	const char *why = archive_error_string(archive);

	if (errnum > 0)
		why = strerror(errnum);
	return report("cannot %s the files of earlier attempts: %s", what,
		      why ? why : "the archive is damaged");
}

static bool write_data(struct archive *out, const void *data, size_t len)
{
	return archive_write_data(out, data, len) == (la_ssize_t)len || failed("pack", out);
}

/* libarchive counts the bytes of a hole, but does not look at them. */
static bool write_hole(struct archive *out, la_int64_t start, la_int64_t end)
{
	static char zeros[HOLE_PIECE_BYTES];

	while (start < end) {
		const size_t len = (size_t)min_u64((uint64_t)(end - start), sizeof(zeros));

		if (!write_data(out, zeros, len))
			return false;
		start += (la_int64_t)len;
	}
	return true;
}

static bool copy_entry(struct archive *in, struct archive_entry *entry, struct archive *out)
{
	la_int64_t written = 0, offset;
	const void *data;
	size_t len;
	int status;

	if (archive_write_header(out, entry) < ARCHIVE_WARN)
		return failed("pack", out);
	while ((status = archive_read_data_block(in, &data, &len, &offset)) == ARCHIVE_OK) {
		if (offset < written || offset > archive_entry_size(entry))
			return failed("read", in);
		if (!write_hole(out, written, offset) || !write_data(out, data, len))
			return false;
		written = offset + (la_int64_t)len;
	}
	if (status != ARCHIVE_EOF)
		return failed("read", in);
	return write_hole(out, written, archive_entry_size(entry));
}

/* The last worker chose the content. Whoever unpacks the results checks them further. */
static bool is_result(struct archive_entry *entry, struct bytes patterns)
{
	const char *name = archive_entry_pathname(entry);

	if (name && download_patterns_match(patterns, name))
		return true;
	return report("the checkpoint has %s, which is not among the paths to download",
		      name ? name : "an entry without a name");
}

static bool open_results(const struct earlier_results *earlier, struct archive *in)
{
	must(in);
	archive_read_support_format_tar(in);
	verified_file_seek(earlier->file, earlier->offset);
	return archive_read_open(in, earlier->file, NULL, verified_file_read_archive, NULL) ==
	       ARCHIVE_OK;
}

void earlier_results_list(const struct earlier_results *earlier, struct name_set *names)
{
	struct archive *in = archive_read_new();
	struct archive_entry *entry;
	bool ok = open_results(earlier, in);

	while (ok) {
		const int status = archive_read_next_header(in, &entry);

		if (status != ARCHIVE_OK && status != ARCHIVE_WARN)
			break;
		const char *name = archive_entry_pathname(entry);

		ok = name && name_set_add(names, name, archive_entry_filetype(entry) == AE_IFDIR);
	}
	archive_read_free(in);
}

bool earlier_results_copy(const struct earlier_results *earlier, struct bytes patterns,
			  const struct name_set *newer, struct archive *out,
			  struct name_set *copied)
{
	struct archive *in = archive_read_new();
	struct archive_entry *entry;
	int status;
	bool ok = open_results(earlier, in) || failed("read", in);

	while (ok && (status = archive_read_next_header(in, &entry)) != ARCHIVE_EOF) {
		ok = status == ARCHIVE_OK || status == ARCHIVE_WARN ? is_result(entry, patterns)
								    : failed("read", in);
		if (!ok)
			break;
		const char *name = archive_entry_pathname(entry);
		const bool is_directory = archive_entry_filetype(entry) == AE_IFDIR;

		if (!name_set_excludes(newer, name, is_directory))
			ok = name_set_add(copied, name, is_directory) && copy_entry(in, entry, out);
	}
	archive_read_free(in);
	return ok;
}
