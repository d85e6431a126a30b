/* Names the columns of metrics, and formats their cells. */
#include "cli/job/sweep/metric_columns.h"

#include <stdlib.h>

#include "cli/format/csv.h"
#include "core/base/bytes_ops.h"
#include "core/base/grow.h"
#include "core/base/json_output.h"
#include "core/base/minmax.h"
#include "core/base/must.h"

#define OTHERS_COLUMN      "other_metrics"
#define METRIC_COLUMNS_MAX 16000u /* a spreadsheet has 16,384 columns */
#define METRIC_CELLS_MAX   (256u << 20)
/* Up to these, each line of results.jsonl names every column, as readers such as --each-row expect. */
#define FULL_LINE_METRICS_MAX 500u
#define FULL_LINES_SIZE_MAX   (256u << 20)

/* --- Names --- */

/* Values share a column only if they have the same identity, whatever their names are. */
struct column_identity {
	struct bytes label, key;
	bool is_pattern;
	struct id hash;
};

static struct column_identity identify(const struct metric_columns *columns,
				       struct metric_file file, struct bytes key)
{
	const bool is_pattern = metric_files_need_pattern(&columns->files, file);
	const struct bytes label =
		is_pattern ? file.pattern : metric_files_label(&columns->files, file);

	return (struct column_identity){label, key, is_pattern,
					results_values_hash((struct bytes[]){key, label}, 2)};
}

/* Replaces the content of `out`. */
static void write_name(struct column_identity column, struct buffer *out)
{
	buffer_clear(out);
	for (size_t i = 0; i < column.label.len; i++) /* a placeholder's name has no braces */
		if (!column.is_pattern || !strchr("{}", column.label.data[i]))
			buffer_must_append(out, bytes_of(column.label.data + i, 1));
	if (column.label.len > 0)
		buffer_must_append(out, BYTES(":"));
	else if (column.key.len > 0 && memchr(column.key.data, ':', column.key.len))
		buffer_must_append(out,
				   BYTES(METRIC_CLASH_PREFIX)); /* it could be a file's LABEL:KEY */
	for (size_t i = 0; i < column.key.len; i++) {
		struct bytes character = bytes_of(column.key.data + i, 1);

		if (bytes_equal(character, BYTES(METRIC_NESTED)))
			character = BYTES(".");
		else if (bytes_equal(character, BYTES(METRIC_REPEATED)))
			character = BYTES("~");
		buffer_must_append(out, character);
	}
}

static void add_name(struct metric_columns *columns, struct bytes name)
{
	GROW(columns->names, columns->capacity, columns->count + 1, 16);
	columns->names[columns->count++] =
		must_strndup(name.len > 0 ? (const char *)name.data : "", name.len);
}

static bool has_room_for(const struct metric_columns *columns, struct bytes name)
{
	const struct metric_filter *filter = &columns->filter;

	if (columns->count < columns->width_max)
		return true;
	/* No job can use more. */
	return filter->is_wanted && columns->count < columns->width_max + COLUMNS_MAX &&
	       filter->is_wanted(filter->context, name);
}

static void add_column(struct metric_columns *columns, struct column_identity column)
{
	AUTO_BUFFER name = BUFFER_INIT(SIZE_MAX);

	if (id_map_find(&columns->positions, column.hash) != ID_MAP_NONE)
		return;
	write_name(column, &name);
	if (!has_room_for(columns, buffer_bytes(&name))) {
		columns->has_others = true;
		return;
	}
	must_ok(id_map_add(&columns->positions, column.hash, columns->count));
	add_name(columns, buffer_bytes(&name));
}

/* Returns whether the name is that of the column at `position`, which gets it if it is free. */
static bool claim_name(struct id_map *owners, const char *text, uint32_t position,
		       const struct columns *inputs)
{
	const struct bytes name = bytes_str(text);
	const struct id key = results_values_hash(&name, 1);

	if (results_table_is_own_name(name) || columns_find_variable(inputs, name) < inputs->count)
		return false;
	if (id_map_find(owners, key) == ID_MAP_NONE)
		must_ok(id_map_add(owners, key, position));
	return id_map_find(owners, key) == position;
}

static void rename_clashes(struct metric_columns *columns, const struct columns *inputs)
{
	struct id_map owners;

	id_map_init(&owners, METRIC_NAMES_MAX);
	/* A renamed column takes no other's name, and those beyond the width rename none. */
	for (uint32_t i = 0; i < columns->count && i < columns->width_max; i++)
		(void)claim_name(&owners, columns->names[i], i, inputs);
	for (uint32_t i = 0; i < columns->count; i++) {
		while (!claim_name(&owners, columns->names[i], i, inputs)) {
			char *longer = must_malloc(sizeof(METRIC_CLASH_PREFIX) +
						   strlen(columns->names[i]));

			stpcpy(stpcpy(longer, METRIC_CLASH_PREFIX), columns->names[i]);
			free(columns->names[i]);
			columns->names[i] = longer;
		}
	}
	id_map_fini(&owners);
}

static bool has_room_for_full_lines(const struct metric_columns *columns)
{
	size_t size = 0;

	for (uint32_t i = 0; i < columns->count; i++)
		size += strlen(columns->names[i]) + strlen(",\"\":null");
	return columns->count <= FULL_LINE_METRICS_MAX &&
	       size <= FULL_LINES_SIZE_MAX / (columns->row_count + 1);
}

