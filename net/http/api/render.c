/* From listings to sources, and from sources to responses. */
#include "net/http/api/render.h"

#include <stdlib.h>

#include "core/base/must.h"
#include "core/base/text.h"
#include "net/http/api/value.h"
#include "sched/shared/api/column_reader.h"

/* Returns NULL if `text` is not a number. */
static json_t *parse_count(const char *text)
{
	uint64_t count;

	return text_to_u64(text, &count) == OK ? value_from_u64(count) : NULL;
}

static json_t *pairs_to_map(const json_t *pairs, enum api_type type)
{
	json_t *map = json_object();

	for (size_t i = 0; i < json_array_size(pairs); i++) {
		const char *pair = json_string_value(json_array_get(pairs, i));
		struct bytes value;

		if (!pair)
			continue;
		char *name = must_strndup(pair, bytes_split(bytes_str(pair), '=', &value).len);

		json_object_set_new(map, name,
				    type == API_COUNT_MAP
					    ? parse_count(pair + strlen(pair) - value.len)
					    : json_from_bytes(value));
		free(name);
	}
	return map;
}

static json_t *render_item(const struct api_field *field, json_t *value, json_t *source)
{
	bool usable = false;

	switch (field->type) {
	case API_STRING:
	case API_TIME:
		usable = json_is_string(value) &&
			 (json_string_length(value) > 0 || field->required || field->list);
		break;
	case API_INTEGER:
		usable = json_is_integer(value) && json_integer_value(value) >= 0;
		break;
	case API_BOOL:
		usable = json_is_boolean(value);
		break;
	case API_MAP:
	case API_SCALAR_MAP:
	case API_COUNT_MAP:
		return pairs_to_map(value, field->type);
	case API_OBJECT:
		if (field->required || (value && !json_is_null(value)))
			return api_render(field->schema,
					  json_incref(json_is_object(value) ? value : source));
		break;
	}
	return usable ? json_incref(value) : json_null();
}

static json_t *render_field(const struct api_field *field, json_t *source)
{
	json_auto_t *value = field->compute ? field->compute(source)
					    : json_incref(json_object_get(source, field->name));
	json_t *result = field->list ? json_array() : render_item(field, value, source);

	for (size_t i = 0; field->list && i < json_array_size(value); i++)
		json_array_append_new(result, render_item(field, json_array_get(value, i), source));
	return result;
}

json_t *api_render(const struct api_schema *schema, json_t *source)
{
	json_t *object =
		schema->base ? api_render(schema->base, json_incref(source)) : json_object();

	for (const struct api_field *field = NULL; (field = api_schema_next(schema, field));) {
		json_t *value = render_field(field, source);

		if (!field->omit_null || !json_is_null(value))
			json_object_set_new_nocheck(object, field->name, value);
	}
	json_decref(source);
	return object;
}

/* --- listings --- */

static json_t *cell_value(struct listing_cell cell)
{
	struct listing_cell item;
	struct text_short storage;

	switch (cell.kind) {
	case CELL_NIL:
		return json_null();
	case CELL_TEXT:
	case CELL_TIME:
	case CELL_DATE:
	case CELL_DECIMAL:
		return json_from_bytes(listing_cell_format(cell, &storage).text);
	case CELL_DURATION:
		return value_from_u64(cell.number / 1000);
	case CELL_U64:
		return value_from_u64(cell.number);
	case CELL_BOOL:
		return json_boolean(cell.number);
	case CELL_LIST:
		break;
	}
	json_t *items = json_array();

	while (listing_list_next(&cell, &item))
		json_array_append_new(items, cell_value(item));
	return items;
}

json_t *api_row_source(const struct table *table, uint32_t row, const struct api_schema *schema)
{
	for (; !schema->fields->view; schema = schema->base)
		must(schema->base);
	const struct column_view *view = schema->fields->view;
	json_t *source = json_object();

	for (uint32_t id = 0; id < view->count; id++) {
		const struct api_field *field = &schema->fields->columns[id];

		if (!field->name || field->type == API_OBJECT || !column_view_place(view, id))
			continue;
		const struct listing_cell cell = column_read(table, row, &view->columns[id]);

		if (cell.kind == CELL_NIL)
			continue;
		if (field->parent && !json_object_get(source, field->parent))
			json_object_set_new(source, field->parent, json_object());
		json_object_set_new_nocheck(field->parent ? json_object_get(source, field->parent)
							  : source,
					    field->name, cell_value(cell));
	}
	return source;
}

static json_t *read_rows(struct bytes listing, const struct api_schema *schema, bool render,
			 uint32_t limit)
{
	AUTO_TABLE table = {0};

	if (table_decode(listing, &table) != OK)
		return NULL;
	json_t *rows = json_array();

	for (uint32_t row = 0; row < table.row_count && row < limit; row++) {
		json_t *source = api_row_source(&table, row, schema);

		json_array_append_new(rows, render ? api_render(schema, source) : source);
	}
	return rows;
}

json_t *api_listing_rows(struct bytes listing, const struct api_schema *schema)
{
	return read_rows(listing, schema, true, UINT32_MAX);
}

json_t *api_listing_sources(struct bytes listing, const struct api_schema *schema)
{
	return read_rows(listing, schema, false, UINT32_MAX);
}

json_t *api_listing_source(struct bytes listing, const struct api_schema *schema)
{
	json_t *rows = read_rows(listing, schema, false, 1),
	       *first = json_incref(json_array_get(rows, 0));

	json_decref(rows);
	return first;
}

json_t *api_listing_cursor(struct bytes listing)
{
	struct listing_cursor reader;

	if (listing_cursor_init(listing, &reader) != OK || reader.next.len == 0)
		return NULL;
	return json_from_bytes(reader.next);
}
