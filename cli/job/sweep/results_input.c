/* Reads the index of another command's results directory. */
#include "cli/job/sweep/results_input.h"

#include <dirent.h>
#include <errno.h>
#include <stdlib.h>

#include "cli/base/fail.h"
#include "cli/base/files.h"
#include "cli/base/shell_word.h"
#include "cli/job/sweep/file_search.h"
#include "cli/job/sweep/metric_columns.h"
#include "cli/job/sweep/results_tree.h"
#include "cli/job/sweep/row_contents.h"
#include "core/base/bytes_ops.h"
#include "core/base/text.h"
#include "sched/job/arrays/placeholder_check.h"
#include "sched/proto/files/results_markers.h"

#define DIRECTORY_COLUMN   "directory"
#define SEARCHED_NAMES_MAX 100000u

static bool is_tree(const char *path)
{
	return file_exists(results_path(path, RESULTS_TREE_STATE "/" RESULTS_INDEX_FILE).s);
}

static bool has_index(const char *path)
{
	return file_exists(results_path(path, RESULTS_INDEX_FILE).s);
}

/* --- Whether it is finished --- */

static bool has_result(const struct results_directory *d, const struct results_entry *entry)
{
	return results_entry_is_complete(entry) && row_contents_exist(d, entry) &&
	       results_tree_state(d, entry) == TREE_DELIVERED;
}

/* Returns false if there is none. Without --resume, a row gets its entry only when it is gathered. */
static bool describe_problem(const struct results_directory *d, char *out, size_t size)
{
	struct results_entry entry, first = {0};
	uint32_t total = 0, lacking = 0;

	for (struct bytes rest = d->entries; results_index_next(&rest, &entry); total++)
		if (!has_result(d, &entry) && lacking++ == 0)
			first = entry;
	if (d->is_being_written)
		snprintf(out, size, "another command is still writing to it");
	else if (results_directory_is_outdated(d))
		snprintf(out, size, "its last command could not record which rows are outdated");
	else if (lacking > 0)
		snprintf(out, size,
			 "%u of its rows have failed, have not finished or lack files, such as %s",
			 lacking, first.name);
	else if (total == 0 || total < d->header.element_count)
		snprintf(out, size, "some of its rows have not been gathered");
	else
		return false;
	return true;
}

static bool is_accepted_as_it_is(const struct results_directory *d)
{
	return !file_exists(results_path(d->label, RESULTS_IGNORE_FILE).s);
}

static int check_finished(const struct results_directory *d)
{
	char problem[128 + ELEMENT_NAME_MAX];

	if (!describe_problem(d, problem, sizeof(problem))) {
		if (!d->header.is_resumed && d->header.element_count == 0)
			fail(EXIT_OK,
			     "warning: an earlier witan did not record whether %s has all rows",
			     d->label);
		return EXIT_OK;
	}
	if (is_accepted_as_it_is(d))
		return fail(EXIT_OK, "warning: %s is not finished: %s", d->label, problem);
	return fail(
		EXIT_USAGE,
		"%s is not finished: %s; repeat its command%s, or delete %s/" RESULTS_IGNORE_FILE
		" to use it as it is",
		d->label, problem, d->is_tree ? "" : " with --resume", d->label);
}

static int check_results(const char *path)
{
	const struct results_path state = results_path(path, RESULTS_TREE_STATE);
	struct results_directory d;
	int code = results_directory_read(&d, is_tree(path) ? state.s : path);

	if (code == EXIT_OK)
		code = check_finished(&d);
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

	/* results_input_read_rows() has checked a directory. */
	if (path_is_directory(path) && realpath(path, real_path))
		add_path(&check->known, real_path);
	return check_path(check, path);
}

