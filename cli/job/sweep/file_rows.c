/* Expands the pattern of --each-file. */
#include "cli/job/sweep/file_rows.h"

#include <errno.h>
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/base/fail.h"
#include "cli/base/files.h"
#include "core/base/bytes_ops.h"
#include "core/base/must.h"
#include "core/base/text.h"
#include "sched/os/credential_files.h"

static const char *const column_names[] = {"path", "name", "stem"};

#define COLUMN_COUNT ((uint32_t)(sizeof(column_names) / sizeof(*column_names)))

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

/* The name of a directory is no pattern, whatever its characters. Nor is that of a file, if it matches
 * nothing. Returns false after printing an error. */
static bool expand(const char *pattern, glob_t *found)
{
	AUTO_BUFFER text = BUFFER_INIT(SIZE_MAX);
	struct stat st;
	const bool exists = stat(pattern, &st) == 0;
	const bool is_directory = exists && S_ISDIR(st.st_mode);
	size_t len = strlen(pattern);

	while (is_directory && len > 0 && pattern[len - 1] == '/')
		len--;
	for (size_t i = 0; i < len; i++) {
		if (is_directory && strchr("\\*?[{", pattern[i]))
			buffer_must_append(&text, BYTES("\\"));
		buffer_must_append(&text, bytes_of(pattern + i, 1));
	}
	if (is_directory)
		buffer_must_append(&text, BYTES("/*"));
	buffer_must_append(&text, bytes_of("", 1));
	return glob((const char *)text.data,
		    GLOB_BRACE | GLOB_TILDE | (exists && !is_directory ? GLOB_NOCHECK : 0),
		    report_unreadable, found) != GLOB_ABORTED;
}

static bool is_outside(const char *path)
{
	for (struct bytes rest = bytes_str(path); rest.len > 0;)
		if (bytes_equal(bytes_split(rest, '/', &rest), BYTES("..")))
			return true;
	return path[0] == '/';
}

static const char *name_of(const char *path)
{
	const char *slash = strrchr(path, '/');

	return slash ? slash + 1 : path;
}

/* Without the last extension. */
static struct bytes stem_of(const char *name)
{
	const char *dot = strrchr(name, '.');

	return dot && dot != name ? bytes_of(name, (size_t)(dot - name)) : bytes_str(name);
}

/* As with --upload, a file from outside the current directory arrives under its name alone. */
static void describe_upload(const char *path, char out[PATH_MAX])
{
	if (is_outside(path))
		snprintf(out, PATH_MAX, "%.*s{name}", (int)(name_of(path) - path), path);
	else
		snprintf(out, PATH_MAX, "{path}");
}

static int add_file(const char *path, bool is_uploaded, struct input_table *table,
		    char upload[PATH_MAX])
{
	const char *name = name_of(path);
	struct bytes values[COLUMN_COUNT] = {
		bytes_str(is_uploaded && is_outside(path) ? name : path), bytes_str(name),
		stem_of(name)};
	char own[PATH_MAX];

	if (!text_is_utf8(values[0]))
		return fail(EXIT_USAGE, "--each-file: the name of %s is not UTF-8; rename it",
			    path);
	(void)bytes_strip_prefix(&values[0], BYTES("./"));
	if (is_uploaded) {
		describe_upload(path, own);
		if (upload[0] && strcmp(upload, own) != 0)
			return fail(EXIT_USAGE,
				    "--each-file: %s is outside the current directory, and the "
				    "files are in several; run this in a directory above them all",
				    path);
		memcpy(upload, own, sizeof(own));
	}
	if (!input_table_add_row(table, values, COLUMN_COUNT))
		return fail(EXIT_USAGE, "--each-file: %s", table->error);
	return EXIT_OK;
}

/* How many components at the end of each match the user has not spelt out. */
static uint32_t count_unnamed_components(const char *pattern)
{
	uint32_t count = 1;
	struct stat st;

	if (stat(pattern, &st) == 0 && S_ISDIR(st.st_mode))
		return 1;
	const char *wildcard = strpbrk(pattern, "*?[{");

	if (!wildcard)
		return 0;
	for (const char *c = wildcard; *c; c++)
		count += *c == '/';
	return count;
}

