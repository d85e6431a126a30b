#include "cli/format/row.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/limits.h"
#include "core/base/must.h"
#include "core/proto/listing.h"

/* Where the column stands; `columns` when there is none. A '+' in front is not part of its name. */
static uint32_t find_column(struct listing_cursor *reader, const char *column)
{
	struct unpack names = reader->names;

	for (uint32_t i = 0; i < reader->column_count; i++) {
		struct bytes name = unpack_text(&names, 256);
		if (name.len && name.data[0] == '+')
			name = bytes_of(name.data + 1, name.len - 1);
		if (bytes_equal(name, bytes_str(column)))
			return i;
	}
	return reader->column_count;
}

static bool format_raw_cell(const struct listing_cell *cell, char *out, size_t size)
{
	int len = 0;

	switch (cell->kind) {
	case CELL_NIL:
		break;
	case CELL_TEXT:
		len = snprintf(out, size, "%.*s", (int)cell->text.len,
			       (const char *)cell->text.data);
		break;
	case CELL_U64:
		len = snprintf(out, size, "%" PRIu64, cell->number);
		break;
	case CELL_BOOL:
		len = snprintf(out, size, "%s", cell->number ? "yes" : "no");
		break;
	}
	return len >= 0 && (size_t)len < size;
}

static bool find_cell(struct bytes encoded, uint32_t row, const char *column,
		      struct listing_cell *out)
{
	struct listing_cursor reader;

	if (listing_cursor_init(encoded, &reader) != OK || row >= reader.row_count)
		return false;
	uint32_t index = find_column(&reader, column);
	if (index == reader.column_count)
		return false;
	for (uint64_t i = 0; i <= (uint64_t)row * reader.column_count + index; i++)
		if (listing_cursor_next(&reader, out) != OK)
			return false;
	return true;
}

bool row_text(struct bytes encoded, uint32_t row, const char *column, char *out, size_t size)
{
	struct listing_cell cell;

	must(size > 0);
	out[0] = '\0';
	if (find_cell(encoded, row, column, &cell) && format_raw_cell(&cell, out, size))
		return true;
	out[0] = '\0';
	return false;
}

uint64_t row_number(struct bytes encoded, uint32_t row, const char *column)
{
	char text[32];

	return row_text(encoded, row, column, text, sizeof(text)) ? strtoull(text, NULL, 10) : 0;
}

struct id row_id(struct bytes encoded, uint32_t row, const char *column)
{
	char text[ID_TEXT_LEN + 1];
	struct id id;

	return row_text(encoded, row, column, text, sizeof(text)) && id_parse(text, &id) == OK
		       ? id
		       : id_none;
}

static const char *find_default(const struct row_default *defaults, const char *column)
{
	while (defaults->column != NULL && strcmp(defaults->column, column) != 0)
		defaults++;
	return defaults->column != NULL && defaults->text[0] ? defaults->text : NULL;
}

void row_copy_cell(struct bytes encoded, uint32_t row, const char *column,
		   struct listing_builder *listing)
{
	char text[LOG_LINE_MAX];
	struct listing_cell cell;

	if (!find_cell(encoded, row, column, &cell) || cell.kind == CELL_NIL)
		listing_nil(listing);
	else if (cell.kind == CELL_U64)
		listing_u64(listing, cell.number);
	else if (cell.kind == CELL_BOOL)
		listing_bool(listing, cell.number != 0);
	else
		listing_text(listing, format_raw_cell(&cell, text, sizeof(text)) ? text : "");
}

enum err row_fill_defaults(struct bytes encoded, const struct row_default *defaults,
			   struct buffer *out)
{
	char name[LISTING_COLUMNS_MAX][NAME_MAX_LEN + 1];
	const char *names[LISTING_COLUMNS_MAX + 1] = {0};
	struct listing_cursor reader;
	struct listing_builder listing;
	enum err err = listing_cursor_init(encoded, &reader);

	if (err == OK && reader.row_count == 0)
		err = ERR_NOT_FOUND;
	if (err != OK)
		return err;
	for (uint32_t i = 0; i < reader.column_count; i++) {
		struct bytes text = unpack_text(&reader.names, NAME_MAX_LEN);
		snprintf(name[i], sizeof(name[i]), "%.*s", (int)text.len, (const char *)text.data);
		names[i] = name[i];
	}
	listing_init(&listing, names, FRAME_MAX);
	for (uint32_t i = 0; i < reader.column_count; i++) {
		const char *column = name[i] + (name[i][0] == '+'),
			   *text = find_default(defaults, column);
		struct listing_cell cell;
		if (text != NULL && find_cell(encoded, 0, column, &cell) && cell.kind == CELL_NIL)
			listing_text(&listing, text);
		else
			row_copy_cell(encoded, 0, column, &listing);
	}
	err = listing_encode(&listing, out);
	listing_fini(&listing);
	return err;
}
