/* Encoding and decoding of listings. */
#include "core/proto/listing.h"

#include <endian.h>
#include <stdio.h>

#include "core/base/must.h"

#define LISTING_FIELDS  2u
#define EXTENDED_FIELDS 5u

/* A typed cell is a bin: this tag, then its number in big-endian order. Released clients know only
 * times and durations, so their listings cannot have the others. */
static const uint8_t typed_tags[] = {
	[CELL_TIME] = 't', [CELL_DURATION] = 'd', [CELL_DATE] = 'D', [CELL_DECIMAL] = 'n'};
#define TYPED_CELL_LEN 9u

static void format_duration(uint64_t duration_us, struct text_short *out)
{
	const unsigned long long seconds = duration_us / 1000000, minutes = seconds / 60,
				 hours = minutes / 60, days = hours / 24;

	if (days)
		snprintf(out->s, sizeof(out->s), "%llud %lluh", days, hours % 24);
	else if (hours)
		snprintf(out->s, sizeof(out->s), "%lluh %llum", hours, minutes % 60);
	else if (minutes)
		snprintf(out->s, sizeof(out->s), "%llum %llus", minutes, seconds % 60);
	else
		snprintf(out->s, sizeof(out->s), "%llus", seconds);
}

struct listing_cell listing_cell_format(struct listing_cell cell, struct text_short *storage)
{
	if (cell.kind == CELL_TIME)
		*storage = text_time(cell.number);
	else if (cell.kind == CELL_DURATION)
		format_duration(cell.number, storage);
	else if (cell.kind == CELL_DATE)
		snprintf(storage->s, sizeof(storage->s), "%.10s", text_time(cell.number).s);
	else if (cell.kind == CELL_DECIMAL)
		snprintf(storage->s, sizeof(storage->s), "%llu.%06u",
			 (unsigned long long)(cell.number / 1000000),
			 (unsigned)(cell.number % 1000000));
	else
		return cell;
	return (struct listing_cell){.kind = CELL_TEXT, .text = bytes_str(storage->s)};
}

/* --- Writing --- */

void listing_init(struct listing_builder *listing, const char *const *names, size_t limit)
{
	*listing = (struct listing_builder){0};
	buffer_init(&listing->names, FRAME_MAX);
	buffer_init(&listing->data_names, FRAME_MAX);
	buffer_init(&listing->scratch, FRAME_MAX);
	buffer_init(&listing->rows, limit);
	pack_init(&listing->pack, &listing->rows);
	buffer_init(&listing->data_rows, limit);
	pack_init(&listing->data_pack, &listing->data_rows);
	for (; names && *names; names++)
		listing_add_column(listing, *names, false);
}

void listing_add_column(struct listing_builder *listing, const char *name, bool is_data)
{
	must(listing->rows.len == 0 && (is_data || listing->data_column_count == 0));
	must(listing->column_count < LISTING_COLUMNS_MAX);
	struct pack p = pack_to(is_data ? &listing->data_names : &listing->names);
	pack_str(&p, name);
	listing->column_count++;
	listing->data_column_count += is_data;
}

void listing_fini(struct listing_builder *listing)
{
	buffer_fini(&listing->scratch);
	buffer_fini(&listing->data_rows);
	buffer_fini(&listing->rows);
	buffer_fini(&listing->data_names);
	buffer_fini(&listing->names);
}

/* Call before writing each cell. Starts a row at its first cell and counts it at its last. */
static struct pack *begin_cell(struct listing_builder *listing)
{
	const uint32_t column = listing->next_column;
	const uint32_t first_data = listing->column_count - listing->data_column_count;

	must(column < listing->column_count);
	listing->pack.out = &listing->rows; /* the builder may have moved since listing_init() */
	listing->data_pack.out = &listing->data_rows;
	if (column == 0)
		pack_array(&listing->pack, first_data);
	if (column == first_data)
		pack_array(&listing->data_pack, listing->data_column_count);
	if (++listing->next_column == listing->column_count) {
		listing->next_column = 0;
		listing->row_count++;
	}
	return column < first_data ? &listing->pack : &listing->data_pack;
}

void listing_text(struct listing_builder *listing, const char *text)
{
	pack_str(begin_cell(listing), text);
}