/* A row's own path counts as named in the upload, so the matches of a wildcard are examined here. */
static bool is_unnamed_credential(const char *match, uint32_t unnamed_count)
{
	char path[PATH_MAX];

	snprintf(path, sizeof(path), "%s", match);
	for (uint32_t i = 0; i < unnamed_count; i++) {
		char *slash = strrchr(path, '/');

		if (credential_path_matches(path, i == 0 ? S_IFREG : S_IFDIR))
			return true;
		if (!slash)
			break;
		*slash = '\0';
	}
	return unnamed_count > 0 && credential_file_matches(match);
}

/* Moves the other matches to the front, in their order, and returns how many they are. */
static size_t leave_out_credentials(const char *pattern, glob_t *found)
{
	const uint32_t unnamed_count = count_unnamed_components(pattern);
	const char *first = NULL;
	size_t kept = 0;

	for (size_t i = 0; i < found->gl_pathc; i++) {
		char *match = found->gl_pathv[i];

		if (is_unnamed_credential(match, unnamed_count)) {
			first = first ? first : match;
			continue;
		}
		found->gl_pathv[i] = found->gl_pathv[kept];
		found->gl_pathv[kept++] = match;
	}
	if (first)
		fail(EXIT_OK,
		     "warning: --each-file leaves out %zu credential(s), such as %s; to send one, "
		     "give its path without a wildcard",
		     found->gl_pathc - kept, first);
	return kept;
}

int file_rows_read(const char *pattern, bool is_uploaded, struct input_table *table,
		   char upload[PATH_MAX])
{
	glob_t found = {0};
	char first_skipped[PATH_MAX] = "";
	size_t skipped = 0;
	int code = EXIT_OK;

	if (strstr(pattern, "**") && !file_exists(pattern))
		return fail(EXIT_USAGE, "--each-file: `**` does not search subdirectories; name "
					"each level, as in '{*,*/*}.txt'");
	for (uint32_t i = 0; i < COLUMN_COUNT; i++) {
		const bool is_added = input_table_add_column(table, bytes_str(column_names[i]));

		must(is_added);
	}
	if (!expand(pattern, &found))
		code = EXIT_USAGE;
	const size_t count = is_uploaded ? leave_out_credentials(pattern, &found) : found.gl_pathc;

	for (size_t i = 0; i < count && code == EXIT_OK; i++) {
		if (file_is_regular(found.gl_pathv[i]))
			code = add_file(found.gl_pathv[i], is_uploaded, table, upload);
		else if (access(found.gl_pathv[i], F_OK) != 0)
			code = fail(EXIT_USAGE,
				    "--each-file: cannot read %s: %s; repair or delete it, or "
				    "leave it out of the pattern",
				    found.gl_pathv[i], strerror(errno));
		else if (skipped++ == 0)
			snprintf(first_skipped, sizeof(first_skipped), "%s", found.gl_pathv[i]);
	}
	globfree(&found);
	if (code == EXIT_OK && table->lines.count == 0)
		return fail(EXIT_USAGE, "--each-file: no file matches `%s`%s", pattern,
			    skipped > 0 ? "; for the files in directories, add /* to it" : "");
	if (code == EXIT_OK && skipped > 0)
		fail(EXIT_OK,
		     "warning: --each-file leaves out %zu match(es) that are not files, such as %s",
		     skipped, first_skipped);
	return code;
}

bool file_rows_have_columns(const struct columns *columns)
{
	for (uint32_t i = 0; i < COLUMN_COUNT; i++)
		if (columns_find(columns, bytes_str(column_names[i])) == columns->count)
			return false;
	return true;
}

struct bytes file_rows_path(const struct columns *row)
{
	return row->values[columns_find(row, bytes_str(column_names[0]))];
}
