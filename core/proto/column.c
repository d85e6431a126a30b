/* Writes the rows of a listing from its column table. */
#include "core/proto/column.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

#include "core/base/bytes_ops.h"
#include "core/base/must.h"
#include "core/proto/rpc.h"

enum column_place column_view_place(const struct column_view *view, uint32_t id)
{
	must(id < view->count);
	if (&view->columns[id] == view->also_in_table)
		return IN_TABLE;
	return (enum column_place)(view->columns[id].places >> (view->is_detail ? 3 : 0) & 7);
}

static void add_column(struct listing_builder *listing, uint32_t id)
{
	const struct column *column = &listing->view->columns[id];
	const enum column_place place = column_view_place(listing->view, id);
	const char *prefix = place == IN_WIDE ? "+" : place == IN_CLIENT ? "." : "";
	char name[sizeof(column->name) + 2];

	if (place == 0 || (place == IN_CLIENT && !listing->typed))
		return;
	snprintf(name, sizeof(name), "%s%.*s", prefix, (int)sizeof(column->name), column->name);
	listing_add_column(listing, name, place >= IN_JSON);
	listing->column_ids[listing->column_count - 1] = (uint8_t)id;
}

void listing_set_view(struct listing_builder *listing, const struct column_view *view,
		      const struct rpc_request *request, bool with_json)
{
	uint8_t order[UINT8_MAX];
	uint32_t count = 0;

	must(listing->column_count == 0 && view->count <= UINT8_MAX);
	listing->typed = request && request->typed_cells;
	listing->view = view;
	for (; count < view->order_count; count++)
		order[count] = view->order[count];
	for (uint32_t id = 0; id < view->count; id++)
		if (!view->order || !memchr(view->order, (int)id, view->order_count))
			order[count++] = (uint8_t)id;
	for (uint32_t i = 0; i < count; i++)
		if (column_view_place(view, order[i]) < IN_JSON)
			add_column(listing, order[i]);
	for (enum column_place place = with_json ? IN_JSON : IN_CLIENT; place <= IN_CLIENT; place++)
		for (uint32_t i = 0; i < count; i++)
			if (column_view_place(view, order[i]) == place)
				add_column(listing, order[i]);
}

void listing_init_view(struct listing_builder *listing, const struct column_view *view,
		       const struct rpc_request *request, size_t limit)
{
	listing_init(listing, NULL, limit);
	listing_set_view(listing, view, request, true);
}

static bool has_type(struct listing_cell cell, enum column_type type)
{
	static const enum listing_cell_kind kinds[] = {
		[COLUMN_TYPE_TEXT] = CELL_TEXT,         [COLUMN_TYPE_NUMBER] = CELL_U64,
		[COLUMN_TYPE_BOOL] = CELL_BOOL,         [COLUMN_TYPE_TIME] = CELL_TIME,
		[COLUMN_TYPE_DURATION] = CELL_DURATION, [COLUMN_TYPE_SUMMARY] = CELL_TEXT,
		[COLUMN_TYPE_DATE] = CELL_DATE,         [COLUMN_TYPE_DECIMAL] = CELL_DECIMAL,
		[COLUMN_TYPE_TEXTS] = CELL_LIST,        [COLUMN_TYPE_NUMBERS] = CELL_LIST,
		[COLUMN_TYPE_MAP] = CELL_LIST,          [COLUMN_TYPE_COUNTS] = CELL_LIST,
	};

	/* Some released columns have an empty text in place of nil. */
	return cell.kind == kinds[type] || cell.kind == CELL_NIL ||
	       (cell.kind == CELL_TEXT && cell.text.len == 0);
}

void listing_add_row(struct listing_builder *listing, column_getter *get, const void *row)
{
	for (uint32_t i = 0; i < listing->column_count; i++) {
		const uint32_t id = listing->column_ids[i];

		buffer_clear(&listing->scratch);
		const struct listing_cell cell = get(&listing->scratch, row, id);

		must(has_type(cell, listing->view->columns[id].type));
		listing_copy(listing, cell);
	}
}

/* --- Cells --- */

/* A cell is made from one record, which is far smaller than the buffer's limit. */
struct listing_cell cell_bytes(struct buffer *scratch, struct bytes text)
{
	buffer_must_append(scratch, text);
	return (struct listing_cell){.kind = CELL_TEXT, .text = buffer_bytes(scratch)};
}

struct listing_cell cell_append(struct buffer *scratch, const char *separator, struct bytes item)
{
	if (scratch->len > 0)
		cell_text(scratch, separator);
	return cell_bytes(scratch, item);
}

struct listing_cell cell_append_strings(struct buffer *scratch, const char *separator,
					struct bytes strings)
{
	struct unpack u;

	for (uint32_t count = unpack_init_array(&u, strings); count > 0; count--)
		cell_append(scratch, separator, unpack_text(&u, FRAME_MAX));
	return cell_bytes(scratch, BYTES(""));
}

struct listing_cell cell_text(struct buffer *scratch, const char *text)
{
	return cell_bytes(scratch, bytes_str(text));
}

struct listing_cell cell_optional_text(struct buffer *scratch, const char *text)
{
	return text[0] ? cell_text(scratch, text) : cell_nil();
}

struct listing_cell cell_id(struct buffer *scratch, struct id id)
{
	return id_is_none(id) ? cell_nil() : cell_text(scratch, id_text(id).s);
}

struct listing_cell cell_format(struct buffer *scratch, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	const int len = vsnprintf(NULL, 0, format, args);
	va_end(args);
	must(len >= 0);
	char *text = (char *)buffer_reserve(scratch, (size_t)len + 1);
	must(text);
	va_start(args, format);
	(void)vsnprintf(text, (size_t)len + 1, format, args);
	va_end(args);
	scratch->len += (size_t)len;
	return cell_bytes(scratch, BYTES(""));
}

struct listing_cell cell_list(void)
{
	return (struct listing_cell){.kind = CELL_LIST};
}

static void count_item(const struct pack *p, struct listing_cell *list)
{
	must(pack_err(p) == OK);
	list->text = buffer_bytes(p->out);
	list->number++;
}

void cell_list_add_number(struct buffer *scratch, struct listing_cell *list, uint64_t value)
{
	struct pack p = pack_to(scratch);

	pack_u64(&p, value);
	count_item(&p, list);
}

void cell_list_add_text(struct buffer *scratch, struct listing_cell *list, struct bytes text)
{
	struct pack p = pack_to(scratch);

	pack_text(&p, text);
	count_item(&p, list);
}

void cell_list_add_count(struct buffer *scratch, struct listing_cell *list, const char *name,
			 uint64_t count)
{
	char text[NAME_MAX_LEN + sizeof("=18446744073709551615")];

	snprintf(text, sizeof(text), "%s=%" PRIu64, name, count);
	cell_list_add_text(scratch, list, bytes_str(text));
}

struct listing_cell cell_strings(struct buffer *scratch, struct bytes strings)
{
	struct listing_cell list = cell_list();
	struct unpack u;

	for (uint32_t count = unpack_init_array(&u, strings); count > 0; count--)
		cell_list_add_text(scratch, &list, unpack_text(&u, FRAME_MAX));
	return list;
}