void metric_columns_init(struct metric_columns *columns, uint32_t row_count,
			 struct metric_filter filter)
{
	*columns = (struct metric_columns){
		.filter = filter,
		.row_count = row_count,
		.width_max =
			(uint32_t)min_u64(METRIC_COLUMNS_MAX, METRIC_CELLS_MAX / (row_count + 1))};
	metric_files_init(&columns->files);
	id_map_init(&columns->positions, METRIC_NAMES_MAX);
}

void metric_columns_add_row(struct metric_columns *columns, struct metric_list list)
{
	for (struct metric metric; metrics_next(&list, &metric);)
		add_column(columns, identify(columns, list.file, metric.name));
}

void metric_columns_finish(struct metric_columns *columns, const struct columns *inputs)
{
	if (columns->has_others)
		add_name(columns, BYTES(OTHERS_COLUMN));
	rename_clashes(columns, inputs);
	columns->has_full_lines = has_room_for_full_lines(columns);
}

void metric_columns_fini(struct metric_columns *columns)
{
	metric_files_fini(&columns->files);
	id_map_fini(&columns->positions);
	for (uint32_t i = 0; i < columns->count; i++)
		free(columns->names[i]);
	free(columns->names);
}

bool metric_columns_next(const struct metric_columns *columns, struct metric_list *list,
			 struct metric *out, uint32_t *position)
{
	if (!metrics_next(list, out))
		return false;
	*position = id_map_find(&columns->positions, identify(columns, list->file, out->name).hash);
	return true;
}

/* --- Cells --- */

/* A number is bare however long it is, because an apostrophe would make it text for every reader. */
static void extend_csv(const struct metric *cells, uint32_t count, struct buffer *table)
{
	char *text = NULL;
	size_t len = 0;
	FILE *stream = open_memstream(&text, &len);

	must(stream);
	for (const struct metric *cell = cells; cell < cells + count; cell++) {
		putc(',', stream);
		if (cell->kind == METRIC_LITERAL)
			fwrite(cell->text.data, 1, cell->text.len, stream);
		else if (cell->kind != METRIC_NULL && cell->text.len > 0)
			csv_write_text(stream, cell->text);
	}
	fputs("\r\n", stream);
	const int closed = fclose(stream);

	must(closed == 0);
	table->len -= strlen("\r\n");
	buffer_must_append(table, bytes_of(text, len));
	free(text);
}

/* `json` is empty, or an object without its closing brace. Jansson cannot write the object, because
 * a metric that is not a string is JSON already, with the digits that its job wrote. */
static void add_member(struct buffer *json, struct bytes name, struct metric metric)
{
	buffer_must_append(json, json->len == 0 ? BYTES("{") : BYTES(","));
	must_ok(json_write(json, json_from_bytes(name)));
	buffer_must_append(json, BYTES(":"));
	if (metric.kind == METRIC_TEXT)
		must_ok(json_write(json, json_from_bytes(metric.text)));
	else
		buffer_must_append(json,
				   metric.kind == METRIC_ABSENT ? BYTES("null") : metric.text);
}

/* `taken` has the names in `others`. */
static void add_other(struct buffer *others, struct id_map *taken, struct column_identity column,
		      struct metric metric)
{
	AUTO_BUFFER own_name = BUFFER_INIT(SIZE_MAX);
	AUTO_BUFFER name = BUFFER_INIT(SIZE_MAX);
	size_t prefixes_len = 0;

	write_name(column, &own_name);
	for (;;) {
		buffer_must_append(&name, buffer_bytes(&own_name));
		const struct bytes text = buffer_bytes(&name);

		if (id_map_add(taken, results_values_hash(&text, 1), 0) != ERR_EXISTS)
			break;
		name.len = prefixes_len;
		buffer_must_append(&name, BYTES(METRIC_CLASH_PREFIX));
		prefixes_len = name.len;
	}
	add_member(others, buffer_bytes(&name), metric);
}

void metric_columns_extend_header(const struct metric_columns *columns, struct result_lines *tables)
{
	if (columns->count == 0)
		return;
	struct metric *cells = must_calloc(columns->count, sizeof(*cells));

	for (uint32_t i = 0; i < columns->count; i++)
		cells[i] =
			(struct metric){.kind = METRIC_TEXT, .text = bytes_str(columns->names[i])};
	extend_csv(cells, columns->count, &tables->csv);
	free(cells);
}

void metric_columns_extend_row(const struct metric_columns *columns, struct metric_list list,
			       struct result_lines *tables)
{
	AUTO_BUFFER others = BUFFER_INIT(SIZE_MAX);
	struct metric metric;
	struct id_map other_names;
	uint32_t position;

	if (columns->count == 0)
		return;
	struct metric *cells = must_calloc(columns->count, sizeof(*cells));

	id_map_init(&other_names, METRIC_NAMES_MAX);
	while (metric_columns_next(columns, &list, &metric, &position)) {
		if (position == ID_MAP_NONE)
			add_other(&others, &other_names, identify(columns, list.file, metric.name),
				  metric);
		else
			cells[position] = metric;
	}
	id_map_fini(&other_names);
	if (columns->has_others && others.len > 0) {
		buffer_must_append(&others, BYTES("}"));
		cells[columns->count - 1] =
			(struct metric){.kind = METRIC_LIST, .text = buffer_bytes(&others)};
	}
	tables->json.len -= strlen("}\n");
	for (uint32_t i = 0; i < columns->count; i++)
		if (columns->has_full_lines || cells[i].kind != METRIC_ABSENT)
			add_member(&tables->json, bytes_str(columns->names[i]), cells[i]);
	buffer_must_append(&tables->json, BYTES("}\n"));
	extend_csv(cells, columns->count, &tables->csv);
	free(cells);
}
