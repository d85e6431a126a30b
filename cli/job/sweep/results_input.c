/* Finds the results directory that each path lies in. */
#include "cli/job/sweep/results_input.h"

#include <dirent.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "cli/base/fail.h"
#include "cli/base/files.h"
#include "cli/base/shell_word.h"
#include "cli/job/sweep/file_search.h"
#include "cli/job/sweep/finished_results.h"
#include "core/base/bytes_ops.h"
#include "core/base/text.h"
#include "sched/shared/proto/files/results_markers.h"

#define SEARCHED_NAMES_MAX 100000u

static bool is_tree(const char *path)
{
	return file_exists(results_path(path, RESULTS_TREE_STATE "/" RESULTS_INDEX_FILE).s);
}

static bool has_index(const char *path)
{
	return file_exists(results_path(path, RESULTS_INDEX_FILE).s);
}

static int check_results(const char *path)
{
	const struct results_path state = results_path(path, RESULTS_TREE_STATE);
	struct results_directory d;
	int code = results_directory_read(&d, is_tree(path) ? state.s : path);

	if (code == EXIT_OK)
		code = finished_results_check(&d);
	results_directory_close(&d);
	return code;
}

static bool is_results(const char *path)
{
	return is_tree(path) || has_index(path);
}

/* The nearest results directory or tree at or above the real `path`. */
static bool find_results(const char *path, char out[PATH_MAX])
{
	snprintf(out, PATH_MAX, "%s", path);
	while (!is_results(out)) {
		char *slash = strrchr(out, '/');

		if (!slash || slash == out)
			return false;
		*slash = '\0';
	}
	return true;
}

/* --- The paths that a job reads --- */

struct input_check {
	const char *own_option;
	char own[PATH_MAX]; /* the real path of the job's results, or "" */
	struct buffer
		known; /* the real paths of those that have been checked, each ending with NUL */
};

static bool is_known(const struct input_check *check, const char *real_path)
{
	for (struct bytes rest = buffer_bytes(&check->known); rest.len > 0;)
		if (bytes_equal(bytes_split(rest, '\0', &rest), bytes_str(real_path)))
			return true;
	return strcmp(real_path, check->own) == 0;
}

static void add_path(struct buffer *list, const char *path)
{
	buffer_must_append(list, bytes_of(path, strlen(path) + 1));
}

/* A file in a --results directory, such as a table, may be what the user means. */
static int check_not_own(const struct input_check *check, const char *path)
{
	char real_path[PATH_MAX];

	if (!check->own[0] || !realpath(path, real_path) || !text_has_prefix(real_path, check->own))
		return EXIT_OK;
	const char next = real_path[strlen(check->own)];

	if (next == '\0' || (next == '/' && strcmp(check->own_option, "--to") == 0))
		return fail(
			EXIT_USAGE,
			"the sweep would read its own results from %s; give %s another directory",
			path, check->own_option);
	return EXIT_OK;
}

static int check_if_results(struct input_check *check, const char *path)
{
	char real_path[PATH_MAX], found[PATH_MAX];

	if (!realpath(path, real_path) || !find_results(real_path, found) || is_known(check, found))
		return EXIT_OK;
	add_path(&check->known, found);
	return check_results(strcmp(found, real_path) == 0 ? path : found);
}

static int check_path(struct input_check *check, const char *path)
{
	const int code = check_not_own(check, path);

	return code == EXIT_OK ? check_if_results(check, path) : code;
}

/* The directory before the first wildcard or column. */
static const char *find_start(const char *pattern, char root[PATH_MAX])
{
	file_search_find_root(pattern, root);
	if (strlen(root) > 1)
		root[strlen(root) - 1] = '\0'; /* its slash */
	return root[0] ? root : ".";
}

static int check_rows(struct input_check *check, const char *path)
{
	char real_path[PATH_MAX];

	/* results_rows_read() has checked a directory. */
	if (path_is_directory(path) && realpath(path, real_path))
		add_path(&check->known, real_path);
	return check_path(check, path);
}

static struct results_path upload_path(const char *directory, const char *given)
{
	struct results_path path = {""};

