/* Makes rows of the files that --each-file has found. */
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
#include "cli/job/sweep/file_search.h"
#include "core/base/bytes_ops.h"
#include "core/base/must.h"
#include "core/base/text.h"
#include "sched/shared/proto/files/results_markers.h"
#include "sched/worker/os/credential_files.h"

enum { FILE_PATH, FILE_NAME, FILE_STEM, FILE_DIR, FILE_COLUMN_COUNT };

static const char *const column_names[FILE_COLUMN_COUNT] = {"path", "name", "stem", "dir"};

struct file_rows {
	const char *pattern;
	bool is_uploaded, is_recursive;
	uint32_t column_count;
	char root[PATH_MAX]; /* see file_search_find_root() */
	struct input_table *table;
	char *upload;
};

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

/* Removes the first component that is neither empty nor `.`. Returns false if there is none. */
static bool skip_component(struct bytes *path)
{
	while (path->len > 0) {
		const struct bytes component = bytes_split(*path, '/', path);

		if (component.len > 0 && !bytes_equal(component, BYTES(".")))
			return true;
	}
	return false;
}

static struct bytes below_root(const struct file_rows *rows, const char *match)
{
	struct bytes rest = bytes_str(match);

	for (struct bytes root = bytes_str(rows->root); skip_component(&root);)
		(void)skip_component(&rest);
	(void)bytes_strip_prefix(&rest, BYTES("./"));
	return bytes_trim(rest, "/");
}

static struct bytes dir_of(const struct file_rows *rows, const char *match)
{
	const struct bytes relative = below_root(rows, match);
	const uint8_t *slash = memrchr(relative.data, '/', relative.len);

	return slash ? bytes_of(relative.data, (size_t)(slash - relative.data)) : BYTES(".");
}

/* As with --upload, a file from outside the current directory arrives under its name alone. */
static void describe_upload(const struct file_rows *rows, const char *path, char out[PATH_MAX])
{
	if (!is_outside(path))
		snprintf(out, PATH_MAX, "{path}");
	else if (rows->is_recursive)
		snprintf(out, PATH_MAX, "%.*s{dir}/{name}", PATH_MAX - (int)sizeof("{dir}/{name}"),
			 rows->root);
	else
		snprintf(out, PATH_MAX, "%.*s{name}", (int)(name_of(path) - path), path);
}

static int add_file(struct file_rows *rows, const char *path)
{
	const char *name = name_of(path);
	struct bytes values[FILE_COLUMN_COUNT] = {
		[FILE_PATH] = bytes_str(rows->is_uploaded && is_outside(path) ? name : path),
		[FILE_NAME] = bytes_str(name),
		[FILE_STEM] = stem_of(name),
		[FILE_DIR] = rows->is_recursive ? dir_of(rows, path) : BYTES("")};
	char own[PATH_MAX];

	if (!text_is_utf8(values[FILE_PATH]) || !text_is_utf8(values[FILE_DIR]))
		return fail(EXIT_USAGE, "--each-file: the name of %s is not UTF-8; rename it",
			    path);
	if (rows->is_uploaded && strchr(path, '\n'))
		return fail(EXIT_USAGE, "--each-file: the name of %s has a line break; rename it",
			    path);
	(void)bytes_strip_prefix(&values[FILE_PATH], BYTES("./"));
	if (rows->is_uploaded) {
		describe_upload(rows, path, own);
		if (rows->upload[0] && strcmp(rows->upload, own) != 0)
			return fail(EXIT_USAGE,
				    "--each-file: %s is outside the current directory, and the "
				    "files are in several; run this in a directory above them all",
				    path);
		memcpy(rows->upload, own, sizeof(own));
	}
	if (!input_table_add_row(rows->table, values, rows->column_count))
		return fail(EXIT_USAGE, "--each-file: %s", rows->table->error);
	return EXIT_OK;
}

/* How many components at the end of a match the user has not spelt out. */
static uint32_t count_unnamed_components(const struct file_rows *rows, const char *match)
{
	uint32_t count = 0;

	if (!path_is_directory(rows->pattern) && !strpbrk(rows->pattern, "*?[{"))
		return 0;
	for (struct bytes rest = below_root(rows, match); skip_component(&rest);)
		count++;
	return count;
}

