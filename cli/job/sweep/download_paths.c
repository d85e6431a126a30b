/* Expands the download paths of each row. */
#include "cli/job/sweep/download_paths.h"

#include "cli/base/fail.h"
#include "cli/job/sweep/file_rows.h"
#include "cli/job/sweep/results_index.h"
#include "sched/shared/job/arrays/row.h"
#include "sched/shared/job/arrays/row_paths.h"

/* Further collisions show when the files arrive, and lose nothing. */
#define CHECKED_PATHS_MAX (1u << 24)

struct download_check {
	const struct job_spec *spec;
	const struct line_file *inputs;
	bool is_tree;
	/* To the first row that has a path, or that has one below it. */
	struct id_map paths, parents;
};

static uint32_t find_other_row(const struct id_map *map, struct id key, uint32_t number)
{
	const uint32_t other = id_map_find(map, key);

	return other == number ? ID_MAP_NONE : other;
}

/* Returns the number of an earlier row that is in the way, or ID_MAP_NONE. */
static uint32_t claim_path(struct download_check *check, struct bytes path, uint32_t number)
{
	const struct id key = results_values_hash(&path, 1);
	uint32_t other = find_other_row(&check->paths, key, number);

	if (other == ID_MAP_NONE)
		other = find_other_row(&check->parents, key, number);
	(void)!id_map_add(&check->paths, key, number);
	for (size_t len = 0; check->is_tree && other == ID_MAP_NONE && len < path.len; len++) {
		if (path.data[len] != '/')
			continue;
		const struct id parent = results_values_hash(&(struct bytes){path.data, len}, 1);

		other = find_other_row(&check->paths, parent, number);
		(void)!id_map_add(&check->parents, parent, number);
	}
	return other;
}

/* The command would write to the file that it reads. With {path}, that is what the user has asked for. */
static bool is_own_input(struct bytes pattern, struct bytes path, const struct columns *row)
{
	AUTO_BUFFER input = BUFFER_INIT(DOWNLOAD_TEXT_MAX);

	return !bytes_equal(pattern, BYTES("{path}")) && file_rows_have_columns(row) &&
	       !row_paths_expand_downloads(BYTES("{path}"), row, &input) &&
	       bytes_equal(bytes_before(buffer_bytes(&input), '\n'), path);
}

static bool has_wildcard(struct bytes path)
{
	for (size_t i = 0; i < path.len; i++) {
		if (strchr("*?[", path.data[i]))
			return true;
		if (path.data[i] == '\\')
			i++;
	}
	return false;
}

/* A path that the values cannot make is left to row_downloads_attach(). */
static int check_download(struct download_check *check, struct bytes pattern,
			  const struct columns *row, uint32_t number)
{
	AUTO_BUFFER expanded = BUFFER_INIT(DOWNLOAD_TEXT_MAX);

	if (!(check->is_tree || row_path_has_column(row, pattern)) ||
	    row_paths_expand_downloads(pattern, row, &expanded))
		return EXIT_OK;
	const struct bytes path = bytes_before(buffer_bytes(&expanded), '\n');

	if (check->is_tree && has_wildcard(path)) /* a collision shows when the files arrive */
		return EXIT_OK;
	const uint32_t other = claim_path(check, path, number);

	if (other != ID_MAP_NONE && check->is_tree)
		return fail(
			EXIT_USAGE,
			"rows %u and %u would both download `%.*s`; give `%.*s` a column in which "
			"they differ, such as {dir} or {name}, or if it is a folder, add `/*`",
			other, number, BYTES_ARG(path), BYTES_ARG(pattern));
	if (other != ID_MAP_NONE)
		return fail(EXIT_USAGE,
			    "rows %u and %u would download `%.*s` to the same path; add "
			    "`--results DIRECTORY`, which keeps the rows apart, or a column "
			    "in which they differ",
			    other, number, BYTES_ARG(pattern));
	if (check->is_tree && is_own_input(pattern, path, row))
		return fail(EXIT_USAGE,
			    "in the job, `%.*s` would be both the input and the output; give the "
			    "output "
			    "another name, or start the pattern with a folder in the current "
			    "directory, "
			    "which may be a link",
			    BYTES_ARG(path));
	return EXIT_OK;
}

/* A tree also has the rows that do not run now. */
static int check_downloads(struct download_check *check)
{
	AUTO_BUFFER values = BUFFER_INIT(LINE_LENGTH_MAX);
	struct bytes rows = buffer_bytes(&check->inputs->text);
	struct columns row;
	int code = EXIT_OK;

	columns_read(check->spec->columns, &row);
	for (uint32_t number = 1; rows.len > 0 && code == EXIT_OK; number++) {
		const struct bytes line = bytes_split(rows, '\n', &rows);
		struct bytes rest = check->spec->exec_options.files.download;

		if (!(check->is_tree || job_array_contains(&check->spec->array, number)) ||
		    !row_decode(line, row.values, row.count, &values))
			continue;
		while (rest.len > 0 && code == EXIT_OK)
			code = check_download(check, bytes_split(rest, '\n', &rest), &row, number);
	}
	return code;
}

int download_paths_check(const struct job_spec *spec, const struct line_file *inputs, bool is_tree)
{
	struct download_check check = {.spec = spec, .inputs = inputs, .is_tree = is_tree};

	if (spec->exec_options.files.download.len == 0)
		return EXIT_OK;
	id_map_init(&check.paths, CHECKED_PATHS_MAX);
	id_map_init(&check.parents, CHECKED_PATHS_MAX);
	const int code = check_downloads(&check);

	id_map_fini(&check.paths);
	id_map_fini(&check.parents);
	return code;
}