/* Appends the visible directories in `path`, while `budget` lasts. */
static void list_directories(const char *path, uint32_t *budget, struct buffer *out)
{
	DIR *list = opendir(path);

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
static void mention_left_out(const struct input_check *check, struct buffer *queue)
{
	uint32_t budget = SEARCHED_NAMES_MAX, count = 0;
	char path[PATH_MAX], real_path[PATH_MAX], first[PATH_MAX];

	for (size_t next = 0; next < queue->len;) {
		const struct bytes name = bytes_str((const char *)queue->data + next);

		next += name.len + 1;
		if (!bytes_to_string(name, path, sizeof(path)))
			continue;
		if (!is_results(path))
			list_directories(path, &budget, queue);
		else if (file_exists(results_path(path, RESULTS_IGNORE_FILE).s) &&
			 realpath(path, real_path) && !is_known(check, real_path) && count++ == 0)
			memcpy(first, path, sizeof(first));
	}
	if (count > 0)
		fail(EXIT_OK,
		     "warning: the upload leaves out the results of %u sweep(s), such as %s; if "
		     "the job reads them, add `--upload %s`",
		     count, first, shell_word(first).s);
}

/* Appends those of the paths that are directories. */
static int check_upload(struct input_check *check, const char *directory, struct bytes paths,
			struct buffer *directories)
{
	char root[PATH_MAX];
	int code = EXIT_OK;

	while (code == EXIT_OK && paths.len > 0) {
		const char *given = (const char *)bytes_split(paths, '\0', &paths).data;
		const struct results_path joined = results_path(directory, given);
		const char *path =
			given[0] == '/' || strcmp(directory, ".") == 0 ? given : joined.s;

		if (strchr(given, '{'))
			code = check_if_results(check, find_start(path, root));
		if (code == EXIT_OK)
			code = check_path(check, path);
		if (path_is_directory(path))
			add_path(directories, path);
	}
	return code;
}

int results_input_check_upload(const char *directory, struct bytes paths)
{
	struct input_check check = {.known = BUFFER_INIT(SIZE_MAX)};
	AUTO_BUFFER directories = BUFFER_INIT(SIZE_MAX);
	const int code = check_upload(&check, directory, paths, &directories);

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
	AUTO_BUFFER directories = BUFFER_INIT(SIZE_MAX);
	char root[PATH_MAX];
	int code = EXIT_OK;

	if (own && !realpath(own, check.own))
		check.own[0] = '\0';
	if (rows->path[0])
		code = check_rows(&check, rows->path);
	if (code == EXIT_OK && pattern)
		code = check_path(&check, find_start(pattern, root));
	if (code == EXIT_OK)
		code = check_upload(&check, uploads->directory, buffer_bytes(&uploads->paths),
				    &directories);
	if (code == EXIT_OK)
		mention_left_out(&check, &directories);
	buffer_fini(&check.known);
	return code;
}

/* --- Rows --- */

struct next_stage {
	const struct results_directory *d;
	const struct job_spec *spec;
	const struct columns *inputs;
	const struct metric_columns *metrics;
	struct bytes other_uses;
	uint32_t passed[COLUMNS_MAX], passed_count; /* the positions of the metrics that it uses */

	/* The rows that lack such a metric. */
	uint32_t lacking_count;
	char first_lacking[ELEMENT_NAME_MAX + 1];
	const char *first_lacked;
};

/* Columns identify a row, so a metric that the job does not use must not become one. */
static bool uses_metric(const struct next_stage *stage, struct bytes name)
{
	const struct job_spec *spec = stage->spec;
	const struct columns only = {.names = {name}, .count = 1};

	if (column_name_problem(name))
		return false;
	return placeholder_names_column(spec, name) || columns_appear_in(&only, spec->env) ||
	       columns_appear_in(&only, spec->exec_options.files.download) ||
	       columns_appear_in(&only, bytes_str(spec->directory)) ||
	       columns_appear_in(&only, stage->other_uses);
}

static bool add_header(struct next_stage *stage, struct input_table *table)
{
	struct columns header = *stage->inputs;

	if (header.count == COLUMNS_MAX)
		return input_table_fail(table, "more than the limit of %u columns", COLUMNS_MAX);
	header.names[header.count++] = BYTES(DIRECTORY_COLUMN);
	for (uint32_t i = 0; i < stage->metrics->count; i++) {
		const struct bytes name = bytes_str(stage->metrics->names[i]);

		if (!uses_metric(stage, name))
			continue;
		const uint32_t other = columns_find_variable(&header, name);

		if (other <= stage->inputs->count) { /* an input, or DIRECTORY_COLUMN */
			input_table_warn(
				table,
				"the metric `%.*s` is left out: its variable is that of {%.*s}",
				BYTES_ARG(input_table_excerpt(name)),
				BYTES_ARG(input_table_excerpt(header.names[other])));
			continue;
		}
		if (other < header.count)
			return input_table_fail(
				table,
				"the metrics {%.*s} and {%.*s} have the same variable; "
				"use only one of them, by its placeholder",
				BYTES_ARG(input_table_excerpt(header.names[other])),
				BYTES_ARG(input_table_excerpt(name)));
		if (header.count == COLUMNS_MAX)
			return input_table_fail(table, "more than the limit of %u columns",
						COLUMNS_MAX);
		stage->passed[stage->passed_count++] = i;
		header.names[header.count++] = name;
	}
	return input_table_add_header(table, &header);
}

/* Of LABEL:KEY. A name without a colon is all key. */
static struct bytes split_label(struct bytes name, struct bytes *key)
{
	*key = name;
	return memchr(name.data, ':', name.len) ? bytes_split(name, ':', key) : BYTES("");
}

/* If `name` is LABEL:KEY and no metric, a metric with the same label or key. Otherwise NULL. */
static const char *find_meant_metric(const struct metric_columns *metrics, struct bytes name)
{
	struct bytes key, other_key;
	const struct bytes label = split_label(name, &key);
	const char *meant = NULL;

	if (bytes_has_prefix(key, BYTES("."))) /* jq's path, or Python's format */
		return NULL;
	for (uint32_t i = 0; label.len > 0 && i < metrics->count; i++) {
		const struct bytes other = bytes_str(metrics->names[i]);

		if (bytes_equal(other, name))
			return NULL;
		if (bytes_equal(split_label(other, &other_key), label) ||
		    bytes_equal(other_key, key))
			meant = metrics->names[i];
	}
	return meant;
}

/* Whether it has no syntax other than the braces of placeholders. */
static bool is_plain_word(struct bytes word)
{
	for (struct bytes before, name; placeholder_next(&word, &before, &name);)
		if (!placeholder_is_plain_text(before) || !placeholder_is_plain_text(name))
			return false;
	return placeholder_is_plain_text(word);
}

/* The usual check for unknown columns leaves names with a colon to the program. */
static bool check_labels(const struct next_stage *stage, struct bytes words,
			 struct input_table *table)
{
	struct unpack u;

	for (uint32_t left = words.len > 0 ? unpack_init_array(&u, words) : 0; left > 0; left--) {
		struct bytes rest = unpack_text(&u, JOB_TEXT_MAX), before, name;

		if (!is_plain_word(rest))
			continue;
		while (placeholder_next(&rest, &before, &name)) {
			const char *meant = find_meant_metric(stage->metrics, name);

			if (meant && columns_find(stage->inputs, name) == stage->inputs->count)
				return input_table_fail(
					table, "no row has `%.*s`; did you mean {%.80s}?",
					BYTES_ARG(input_table_excerpt(name)), meant);
		}
	}
	return true;
}

static void note_lacking(struct next_stage *stage, const struct results_entry *entry,
			 uint32_t metric)
{
	if (stage->lacking_count++ > 0)
		return;
	memcpy(stage->first_lacking, entry->name, sizeof(stage->first_lacking));
	stage->first_lacked = stage->metrics->names[metric];
}

static int report_lacking(const struct next_stage *stage)
{
	const char *path = stage->d->path;

	if (stage->lacking_count == 0)
		return EXIT_OK;
	if (is_accepted_as_it_is(stage->d))
		return fail(EXIT_OK,
			    "warning: leaving out %u row(s) of %s that lack a metric, such as %s, "
			    "which has no `%s`",
			    stage->lacking_count, path, stage->first_lacking, stage->first_lacked);
	return fail(EXIT_USAGE,
		    "%u row(s) of %s lack a metric that the job uses, such as %s, which has no "
		    "`%s`; to leave them out, delete %s/" RESULTS_IGNORE_FILE,
		    stage->lacking_count, path, stage->first_lacking, stage->first_lacked, path);
}

static bool find_value(const struct next_stage *stage, const struct results_entry *entry,
		       uint32_t column, struct bytes *out)
{
	struct metric_list list = metrics_of_entry(entry);
	struct metric metric;

	for (uint32_t position; metric_columns_next(stage->metrics, &list, &metric, &position);) {
		*out = metric.text;
		if (position == column)
			return metric.kind != METRIC_NULL;
	}
	return false;
}

static bool add_row(struct next_stage *stage, const struct results_entry *entry,
		    struct input_table *table)
{
	AUTO_TABLE_INPUTS row = {0};
	const struct results_path in_place = results_path(stage->d->path, entry->name);
	struct bytes *values = row.columns.values;

	if (!results_table_read_inputs(entry->line, &row) ||
	    row.columns.count != stage->inputs->count)
		return input_table_fail(table, "the record of %s is damaged", entry->name);
	values[row.columns.count++] =
		bytes_str(stage->spec->directory[0] ? in_place.s : entry->name);
	for (uint32_t i = 0; i < stage->passed_count; i++) {
		if (!find_value(stage, entry, stage->passed[i], &values[row.columns.count++])) {
			note_lacking(stage, entry, stage->passed[i]);
			return true;
		}
	}
	return input_table_add_row(table, values, row.columns.count);
}

static int add_rows(const struct results_directory *d, const struct job_spec *spec,
		    struct bytes other_uses, struct input_table *table)
{
	AUTO_TABLE_INPUTS inputs = {0};
	AUTO_METRIC_COLUMNS metrics;
	struct next_stage stage = {.d = d,
				   .spec = spec,
				   .inputs = &inputs.columns,
				   .metrics = &metrics,
				   .other_uses = other_uses};
	struct results_entry entry;

	(void)results_table_read_header(d->header.line, &inputs);
	metric_columns_init(&metrics, d->entries, &inputs.columns);
	bool is_valid = add_header(&stage, table) && check_labels(&stage, spec->env, table);

	for (uint32_t i = 0; is_valid && i < job_spec_step_count(spec); i++)
		is_valid = check_labels(&stage, job_spec_step(spec, i).command, table);
	for (struct bytes rest = d->entries; is_valid && results_index_next(&rest, &entry);)
		if (has_result(d, &entry))
			is_valid = add_row(&stage, &entry, table);
	if (!is_valid)
		return fail(EXIT_USAGE, "%s: %s", d->path, table->error);
	const int code = report_lacking(&stage);

	if (code != EXIT_OK)
		return code;
	return table->lines.count > 0 ? EXIT_OK
				      : fail(EXIT_USAGE, "no row in %s has a result", d->path);
}

int results_input_read_rows(const char *path, const struct job_spec *spec, struct bytes other_uses,
			    struct input_table *table, char upload[PATH_MAX])
{
	const bool is_uploaded = !spec->directory[0];
	struct results_directory d;

	if (!has_index(path))
		return fail(
			EXIT_USAGE,
			"%s is neither a table nor a directory of --results; for its files, use "
			"--each-file",
			path);
	/* From an absolute path, the directory arrives under its name alone. */
	if (is_uploaded && !realpath(path, upload))
		return fail(EXIT_USAGE, "cannot read %s: %s", path, strerror(errno));
	if (is_uploaded)
		text_append(upload, PATH_MAX, "/{" DIRECTORY_COLUMN "}");
	int code = results_directory_read(&d, path);

	if (code == EXIT_OK && d.is_tree)
		code = fail(EXIT_USAGE,
			    "the rows of --to have no directories; for the files in %s, use "
			    "--each-file, and for the table, --upload %s/" RESULTS_EXACT_TABLE,
			    d.label, path);
	if (code == EXIT_OK)
		code = check_finished(&d);
	if (code == EXIT_OK)
		code = add_rows(&d, spec, other_uses, table);
	results_directory_close(&d);
	return code;
}
