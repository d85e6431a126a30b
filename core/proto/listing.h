/* A listing is a tabular RPC response: named columns and rows of cells. All listings share this
 * format, so the CLI renders any of them as a table, JSON, JSON lines or names with the same code.
 *
 * Encoding: [[name, ...], [[cell, ...], ...]]. A cell is text, an unsigned integer, a bool or nil.
 * A column whose name starts with '+' appears only in `-o wide` and machine-readable output.
 *
 * Three more fields may follow: the cursor of the next page, and the
 * names and rows of the data columns. Those hold exact values for programs and never appear in a
 * table. Only they can hold a list of cells. Writers and readers see them as the last columns.
 *
 * A client that asks for typed cells gets times and durations as numbers, and formats them itself.
 * It may also get data columns whose name starts with '.', which it does not print. Other clients get
 * the formatted text. core/proto/column.h declares the columns of a node's listings. */
#pragma once

#include "core/base/bytes.h"
#include "core/base/err.h"
#include "core/base/limits.h"
#include "core/base/pack.h"
#include "core/base/text.h"

/* Characters in a page cursor. They are letters and digits. */
#define LISTING_CURSOR_MAX 160u

struct listing_builder {
	struct buffer names, data_names, rows, data_rows;
	struct pack pack, data_pack;
	uint32_t column_count; /* including the data columns */
	uint32_t data_column_count;
	uint32_t row_count;   /* complete rows */
	uint32_t next_column; /* in the row being written */
	bool typed;           /* the client formats times and durations */
	bool paged;
	char next[LISTING_CURSOR_MAX + 1];
	uint64_t history_start_us; /* as in struct listing_cursor */
	uint32_t forgotten_count;  /* likewise */

	/* For listing_add_row(). */
	const struct column_view *view;
	uint8_t column_ids[LISTING_COLUMNS_MAX];
	struct buffer scratch;
};

/* `names` is NULL-terminated, or NULL. `limit` bounds the rows, in bytes. Cells are then added row
 * by row. */
void listing_init(struct listing_builder *listing, const char *const *names, size_t limit);
/* Call before the first cell, and add the data columns last. */
void listing_add_column(struct listing_builder *listing, const char *name, bool is_data);
void listing_fini(struct listing_builder *listing);
void listing_text(struct listing_builder *listing, const char *text);
void listing_bytes(struct listing_builder *listing, struct bytes text);
void listing_u64(struct listing_builder *listing, uint64_t v);
void listing_bool(struct listing_builder *listing, bool v);
void listing_nil(struct listing_builder *listing);
/* The last row must be complete. Returns ERR_FULL if the builder or `out` reached its limit. */
MUST_USE enum err listing_encode(struct listing_builder *listing, struct buffer *out);

enum listing_cell_kind {
	CELL_NIL,
	CELL_TEXT,
	CELL_U64,
	CELL_BOOL,
	CELL_LIST,
	CELL_TIME,
	CELL_DURATION,
	CELL_DATE,    /* a time of which only the day in UTC matters */
	CELL_DECIMAL, /* a number in millionths */
};
struct listing_cell {
	enum listing_cell_kind kind;
	struct bytes text; /* of a list: its encoded items */
	uint64_t number;   /* of a list: the number of items; of a time or duration: microseconds */
};

/* Turn a time into text such as `2026-12-24T17:00:00Z`, and a duration into `12s`, `3m 5s`, `2h 10m`
 * or `3d 4h`; likewise a date and a decimal. The result borrows from `storage`. Other cells are
 * returned unchanged. */
struct listing_cell listing_cell_format(struct listing_cell cell, struct text_short *storage);
/* Append a cell of any kind. */
void listing_copy(struct listing_builder *listing, struct listing_cell cell);
/* Remove the first item from `list`. Returns false if it is empty or not a list. */
bool listing_list_next(struct listing_cell *list, struct listing_cell *item);

struct listing_cursor {
	struct unpack u, data;
	struct unpack names, data_names; /* at the first name; see listing_column_name() */
	uint32_t column_count;           /* including the data columns */
	uint32_t data_column_count;
	/* The node applied the request's query (core/proto/listing_query.h). */
	bool paged;
	/* Cursor of the next page; empty after the last. A short or empty page need not be the last. */
	struct bytes next;
	/* Of jobs: some that ended before this wall-clock time have left the history. 0: none is known to. */
	uint64_t history_start_us;
	/* Of jobs: elements that the request names and may select, but that have left the history. Each
	 * counts on one page only. */
	uint32_t forgotten_count;
	uint32_t row_count;
	uint32_t rows_started;
	uint32_t cells_left; /* in the current row */
};

/* Validates the whole listing, so later reads cannot fail. Borrows `encoded`. */
MUST_USE enum err listing_cursor_init(struct bytes encoded, struct listing_cursor *cursor);
/* Includes the prefix, if any. */
struct bytes listing_column_name(const struct listing_cursor *cursor, uint32_t column);
/* Read the next cell, row by row. Returns ERR_NOT_FOUND after the last. */
MUST_USE enum err listing_cursor_next(struct listing_cursor *cursor, struct listing_cell *out);
