#include "cli/format/row.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/limits.h"
#include "core/base/must.h"
#include "core/proto/listing.h"

/* Where the column stands; `columns` when there is none. A '+' in front is not part of its name. */
static uint32_t column_at(struct sheet_reader *r, const char *column)
{
	struct unpack names = r->names;

	for (uint32_t i = 0; i < r->columns; i++) {
		struct bytes name = unpack_text(&names, 256);
		if (name.len && name.at[0] == '+')
			name = bytes_of(name.at + 1, name.len - 1);
		if (bytes_same(name, bytes_str(column)))
			return i;
	}
	return r->columns;
}

static bool cell_text(const struct cell *cell, char *out, size_t size)
{
	int len = 0;

	switch (cell->kind) {
	case CELL_NIL:
		break;
	case CELL_TEXT:
		len = snprintf(out, size, "%.*s", (int)cell->text.len, (const char *)cell->text.at);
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

static bool find_cell(struct bytes packed, uint32_t row, const char *column, struct cell *out)
{
	struct sheet_reader r;

	if (sheet_open(packed, &r) != OK || row >= r.rows)
		return false;
	uint32_t at = column_at(&r, column);
	if (at == r.columns)
		return false;
	for (uint64_t i = 0; i <= (uint64_t)row * r.columns + at; i++)
		if (sheet_next(&r, out) != OK)
			return false;
	return true;
}

bool row_text(struct bytes packed, uint32_t row, const char *column, char *out, size_t size)
{
	struct cell cell;

	must(size > 0);
	out[0] = '\0';
	if (find_cell(packed, row, column, &cell) && cell_text(&cell, out, size))
		return true;
	out[0] = '\0';
	return false;
}

uint64_t row_number(struct bytes packed, uint32_t row, const char *column)
{
	char text[32];

	return row_text(packed, row, column, text, sizeof(text)) ? strtoull(text, NULL, 10) : 0;
}

struct id row_id(struct bytes packed, uint32_t row, const char *column)
{
	char text[ID_TEXT_LEN + 1];
	struct id id;

	return row_text(packed, row, column, text, sizeof(text)) && id_parse(text, &id) == OK
		       ? id
		       : id_none;
}

static const char *filling(const struct row_cell *fill, const char *column)
{
	while (fill->column != NULL && strcmp(fill->column, column) != 0)
		fill++;
	return fill->column != NULL && fill->text[0] ? fill->text : NULL;
}

void row_copy(struct bytes packed, uint32_t row, const char *column, struct sheet *s)
{
	char text[LOG_LINE_MAX];
	struct cell cell;

	if (!find_cell(packed, row, column, &cell) || cell.kind == CELL_NIL)
		sheet_nil(s);
	else if (cell.kind == CELL_U64)
		sheet_u64(s, cell.number);
	else if (cell.kind == CELL_BOOL)
		sheet_bool(s, cell.number != 0);
	else
		sheet_text(s, cell_text(&cell, text, sizeof(text)) ? text : "");
}

enum err row_fill(struct bytes packed, const struct row_cell *fill, struct buffer *out)
{
	char name[SHEET_COLUMNS_MAX][NAME_MAX_LEN + 1];
	const char *names[SHEET_COLUMNS_MAX + 1] = {0};
	struct sheet_reader r;
	struct sheet s;
	enum err err = sheet_open(packed, &r);

	if (err == OK && r.rows == 0)
		err = ERR_NOT_FOUND;
	if (err != OK)
		return err;
	for (uint32_t i = 0; i < r.columns; i++) {
		struct bytes text = unpack_text(&r.names, NAME_MAX_LEN);
		snprintf(name[i], sizeof(name[i]), "%.*s", (int)text.len, (const char *)text.at);
		names[i] = name[i];
	}
	sheet_init(&s, names, FRAME_MAX);
	for (uint32_t i = 0; i < r.columns; i++) {
		const char *column = name[i] + (name[i][0] == '+'), *text = filling(fill, column);
		struct cell cell;
		if (text != NULL && find_cell(packed, 0, column, &cell) && cell.kind == CELL_NIL)
			sheet_text(&s, text);
		else
			row_copy(packed, 0, column, &s);
	}
	err = sheet_put(&s, out);
	sheet_fini(&s);
	return err;
}
