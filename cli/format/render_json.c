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
static struct bytes format_key(struct bytes name, struct buffer *key)
{
	buffer_clear(key);
	buffer_must_append(key, name);
	for (size_t i = 0; i < key->len; i++) {
		if (key->data[i] == ' ')
			key->data[i] = '_';
		else if (key->data[i] >= 'A' && key->data[i] <= 'Z')
			key->data[i] += 'a' - 'A';
	}
	return buffer_bytes(key);
}

json_t *render_json_row(const struct table *table, uint32_t row)
{
	const struct bytes labels_column = bytes_str(member_columns[MEMBER_LABELS_TEXT].name);
	AUTO_BUFFER key = BUFFER_INIT(SIZE_MAX);
	json_t *object = json_object();

	for (uint32_t i = 0; i < table->column_count; i++) {
		const struct listing_cell *cell = table_cell(table, row, i);

		if (table->client_only[i])
			continue;
		json_add_member_bytes(object, format_key(table->names[i], &key),
				      cell_to_json(*cell));
		if (bytes_equal(table->names[i], labels_column))
			json_add_member(object, "label_map", render_json_labels(cell->text));
	}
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
	for (uint32_t row = 0; row < table->row_count; row++) {
		render_json_begin_item(printed + row);
		render_json_value(render_json_row(table, row), stdout);
	}
	if (is_last)
		render_json_end_array(printed + table->row_count);
}