void listing_bytes(struct listing_builder *listing, struct bytes text)
{
	pack_text(begin_cell(listing), text);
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

static void add_list(struct listing_builder *listing, struct listing_cell list)
{
	struct pack *p = begin_cell(listing);

	must(p == &listing->data_pack);
	pack_array(p, (uint32_t)list.number);
	if (list.number > 0)
		pack_raw(p, list.text);
}

static void add_typed_cell(struct listing_builder *listing, struct listing_cell cell)
{
	const uint64_t big_endian = htobe64(cell.number);
	uint8_t encoded[TYPED_CELL_LEN] = {typed_tags[cell.kind]};
	struct text_short text;

	memcpy(encoded + 1, &big_endian, sizeof(big_endian));
	if (listing->typed)
		pack_bin(begin_cell(listing), bytes_of(encoded, sizeof(encoded)));
	else
		listing_bytes(listing, listing_cell_format(cell, &text).text);
}

void listing_copy(struct listing_builder *listing, struct listing_cell cell)
{
	switch (cell.kind) {
	case CELL_TIME:
	case CELL_DURATION:
	case CELL_DATE:
	case CELL_DECIMAL:
		add_typed_cell(listing, cell);
		break;
	case CELL_NIL:
		listing_nil(listing);
		break;
	case CELL_TEXT:
		listing_bytes(listing, cell.text);
		break;
	case CELL_U64:
		listing_u64(listing, cell.number);
		break;
	case CELL_BOOL:
		listing_bool(listing, cell.number != 0);
		break;
	case CELL_LIST:
		add_list(listing, cell);
		break;
	}
}

static void encode_columns(struct pack *p, const struct buffer *names, uint32_t column_count,
			   const struct buffer *rows, uint32_t row_count)
{
	pack_array(p, column_count);
	if (names->len > 0)
		pack_raw(p, buffer_bytes(names));
	pack_array(p, column_count ? row_count : 0);
	if (rows->len > 0)
		pack_raw(p, buffer_bytes(rows));
}

enum err listing_encode(struct listing_builder *listing, struct buffer *out)
{
	const bool extended = listing->paged || listing->data_column_count > 0;
	const bool has_history = listing->history_start_us != 0 || listing->forgotten_count != 0;
	const uint32_t history_fields = has_history ? 2 : 0;

	must(listing->next_column == 0);
	if (pack_err(&listing->pack) != OK)
		return pack_err(&listing->pack);
	if (pack_err(&listing->data_pack) != OK)
		return pack_err(&listing->data_pack);
	struct pack p =
		pack_message(out, extended ? EXTENDED_FIELDS + history_fields : LISTING_FIELDS);
	encode_columns(&p, &listing->names, listing->column_count - listing->data_column_count,
		       &listing->rows, listing->row_count);
	if (!extended)
		return pack_end(&p);
	if (listing->paged)
		pack_str(&p, listing->next);
	else
		pack_nil(&p);
	encode_columns(&p, &listing->data_names, listing->data_column_count, &listing->data_rows,
		       listing->row_count);
	if (has_history) {
		pack_u64(&p, listing->history_start_us);
		pack_u64(&p, listing->forgotten_count);
	}
	return pack_end(&p);
}

/* --- Reading --- */

static struct listing_cell decode_typed_cell(struct unpack *u)
{
	const struct bytes encoded = unpack_bin(u, TYPED_CELL_LEN);
	const uint8_t tag = encoded.len == TYPED_CELL_LEN ? encoded.data[0] : 0;
	const uint8_t *found = tag ? memchr(typed_tags, tag, sizeof(typed_tags)) : NULL;
	uint64_t big_endian = 0;

	if (found)
		memcpy(&big_endian, encoded.data + 1, sizeof(big_endian));
	else
		unpack_fail(u, ERR_MALFORMED);
	return (struct listing_cell){.kind = found ? (enum listing_cell_kind)(found - typed_tags)
						   : CELL_NIL,
				     .text = BYTES(""),
				     .number = be64toh(big_endian)};
}

/* The msgpack tag determines the cell's kind. */
static struct listing_cell decode_cell(struct unpack *u)
{
	struct listing_cell cell = {.kind = CELL_NIL, .text = BYTES("")};
	uint8_t tag = u->remaining.len == 0 ? 0 : u->remaining.data[0];

	if (unpack_nil(u))
		return cell;
	if (tag == 0xc4)
		return decode_typed_cell(u);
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

static struct listing_cell decode_data_cell(struct unpack *u)
{
	uint8_t tag = u->remaining.len == 0 ? 0 : u->remaining.data[0];

	if ((tag & 0xf0) != 0x90 && tag != 0xdc && tag != 0xdd)
		return decode_cell(u);
	struct listing_cell list = {.kind = CELL_LIST, .number = unpack_array(u, 0)};
	list.text = u->remaining;
	for (uint64_t i = 0; i < list.number && unpack_err(u) == OK; i++)
		decode_cell(u);
	list.text.len -= u->remaining.len;
	return list;
}

bool listing_list_next(struct listing_cell *list, struct listing_cell *item)
{
	struct unpack u = unpack_of(list->text);

	if (list->kind != CELL_LIST || list->number == 0)
		return false;
	*item = decode_cell(&u);
	list->text = u.remaining;
	list->number--;
	return true;
}

/* Validate an array of names and return its length. `first` is left at the first name. */
static uint32_t check_names(struct unpack *u, uint32_t min_count, uint32_t max_count,
			    struct unpack *first)
{
	uint32_t count = unpack_array_in(u, min_count, max_count);

	*first = *u;
	for (uint32_t i = 0; i < count && unpack_err(u) == OK; i++)
		unpack_text(u, NAME_MAX_LEN);
	return count;
}

/* The same for an array of rows. */
static uint32_t check_rows(struct unpack *u, uint32_t column_count,
			   struct listing_cell (*decode)(struct unpack *), struct unpack *first)
{
	uint32_t count = unpack_array(u, 0);

	*first = *u;
	for (uint32_t row = 0; row < count && unpack_err(u) == OK; row++) {
		if (unpack_array(u, column_count) != column_count)
			unpack_fail(u, ERR_MALFORMED);
		for (uint32_t i = 0; i < column_count && unpack_err(u) == OK; i++)
			decode(u);
	}
	return count;
}

static void decode_extension(struct unpack *u, struct listing_cursor *cursor)
{
	cursor->paged = !unpack_nil(u);
	if (cursor->paged)
		cursor->next = unpack_text(u, LISTING_CURSOR_MAX);
	uint32_t count =
		check_names(u, 0, LISTING_COLUMNS_MAX - cursor->column_count, &cursor->data_names);
	if (check_rows(u, count, decode_data_cell, &cursor->data) !=
	    (count ? cursor->row_count : 0))
		unpack_fail(u, ERR_MALFORMED);
	cursor->data_column_count = count;
	cursor->column_count += count;
}

enum err listing_cursor_init(struct bytes encoded, struct listing_cursor *cursor)
{
	struct listing_cursor result = {.next = BYTES("")};
	struct unpack u;

	uint32_t n = unpack_begin(&u, encoded, LISTING_FIELDS);
	result.column_count = check_names(&u, 1, LISTING_COLUMNS_MAX, &result.names);
	result.row_count = check_rows(&u, result.column_count, decode_cell, &result.u);
	uint32_t known = LISTING_FIELDS;
	if (n >= EXTENDED_FIELDS) {
		decode_extension(&u, &result);
		known = EXTENDED_FIELDS;
	}
	if (n > EXTENDED_FIELDS) {
		result.history_start_us = unpack_u64(&u);
		known++;
	}
	if (n > EXTENDED_FIELDS + 1) {
		result.forgotten_count = unpack_u32(&u);
		known++;
	}
	if (unpack_end(&u, n - known) != OK)
		return unpack_err(&u);
	*cursor = result;
	return OK;
}

struct bytes listing_column_name(const struct listing_cursor *cursor, uint32_t column)
{
	const uint32_t first_data = cursor->column_count - cursor->data_column_count;
	struct unpack u = column < first_data ? cursor->names : cursor->data_names;

	must(column < cursor->column_count);
	unpack_skip(&u, column < first_data ? column : column - first_data);
	return unpack_text(&u, NAME_MAX_LEN);
}

enum err listing_cursor_next(struct listing_cursor *cursor, struct listing_cell *out)
{
	if (cursor->cells_left == 0) {
		if (cursor->rows_started == cursor->row_count)
			return ERR_NOT_FOUND;
		cursor->rows_started++;
		cursor->cells_left = unpack_array(&cursor->u, 1);
		if (cursor->data_column_count > 0)
			cursor->cells_left += unpack_array(&cursor->data, 1);
	}
	must(cursor->cells_left > 0);
	cursor->cells_left--;
	*out = cursor->cells_left < cursor->data_column_count ? decode_data_cell(&cursor->data)
							      : decode_cell(&cursor->u);
	must(unpack_err(&cursor->u) == OK && unpack_err(&cursor->data) == OK);
	return OK;
}