	if (given[0] != '/' && strcmp(directory, ".") != 0)
		return results_path(directory, given);
	text_append(path.s, sizeof(path.s), "%s", given);
	return path;
}

/* Most file systems count each directory's `..` as a link of its parent. The others report one link. */
static bool may_have_directories(const char *path)
{
	struct stat st;

	return stat(path, &st) == 0 && st.st_nlink != 2;
}

/* Appends the visible directories in `path`, while `budget` lasts. */
static void list_directories(const char *path, uint32_t *budget, struct buffer *out)
{
	DIR *list = may_have_directories(path) ? opendir(path) : NULL;

	if (!list)
		return;
	for (const struct dirent *entry; *budget > 0 && (entry = readdir(list)); --*budget)
		if (entry->d_name[0] != '.' &&
		    (entry->d_type == DT_DIR || entry->d_type == DT_UNKNOWN))
			add_path(out, strcmp(path, ".") == 0 ? entry->d_name
							     : results_path(path, entry->d_name).s);
	closedir(list);
}

/* Searches breadth first, for the results that an upload of a parent directory leaves out. */
static void mention_left_out(const struct input_check *check, const struct upload_origin *uploads)
{
	AUTO_BUFFER queue = BUFFER_INIT(SIZE_MAX);
	uint32_t budget = SEARCHED_NAMES_MAX, count = 0;
	char path[PATH_MAX], real_path[PATH_MAX], first[PATH_MAX];

	for (struct bytes rest = buffer_bytes(&uploads->paths); rest.len > 0;) {
		const char *given = (const char *)bytes_split(rest, '\0', &rest).data;

		add_path(&queue, upload_path(uploads->directory, given).s);
	}
	for (size_t next = 0; next < queue.len;) {
		const struct bytes name = bytes_str((const char *)queue.data + next);

		next += name.len + 1;
		if (!bytes_to_string(name, path, sizeof(path)))
			continue;
		if (!is_results(path))
			list_directories(path, &budget, &queue);
		else if (file_exists(results_path(path, RESULTS_IGNORE_FILE).s) &&
			 realpath(path, real_path) && !is_known(check, real_path) && count++ == 0)
			memcpy(first, path, sizeof(first));
	}
	if (count > 0)
		print_warning("the upload leaves out the results of %u sweep(s), such as %s; if "
			      "the job reads them, add `--upload %s`",
			      count, first, shell_word(first).s);
}

static int check_upload(struct input_check *check, const char *directory, struct bytes paths)
{
	char root[PATH_MAX];
	int code = EXIT_OK;

	while (code == EXIT_OK && paths.len > 0) {
		const char *given = (const char *)bytes_split(paths, '\0', &paths).data;
		const struct results_path path = upload_path(directory, given);

		if (strchr(given, '{'))
			code = check_if_results(check, find_start(path.s, root));
		if (code == EXIT_OK)
			code = check_path(check, path.s);
	}
	return code;
}

int results_input_check_upload(const char *directory, struct bytes paths)
{
	struct input_check check = {.known = BUFFER_INIT(SIZE_MAX)};
	const int code = check_upload(&check, directory, paths);

	buffer_fini(&check.known);
	return code;
}

int results_input_check(const struct command_line *line, const struct line_file *rows,
			const struct upload_origin *uploads)
{
	const char *pattern = option_value(line, "--each-file");
	struct input_check check = {.own_option = option_value(line, "--to") ? "--to" : "--results",
				    .known = BUFFER_INIT(SIZE_MAX)};
	const char *own = option_value(line, check.own_option);
	char root[PATH_MAX];
	int code = EXIT_OK;

	if (own && !realpath(own, check.own))
		check.own[0] = '\0';
	if (rows->path[0])
		code = check_rows(&check, rows->path);
	if (code == EXIT_OK && pattern)
		code = check_path(&check, find_start(pattern, root));
	if (code == EXIT_OK)
		code = check_upload(&check, uploads->directory, buffer_bytes(&uploads->paths));
	if (code == EXIT_OK)
		mention_left_out(&check, uploads);
	buffer_fini(&check.known);
	return code;
}
