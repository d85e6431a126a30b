/* The files of an array's rows: selections, paths with columns, lines of results.csv, metrics and the
 * files of a tree. */
#include <jansson.h>

#include "cli/job/sweep/metric_label.h"
#include "cli/job/sweep/metrics.h"
#include "cli/job/sweep/results_table.h"
#include "core/base/bytes_ops.h"
#include "core/base/must.h"
#include "sched/shared/job/arrays/row_files.h"
#include "sched/shared/job/arrays/row_paths.h"
#include "sched/shared/proto/files/part_selection.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void select_parts(struct bytes selection)
{
	struct blob_id ids[] = {{.hash = {1}, .size = 1}, {.hash = {2}, .size = 2}};
	AUTO_BUFFER whole = BUFFER_INIT(BLOB_ROOT_SIZE_MAX);
	AUTO_BUFFER root = BUFFER_INIT(BLOB_ROOT_SIZE_MAX);
	struct blob_parts parts;

	must_ok(blob_parts_encode(ids, 2, true, &whole));
	must_ok(blob_parts_decode(buffer_bytes(&whole), &parts));
	if (part_selection_build_root(&parts, selection, selection, &root) == OK)
		must(part_selection_root_id(buffer_bytes(&root), 0).parts_size <= parts.size);
}

/* The first line is a path, and the rest is the value. */
static void expand_path(struct bytes input)
{
	AUTO_BUFFER patterns = BUFFER_INIT(DOWNLOAD_TEXT_MAX);
	struct columns row = {.names = {BYTES("v")}, .count = 1};
	struct value_shapes shapes = {0};
	const struct bytes path = bytes_split(input, '\n', &row.values[0]);

	if (path.len == 0 || memchr(input.data, 0, input.len) ||
	    row_paths_expand_downloads(path, &row, &patterns))
		return;
	must(patterns.data[0] != '/' && !memmem(patterns.data, patterns.len, "/../", 4));
	value_shapes_add(&shapes, &row);
	(void)row_path_widen(path, &row, &shapes, &patterns);
}

static void read_line(struct bytes line)
{
	AUTO_BUFFER exact_line = BUFFER_INIT(SIZE_MAX);
	AUTO_TABLE_INPUTS names = {0};
	struct results_entry entry = {.line = line};

	if (results_table_read_header(line, &names))
		must(results_table_complete_entry(&entry, &names.columns, &exact_line));
}

/* What the tables copy as it is must be JSON. Jansson refuses a number that no double holds. */
static void read_metrics(struct bytes text)
{
	struct metrics_source sources[] = {{"a", BUFFER_INIT(SIZE_MAX), BUFFER_INIT(SIZE_MAX),
					    BUFFER_INIT(SIZE_MAX), BUFFER_INIT(SIZE_MAX)},
					   {"b", BUFFER_INIT(SIZE_MAX), BUFFER_INIT(SIZE_MAX),
					    BUFFER_INIT(SIZE_MAX), BUFFER_INIT(SIZE_MAX)}};
	AUTO_BUFFER merged = BUFFER_INIT(SIZE_MAX);
	struct metric metric;
	json_error_t error;

	(void)metrics_read_object(text, &sources[0].metrics);
	(void)metrics_read_output(text, &sources[1].metrics);
	struct row_download_paths downloads = {
		.row = {.names = {BYTES("a")}, .values = {BYTES(".")}, .count = 1}};
	const struct bytes path = bytes_split(bytes_before(text, '\0'), '\n', &downloads.patterns);

	metric_label_of_file(&downloads, path, &sources[0]);
	metrics_merge(sources, 2, &merged);
	buffer_fini(&sources[0].pattern);
	buffer_fini(&sources[0].label);
	buffer_fini(&sources[0].generic_label);
	for (struct metric_list list = {.rest = buffer_bytes(&merged)};
	     metrics_next(&list, &metric);) {
		if (metric.kind == METRIC_TEXT)
			continue;
		json_auto_t *value = json_loadb((const char *)metric.text.data, metric.text.len,
						JSON_DECODE_ANY, &error);

		must(value || json_error_code(&error) == json_error_numeric_overflow);
	}
	buffer_fini(&sources[0].metrics);
	buffer_fini(&sources[1].metrics);
}

static void read_tree_files(struct bytes list)
{
	for (struct tree_file file; tree_files_next(&list, &file);)
		must(file.name[0] != '/' && !strstr(file.name, "/../"));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const struct bytes input = bytes_of(data, size);
	struct row_selection selection;
	struct unpack u = unpack_of(input);
	const struct job_spec spec = {.row_files = row_files_consume(&u)};

	if (unpack_err(&u) == OK)
		(void)row_files_check(&spec);
	if (row_selection_decode(input, &selection) == OK)
		must(selection.root.parts_size > 0);
	select_parts(input);
	expand_path(input);
	read_line(input);
	read_metrics(input);
	read_tree_files(input);
	return 0;
}
