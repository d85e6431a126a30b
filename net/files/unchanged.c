/* Compares a job's directory with its upload. */
#include "net/files/unchanged.h"

#include <archive.h>
#include <archive_entry.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>

#include "core/base/grow.h"
#include "core/base/must.h"
#include "net/files/extract.h"
#include "net/files/report.h"

#define BLOCK_BYTES (64 << 10)

static bool is_result(struct bytes patterns, const char *name)
{
	while (patterns.len > 0) {
		const struct bytes line = bytes_split(patterns, '\n', &patterns);
		char pattern[PATH_MAX];

		snprintf(pattern, sizeof(pattern), "%.*s", (int)line.len, (const char *)line.data);
		if (download_pattern_matches(pattern, name))
			return true;
	}
	return false;
}

static bool has_same_content(struct archive *upload, const char *name)
{
	static char uploaded[BLOCK_BYTES], current[BLOCK_BYTES];
	const int fd = open(name, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	ssize_t n;

	if (fd < 0)
		return false;
	do
		n = archive_read_data(upload, uploaded, sizeof(uploaded));
	while (n > 0 && read(fd, current, (size_t)n) == n && !memcmp(uploaded, current, (size_t)n));
	close(fd);
	return n == 0;
}

static bool has_target(const char *name, const char *expected)
{
	char target[PATH_MAX + 1] = "";

	return expected && readlink(name, target, PATH_MAX) >= 0 && !strcmp(target, expected);
}

/* Size and time are not enough: a fast job can rewrite a file within the same second. */
static bool is_unchanged(struct archive *upload, struct archive_entry *entry, const char *name)
{
	struct stat st;

	if (lstat(name, &st) != 0)
		return false;
	if (S_ISLNK(st.st_mode))
		return has_target(name, archive_entry_symlink(entry));
	return S_ISREG(st.st_mode) && !((st.st_mode ^ archive_entry_mode(entry)) & S_IRWXU) &&
	       st.st_size == archive_entry_size(entry) &&
	       st.st_mtime == archive_entry_mtime(entry) && has_same_content(upload, name);
}

static void add_name(struct unchanged_files *files, const char *name)
{
	char *copy = strdup(name);

	must(copy);
	GROW(files->names, files->capacity, files->count + 1, 16);
	files->names[files->count++] = copy;
}

static int compare_names(const void *a, const void *b)
{
	return strcmp(*(const char *const *)a, *(const char *const *)b);
}

bool unchanged_files_find(struct unchanged_files *out, int upload_fd, struct bytes patterns)
{
	struct archive *upload = archive_read_new();
	struct archive_entry *entry;

	must(upload);
	archive_read_support_format_tar(upload);
	archive_read_support_filter_gzip(upload);
	(void)lseek(upload_fd, 0, SEEK_SET);
	int status = archive_read_open_fd(upload, upload_fd, BLOCK_BYTES);

	while (status != ARCHIVE_FATAL &&
	       ((status = archive_read_next_header(upload, &entry)) == ARCHIVE_OK ||
		status == ARCHIVE_WARN)) {
		const char *name = archive_entry_pathname(entry);

		while (name && !strncmp(name, "./", 2))
			name += 2;
		if (name && is_result(patterns, name) && is_unchanged(upload, entry, name))
			add_name(out, name);
	}
	archive_read_free(upload);
	if (out->count > 0)
		qsort(out->names, out->count, sizeof(*out->names), compare_names);
	return status == ARCHIVE_EOF || report("cannot read the upload to compare the results");
}

bool unchanged_files_contain(const struct unchanged_files *files, const char *name)
{
	return files->count > 0 &&
	       bsearch(&name, files->names, files->count, sizeof(*files->names), compare_names);
}

void unchanged_files_fini(struct unchanged_files *files)
{
	for (size_t i = 0; i < files->count; i++)
		free(files->names[i]);
	free(files->names);
}
