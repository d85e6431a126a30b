/* glob() does the matching. For `**`, it runs once in each directory of a walk. */
#include "cli/job/sweep/file_search.h"

#include <errno.h>
#include <fts.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "cli/base/fail.h"
#include "cli/base/files.h"
#include "core/base/bytes_ops.h"
#include "core/base/string_order.h"
#include "sched/shared/proto/files/path_pattern.h"

#define SPECIAL_CHARACTERS "\\*?[{"

bool path_is_directory(const char *path)
{
	struct stat st;

	return stat(path, &st) == 0 && S_ISDIR(st.st_mode);
}

/* Returns non-zero to end the search. */
static int report_unreadable(const char *path, int errnum)
{
	if (errnum == ENOENT || errnum == ENOTDIR)
		return EXIT_OK;
	return fail(
		EXIT_USAGE,
		"--each-file cannot list %s: %s; make it readable, or leave it out of the pattern",
		path, strerror(errnum));
}

/* The name of a directory is no pattern, whatever its characters. It may be "". */
static bool search_in(const char *directory, const char *pattern, int flags, glob_t *found)
{
	AUTO_BUFFER text = BUFFER_INIT(SIZE_MAX);
	size_t len = strlen(directory);

	while (len > 0 && directory[len - 1] == '/')
		len--;
	for (size_t i = 0; i < len; i++) {
		if (strchr(SPECIAL_CHARACTERS "~", directory[i]))
			buffer_must_append(&text, BYTES("\\"));
		buffer_must_append(&text, bytes_of(directory + i, 1));
	}
	if (directory[0])
		buffer_must_append(&text, BYTES("/"));
	buffer_must_append(&text, bytes_of(pattern, strlen(pattern) + 1));
	return glob((const char *)text.data,
		    GLOB_BRACE | GLOB_TILDE | flags | (found->gl_pathv ? GLOB_APPEND : 0),
		    report_unreadable, found) != GLOB_ABORTED;
}

bool file_search_is_recursive(const char *pattern)
{
	return strstr(pattern, "**") && !file_exists(pattern);
}

void file_search_find_root(const char *pattern, char out[PATH_MAX])
{
	const char *recursive = pattern_find_recursive(pattern);
	size_t len = recursive ? (size_t)(recursive - pattern) : strlen(pattern);
	glob_t home = {0};

	snprintf(out, PATH_MAX, "%.*s", (int)len, pattern);
	if (path_is_directory(out)) {
		snprintf(out, PATH_MAX, "%.*s%s", (int)len, pattern, recursive ? "" : "/");
		return;
	}
	len = strcspn(out, SPECIAL_CHARACTERS);
	while (len > 0 && out[len - 1] != '/')
		len--;
	out[len] = '\0';
	if (out[0] == '~' && glob(out, GLOB_TILDE, NULL, &home) == 0)
		snprintf(out, PATH_MAX, "%s", home.gl_pathv[0]);
	globfree(&home);
}

static bool search_below(char *start, const char *pattern, glob_t *found)
{
	FTS *walk = fts_open((char *[]){start, NULL},
			     FTS_PHYSICAL | FTS_COMFOLLOW | FTS_NOCHDIR | FTS_NOSTAT, NULL);
	bool ok = true;

	if (!walk)
		return report_unreadable(start, errno) == EXIT_OK;
	for (FTSENT *file; ok && (file = fts_read(walk));) {
		if (file->fts_level > FTS_ROOTLEVEL && file->fts_name[0] == '.')
			fts_set(walk, file, FTS_SKIP);
		else if (file->fts_info == FTS_D)
			ok = search_in(file->fts_path, pattern, GLOB_NOSORT, found);
		else if (file->fts_info == FTS_DNR || file->fts_info == FTS_ERR ||
			 file->fts_info == FTS_NS)
			ok = report_unreadable(file->fts_path, file->fts_errno) == EXIT_OK;
	}
	fts_close(walk);
	return ok;
}

static bool search_recursively(const char *pattern, glob_t *found)
{
	const char *recursive = pattern_find_recursive(pattern);
	const char *after = recursive ? recursive + strspn(recursive, "*") : "";
	char before[PATH_MAX] = ".";
	glob_t starts = {0};
	bool ok;

	after += strspn(after, "/");
	if (!recursive || strstr(after, "**")) {
		fail(EXIT_USAGE, "--each-file takes one `**`, between slashes, as in "
				 "'photos/**/*.jpg'");
		return false;
	}
	if (recursive != pattern)
		snprintf(before, sizeof(before), "%.*s", (int)(recursive - pattern), pattern);
	if (!after[0])
		after = "*";
	if (path_is_directory(before)) {
		ok = search_below(before, after, found);
	} else {
		ok = search_in("", before, 0, &starts);
		for (size_t i = 0; ok && i < starts.gl_pathc; i++)
			ok = search_below(starts.gl_pathv[i], after, found);
		globfree(&starts);
	}
	if (found->gl_pathc > 1)
		qsort(found->gl_pathv, found->gl_pathc, sizeof(*found->gl_pathv), string_order);
	return ok;
}

/* The name of a file is no pattern either, if it matches nothing. */
bool file_search_expand(const char *pattern, glob_t *found)
{
	if (file_search_is_recursive(pattern))
		return search_recursively(pattern, found);
	if (path_is_directory(pattern))
		return search_in(pattern, "*", 0, found);
	return search_in("", pattern, file_exists(pattern) ? GLOB_NOCHECK : 0, found);
}
