/* Cells and rows as JSON values, and arrays that are printed in parts. */
#include "cli/format/render_json.h"

#include "core/base/bytes_ops.h"
#include "core/base/must.h"
#include "core/base/text.h"
#include "core/proto/listing.h"
#include "core/proto/node_columns.h"

json_t *render_json_labels(struct bytes labels)
{
	json_t *object = json_object();

	while (labels.len > 0) {
		struct bytes value;
		const struct bytes label = bytes_split(labels, ',', &labels);
		const struct bytes name = bytes_split(label, '=', &value);

		json_add_member_bytes(object, name, json_from_bytes(value));
	}
	return object;
}

json_t *render_json_text_or_null(const char *text)
{
	return text && text[0] ? json_from_string(text) : json_null();
}

json_t *render_json_time_or_null(uint64_t wall_us)
{
	return wall_us ? json_from_string(text_time(wall_us).s) : json_null();
}

static json_t *cell_to_json(struct listing_cell cell)
{
	struct listing_cell item;
	struct text_short storage;

	switch (cell.kind) {
	case CELL_NIL:
		return json_null();
	case CELL_TEXT:
	case CELL_TIME:
	case CELL_DURATION:
	case CELL_DATE:
		return json_from_bytes(listing_cell_format(cell, &storage).text);
	case CELL_DECIMAL:
		return json_from_digits(listing_cell_format(cell, &storage).text);
	case CELL_U64:
		return json_from_u64(cell.number);
	case CELL_BOOL:
		return json_boolean(cell.number);
	case CELL_LIST:
		break;
	}
	json_t *items = json_array();

	while (listing_list_next(&cell, &item))
		json_add_item(items, cell_to_json(item));
	return items;
}

/* The column `LAST HEARD` becomes the key "last_heard". */
static const char *format_key(struct bytes name, struct buffer *storage)
{
	json_auto_t *valid_name = json_from_bytes(name);

	buffer_clear(storage);
	for (const char *c = json_string_value(valid_name); *c; c++) {
		const char letter = (char)(*c == ' ' ? '_' : *c >= 'A' && *c <= 'Z' ? *c + 32 : *c);

		buffer_must_append(storage, bytes_of(&letter, 1));
	}
	buffer_must_append(storage, bytes_of("", 1));
	return (const char *)storage->data;
}

/* One object serves all rows of a table, and only its values change. Adding the keys anew for each
 * row would make a long listing a third slower. */
struct row_object {
	json_t *object;
	void *members
		[LISTING_COLUMNS_MAX]; /* Jansson's iterators; NULL for a column that is left out */
	void *label_map;
	uint32_t labels_column;
};

static void row_object_init(struct row_object *out, const struct table *table)
{
	AUTO_BUFFER key = BUFFER_INIT(SIZE_MAX);

	*out = (struct row_object){
		.object = json_object(),
		.labels_column = table_find_column(table, member_columns[MEMBER_LABELS_TEXT].name)};
	for (uint32_t i = 0; i < table->column_count; i++) {
		if (table->client_only[i])
			continue;
		json_add_member(out->object, format_key(table->names[i], &key), json_null());
		if (i == out->labels_column)
			json_add_member(out->object, "label_map", json_null());
	}
	for (uint32_t i = 0; i < table->column_count; i++) {
		if (table->client_only[i])
			continue;
		out->members[i] =
			json_object_iter_at(out->object, format_key(table->names[i], &key));
		if (i == out->labels_column)
			out->label_map = json_object_iter_at(out->object, "label_map");
	}
}

static void set_member(json_t *object, void *member, json_t *value)
{
	const int status = json_object_iter_set_new(object, member, value);

	must(status == 0);
}

/* Returns a new reference. */
static json_t *row_object_fill(struct row_object *out, const struct table *table, uint32_t row)
{
	for (uint32_t i = 0; i < table->column_count; i++)
		if (out->members[i])
			set_member(out->object, out->members[i],
				   cell_to_json(*table_cell(table, row, i)));
	if (out->label_map)
		set_member(out->object, out->label_map,
			   render_json_labels(table_cell(table, row, out->labels_column)->text));
	return json_incref(out->object);
}

json_t *render_json_row(const struct table *table, uint32_t row)
{
	struct row_object rows;

	row_object_init(&rows, table);
	json_t *object = row_object_fill(&rows, table, row);

	json_decref(rows.object);
	return object;
}

void render_json_value(json_t *value, FILE *out)
{
	AUTO_BUFFER text = BUFFER_INIT(SIZE_MAX);

	must_ok(json_write(&text, value));
	fwrite(text.data, 1, text.len, out);
}

void render_json_line(json_t *value, FILE *out)
{
	render_json_value(value, out);
	fputc('\n', out);
}

/* Unlike rows, this object has a space after its colon. */
void render_json_id(struct id job)
{
	json_auto_t *object = json_object();

	json_add_member(object, "id", json_from_string(id_text(job).s));
	(void)json_dumpf(object, stdout, 0);
}

void render_json_begin_item(uint32_t printed)
{
	fputs(printed > 0 ? ",\n " : "[", stdout);
}

void render_json_end_array(uint32_t printed)
{
	puts(printed > 0 ? "]" : "[]");
}

void render_json_part(const struct table *table, uint32_t printed, bool is_last)
{
	struct row_object rows;

	row_object_init(&rows, table);
	for (uint32_t row = 0; row < table->row_count; row++) {
		render_json_begin_item(printed + row);
		render_json_value(row_object_fill(&rows, table, row), stdout);
	}
	json_decref(rows.object);
	if (is_last)
		render_json_end_array(printed + table->row_count);
}

void render_json_lines(const struct table *table)
{
	struct row_object rows;

	row_object_init(&rows, table);
	for (uint32_t row = 0; row < table->row_count; row++)
		render_json_line(row_object_fill(&rows, table, row), stdout);
	json_decref(rows.object);
}
