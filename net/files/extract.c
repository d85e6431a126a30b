/* Safe extraction with libarchive. */
#include "net/files/extract.h"

#include <archive.h>
#include <archive_entry.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <inttypes.h>
#include <limits.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/random.h>

#include "core/base/grow.h"
#include "core/base/id_map.h"
#include "core/base/must.h"
#include "net/files/report.h"

#define RESULT_NAMES_MAX (1u << 26)
#define READ_BYTES       (256 << 10)
#define EXTRACT_FLAGS                                                                              \
	(ARCHIVE_EXTRACT_TIME | ARCHIVE_EXTRACT_SECURE_SYMLINKS |                                  \
	 ARCHIVE_EXTRACT_SECURE_NODOTDOT | ARCHIVE_EXTRACT_SECURE_NOABSOLUTEPATHS)

struct pattern {
	char *text;
	bool matched;
};

struct extractor {
	struct archive *in, *out;
	bool is_download;
	struct stream_range unchanged;
	struct id_map results; /* hashes of the names of the changed files so far */
	struct pattern *patterns;
	size_t count, capacity;
};

static bool failed(const char *name, struct archive *archive)
{
	const char *why = archive_error_string(archive);
	const int errnum = archive_errno(archive);

	return report("cannot unpack %s: %s%s%s", name, why ? why : "the archive is damaged",
		      errnum > 0 ? ": " : "", errnum > 0 ? strerror(errnum) : "");
}

bool download_pattern_matches(const char *pattern, const char *name)
{
	const size_t len = strlen(pattern);

	return strcmp(pattern, ".") == 0 ||
	       (strncmp(pattern, name, len) == 0 && (name[len] == '\0' || name[len] == '/')) ||
	       fnmatch(pattern, name, FNM_PATHNAME | FNM_PERIOD | FNM_LEADING_DIR) == 0;
}

