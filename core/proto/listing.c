/* Encoding and decoding of listings. */
#include "core/proto/listing.h"

#include <stdarg.h>
#include <stdio.h>

#include "core/base/limits.h"
#include "core/base/must.h"

#define LISTING_FIELDS 2u

/* --- Writing --- */

void listing_init(struct listing_builder *listing, const char *const *names, size_t limit)
{
	*listing = (struct listing_builder){.names = names};
	while (names[listing->column_count] != NULL)
		listing->column_count++;
	must(listing->column_count > 0);
	must(listing->column_count <= LISTING_COLUMNS_MAX);
	buffer_init(&listing->rows, limit);
	pack_init(&listing->pack, &listing->rows);
}

void listing_fini(struct listing_builder *listing)
{
	buffer_fini(&listing->rows);
}

/* Call before writing each cell. Starts a row at its first cell and counts it at its last. */
static struct pack *begin_cell(struct listing_builder *listing)
{
	must(listing->next_column < listing->column_count);

	listing->pack.out = &listing->rows; /* the builder may have moved since listing_init() */
	if (listing->next_column++ == 0)
		pack_array(&listing->pack, listing->column_count);
	if (listing->next_column == listing->column_count) {
		listing->next_column = 0;
		listing->row_count++;
	}
	return &listing->pack;
}

void listing_text(struct listing_builder *listing, const char *text)
{
	pack_str(begin_cell(listing), text);
}

void listing_format(struct listing_builder *listing, const char *format, ...)
{
	char text[LOG_LINE_MAX];
	va_list args;

	va_start(args, format);
	int len = vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	must(len >= 0);
	listing_text(listing, text);
}

void listing_u64(struct listing_builder *listing, uint64_t v)
{
	pack_u64(begin_cell(listing), v);
}

void listing_bool(struct listing_builder *listing, bool v)
{
	pack_bool(begin_cell(listing), v);
}

void listing_nil(struct listing_builder *listing)
{
	pack_nil(begin_cell(listing));
}

enum err listing_encode(struct listing_builder *listing, struct buffer *out)
{
	struct pack p;

	must(listing->next_column == 0);
	if (pack_err(&listing->pack) != OK)
		return pack_err(&listing->pack);
	pack_init(&p, out);
	pack_array(&p, LISTING_FIELDS);
	pack_array(&p, listing->column_count);
	for (uint32_t i = 0; i < listing->column_count; i++)
		pack_str(&p, listing->names[i]);
	pack_array(&p, listing->row_count);
	if (listing->row_count > 0)
		pack_raw(&p, buffer_bytes(&listing->rows));
	return pack_end(&p);
}

/* --- Reading --- */

/* The msgpack tag determines the cell's kind. */
static struct listing_cell decode_cell(struct unpack *u)
{
	struct listing_cell cell = {.kind = CELL_NIL, .text = BYTES("")};
	uint8_t tag = u->remaining.len == 0 ? 0 : u->remaining.data[0];

	if (unpack_nil(u))
		return cell;
	if (tag == 0xc2 || tag == 0xc3) {
		cell.kind = CELL_BOOL;
		cell.number = unpack_bool(u);
	} else if ((tag & 0xe0) == 0xa0 || (tag >= 0xd9 && tag <= 0xdb)) {
		cell.kind = CELL_TEXT;
		cell.text = unpack_text(u, FRAME_MAX);
	} else {
		cell.kind = CELL_U64;
		cell.number = unpack_u64(u);
	}
	return cell;
}

enum err listing_cursor_init(struct bytes encoded, struct listing_cursor *cursor)
{
	struct listing_cursor result = {.cells_left = 0};
	struct unpack u;

	unpack_init(&u, encoded);
	uint32_t n = unpack_array(&u, LISTING_FIELDS);
	result.column_count = unpack_array(&u, 1);
	if (result.column_count > LISTING_COLUMNS_MAX)
		unpack_fail(&u, ERR_TOO_BIG);
	result.names = u;
	for (uint32_t i = 0; i < result.column_count && unpack_err(&u) == OK; i++)
		unpack_text(&u, NAME_MAX_LEN);
	result.row_count = unpack_array(&u, 0);
	result.u = u;
	for (uint32_t row = 0; row < result.row_count && unpack_err(&u) == OK; row++) {
		if (unpack_array(&u, result.column_count) != result.column_count)
			unpack_fail(&u, ERR_MALFORMED);
		for (uint32_t i = 0; i < result.column_count && unpack_err(&u) == OK; i++)
			decode_cell(&u);
	}
	if (unpack_end(&u, n - LISTING_FIELDS) != OK)
		return unpack_err(&u);
	*cursor = result;
	return OK;
}

enum err listing_cursor_next(struct listing_cursor *cursor, struct listing_cell *out)
{
	if (cursor->cells_left == 0) {
		if (cursor->rows_started == cursor->row_count)
			return ERR_NOT_FOUND;
		cursor->rows_started++;
		cursor->cells_left = unpack_array(&cursor->u, cursor->column_count);
	}
	must(cursor->cells_left > 0);
	cursor->cells_left--;
	*out = decode_cell(&cursor->u);
	must(unpack_err(&cursor->u) == OK);
	return OK;
}