/* A row's own path counts as named in the upload, so the matches of a wildcard are examined here. */
static bool is_unnamed_credential(const struct file_rows *rows, const char *match)
{
	const uint32_t unnamed_count = count_unnamed_components(rows, match);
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

/* So a sweep never takes its own output. Other wildcards than `**` are how users select the files of a
 * --results directory. */
static bool is_unnamed_result(const struct file_rows *rows, const char *match)
{
	char marker[PATH_MAX + sizeof(RESULTS_INDEX_FILE)];
	const char *below = (const char *)below_root(rows, match).data;

	for (const char *slash = strchr(below, '/'); slash; slash = strchr(slash + 1, '/')) {
		const int len = (int)(slash - match);

		snprintf(marker, sizeof(marker), "%.*s/" RESULTS_TREE_STATE, len, match);
		if (file_exists(marker))
			return true;
		snprintf(marker, sizeof(marker), "%.*s/" RESULTS_INDEX_FILE, len, match);
		if (rows->is_recursive && file_exists(marker))
			return true;
	}
	return false;
}

/* Moves the other paths to the front, in their order, and returns how many they are. `first` gets the
 * first that is left out. */
static size_t leave_out(const struct file_rows *rows, char **paths, size_t count,
			bool (*is_left_out)(const struct file_rows *rows, const char *match),
			const char **first)
{
	size_t kept = 0;

	for (size_t i = 0; i < count; i++) {
		char *match = paths[i];

		if (is_left_out(rows, match)) {
			if (kept == i)
				*first = match;
			continue;
		}
		paths[i] = paths[kept];
		paths[kept++] = match;
	}
	return kept;
}

/* Returns how many matches at the front are wanted. */
static size_t select_matches(const struct file_rows *rows, glob_t *found)
{
	const char *first = "";
	const size_t count =
		leave_out(rows, found->gl_pathv, found->gl_pathc, is_unnamed_result, &first);

	if (count < found->gl_pathc)
		print_notice("--each-file leaves out the results of sweeps, such as %s", first);
	if (!rows->is_uploaded)
		return count;
	const size_t kept = leave_out(rows, found->gl_pathv, count, is_unnamed_credential, &first);

	if (kept < count)
		print_warning("--each-file leaves out %zu credential(s), such as %s; to send one, "
			      "give its path without a wildcard",
			      count - kept, first);
	return kept;
}

static bool is_real_directory(const char *path)
{
	struct stat st;

	return lstat(path, &st) == 0 && S_ISDIR(st.st_mode);
}

int file_rows_read(const char *pattern, bool is_uploaded, struct input_table *table,
		   char upload[PATH_MAX])
{
	struct file_rows rows = {.pattern = pattern,
				 .is_uploaded = is_uploaded,
				 .is_recursive = file_search_is_recursive(pattern),
				 .table = table};
	glob_t found = {0};
	char first_skipped[PATH_MAX] = "";
	size_t skipped = 0;
	int code = EXIT_OK;

	rows.upload = upload;
	rows.column_count = rows.is_recursive ? FILE_COLUMN_COUNT : FILE_DIR;
	file_search_find_root(pattern, rows.root);
	for (uint32_t i = 0; i < rows.column_count; i++) {
		const bool is_added = input_table_add_column(table, bytes_str(column_names[i]));

		must(is_added);
	}
	if (!file_search_expand(pattern, &found))
		code = EXIT_USAGE;
	const size_t count = select_matches(&rows, &found);

	for (size_t i = 0; i < count && code == EXIT_OK; i++) {
		if (file_is_regular(found.gl_pathv[i]))
			code = add_file(&rows, found.gl_pathv[i]);
		else if (access(found.gl_pathv[i], F_OK) != 0)
			code = fail(EXIT_USAGE,
				    "--each-file: cannot read %s: %s; repair or delete it, or "
				    "leave it out of the pattern",
				    found.gl_pathv[i], strerror(errno));
		else if (rows.is_recursive && is_real_directory(found.gl_pathv[i]))
			continue;
		else if (skipped++ == 0)
			snprintf(first_skipped, sizeof(first_skipped), "%s", found.gl_pathv[i]);
	}
	globfree(&found);
	if (code == EXIT_OK && table->lines.count == 0)
		return fail(EXIT_USAGE, "--each-file: no file matches `%s`%s", pattern,
			    skipped > 0 ? "; for the files in directories, add /** to it" : "");
	if (code == EXIT_OK && skipped > 0)
		print_warning("--each-file leaves out %zu match(es) that are not files, such as "
			      "%s; `**` searches subfolders",
			      skipped, first_skipped);
	return code;
}

bool file_rows_have_columns(const struct columns *columns)
{
	for (uint32_t i = 0; i < FILE_DIR; i++)
		if (columns_find(columns, bytes_str(column_names[i])) == columns->count)
			return false;
	return true;
}

struct bytes file_rows_path(const struct columns *row)
{
	return row->values[columns_find(row, bytes_str(column_names[FILE_PATH]))];
}