static bool is_requested(struct extractor *e, const char *name)
{
	bool requested = false;

	/* With such a component, a wildcard could match a file in another directory. */
	if (strncmp(name, "./", 2) == 0 || strstr(name, "/./") || strstr(name, "//"))
		return false;
	for (size_t i = 0; i < e->count; i++)
		if (download_pattern_matches(e->patterns[i].text, name))
			requested = e->patterns[i].matched = true;
	return requested;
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

/* The checks that libarchive does not make. Returns NULL if the entry is acceptable. */
static const char *refusal(struct extractor *e, struct archive_entry *entry, const char *name)
{
	const mode_t type = archive_entry_filetype(entry);

	if (strlen(name) >= PATH_MAX)
		return "its name is too long";
	if (e->is_download && !is_requested(e, name))
		return "it is not among the paths to download";
	if (archive_entry_hardlink(entry))
		return e->is_download || archive_entry_size(entry) > 0 ? "it is a hard link" : NULL;
	if (type != AE_IFREG && type != AE_IFDIR && type != AE_IFLNK)
		return "it is not a file, directory or symbolic link";
	/* libarchive would replace the link. */
	if (type == AE_IFDIR && is_symlink(name))
		return "a symbolic link is in its place, and links are not followed";
	struct stat st;

	if (e->is_download && type == AE_IFDIR && stat(name, &st) != 0 && errno == ENOTDIR)
		return "a file is in its place";
	if (e->is_download && type == AE_IFDIR && stat(name, &st) == 0 && !S_ISDIR(st.st_mode))
		return "a file is in its place";
	return NULL;
}

static bool copy_content(struct extractor *e, const char *name)
{
	const void *data;
	la_int64_t offset;
	size_t len;
	int status;

	while ((status = archive_read_data_block(e->in, &data, &len, &offset)) == ARCHIVE_OK)
		if (archive_write_data_block(e->out, data, len, offset) < ARCHIVE_OK)
			return failed(name, e->out);
	return status == ARCHIVE_EOF || failed(name, e->in);
}

static bool write_entry(struct extractor *e, struct archive_entry *entry, const char *name)
{
	if (archive_write_header(e->out, entry) < ARCHIVE_WARN)
		return failed(name, e->out);
	return copy_content(e, name) &&
	       (archive_write_finish_entry(e->out) >= ARCHIVE_WARN || failed(name, e->out));
}

static bool sync_file(const char *path)
{
	const int fd = open(path, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);

	if (fd < 0)
		return errno == ELOOP || errno == EACCES;
	const bool ok = fdatasync(fd) == 0;

	close(fd);
	return ok;
}

/* A link or an unreadable file counts as different. */
static bool have_same_content(const char *a, const char *b)
{
	static char left[READ_BYTES], right[READ_BYTES];
	const int flags = O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC;
	const int fds[] = {open(a, flags), open(b, flags)};
	bool same = fds[0] >= 0 && fds[1] >= 0;

	for (ssize_t n = 1; same && n > 0;) {
		n = read(fds[0], left, sizeof(left));
		same = n >= 0 && read(fds[1], right, sizeof(right)) == n &&
		       !memcmp(left, right, (size_t)n);
	}
	for (size_t i = 0; i < 2; i++)
		if (fds[i] >= 0)
			close(fds[i]);
	return same;
}

static void warn_if_collides(struct extractor *e, const char *name, const char *temporary)
{
	struct id key;

	crypto_generichash(key.b, sizeof(key.b), (const uint8_t *)name, strlen(name), NULL, 0);
	if (id_map_add(&e->results, key, 0) == ERR_EXISTS && !have_same_content(name, temporary))
		report("warning: %s is replaced by that of a later element or step; `witan job "
		       "fetch ID.INDEX --to DIRECTORY` gets one element's files",
		       name);
}

/* Writes under a temporary name, so that the local file is always a complete version. */
static bool download_file(struct extractor *e, struct archive_entry *entry)
{
	const uint64_t position = (uint64_t)archive_read_header_position(e->in);
	char name[PATH_MAX], temporary[PATH_MAX + 32];
	uint64_t suffix = (uint64_t)getpid();
	struct stat local;

	snprintf(name, sizeof(name), "%s", archive_entry_pathname(entry));
	const bool exists = lstat(name, &local) == 0;

	if (exists && position >= e->unchanged.start && position < e->unchanged.end) {
		if (S_ISREG(local.st_mode) && (local.st_size != archive_entry_size(entry) ||
					       local.st_mtime != archive_entry_mtime(entry)))
			report("kept the local %s: the job did not change its copy", name);
		return true;
	}
	const char *slash = strrchr(name, '/');

	(void)!getrandom(&suffix, sizeof(suffix), 0);
	snprintf(temporary, sizeof(temporary), "%.*s.witan-%016" PRIx64,
		 slash ? (int)(slash + 1 - name) : 0, name, suffix);
	archive_entry_copy_pathname(entry, temporary);
	if (archive_write_header(e->out, entry) < ARCHIVE_WARN)
		return failed(name, e->out);
	bool ok = copy_content(e, name) &&
		  (archive_write_finish_entry(e->out) >= ARCHIVE_WARN || failed(name, e->out));

	if (ok && (position < e->unchanged.start || position >= e->unchanged.end))
		warn_if_collides(e, name, temporary);
	if (ok && ((exists && !sync_file(temporary)) || rename(temporary, name) != 0))
		ok = report("cannot unpack %s: %s", name, strerror(errno));
	if (!ok)
		unlink(temporary);
	return ok;
}

static bool extract_entry(struct extractor *e, struct archive_entry *entry)
{
	const char *name = archive_entry_pathname(entry);
	const char *why = name ? refusal(e, entry, name) : "it has no name";
	const bool is_directory = archive_entry_filetype(entry) == AE_IFDIR;

	if (why)
		return report("cannot unpack %s: %s", name ? name : "an entry", why);
	/* Directories stay writable, so that they can be filled and removed. */
	archive_entry_set_perm(entry,
			       (archive_entry_perm(entry) & 0777) | (is_directory ? 0700 : 0));
	return e->is_download && !is_directory ? download_file(e, entry)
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
	if (!e->is_download)
		archive_read_support_filter_gzip(e->in);
	archive_write_disk_set_options(e->out, EXTRACT_FLAGS);
	bool ok = archive_read_open_fd(e->in, fd, READ_BYTES) == ARCHIVE_OK ||
		  failed("the files", e->in);

	while (ok && (status = archive_read_next_header(e->in, &entry)) != ARCHIVE_EOF)
		ok = status == ARCHIVE_OK || status == ARCHIVE_WARN ? extract_entry(e, entry)
								    : failed("the files", e->in);
	archive_read_free(e->in);
	archive_write_free(e->out);
	return ok;
}

bool extract_upload(int fd)
{
	return extract(&(struct extractor){0}, fd);
}

bool extract_results(int fd, struct bytes patterns, struct stream_range unchanged)
{
	struct extractor e = {.is_download = true, .unchanged = unchanged};

	while (patterns.len > 0) {
		const struct bytes line = bytes_split(patterns, '\n', &patterns);
		char *text = strndup((const char *)line.data, line.len);

		must(text);
		GROW(e.patterns, e.capacity, e.count + 1, 16);
		e.patterns[e.count++] = (struct pattern){text, strcmp(text, ".") == 0};
	}
	id_map_init(&e.results, RESULT_NAMES_MAX);
	const bool extracted = extract(&e, fd);
	bool ok = extracted;

	for (size_t i = 0; i < e.count; i++) {
		if (extracted && !e.patterns[i].matched)
			ok = report("cannot download %s: the job left no such file",
				    e.patterns[i].text);
		free(e.patterns[i].text);
	}
	free(e.patterns);
	id_map_fini(&e.results);
	return ok;
}
