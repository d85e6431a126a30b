/* A listing is a tabular RPC response: named columns and rows of cells. All listings share this
 * format, so the CLI renders any of them as a table, JSON, JSON lines or names with the same code.
 *
 * Encoding: [[name, ...], [[cell, ...], ...]]. A cell is text, an unsigned integer, a bool or nil.
 * A column whose name starts with '+' appears only in `-o wide` and machine-readable output. */
#ifndef CORE_PROTO_LISTING_H
#define CORE_PROTO_LISTING_H

#include "core/base/bytes.h"
#include "core/base/err.h"
#include "core/base/pack.h"

struct listing_builder {
	struct buffer rows;
	struct pack pack;
	uint32_t column_count;
	uint32_t row_count;   /* complete rows */
	uint32_t next_column; /* in the row being written */
	const char *const *names;
};

/* `names` is NULL-terminated and must outlive the builder. `limit` bounds the rows, in bytes. Cells
 * are then added row by row. */
void listing_init(struct listing_builder *listing, const char *const *names, size_t limit);
void listing_fini(struct listing_builder *listing);
void listing_text(struct listing_builder *listing, const char *text);
void listing_format(struct listing_builder *listing, const char *format, ...)
	__attribute__((format(printf, 2, 3)));
void listing_u64(struct listing_builder *listing, uint64_t v);
void listing_bool(struct listing_builder *listing, bool v);
void listing_nil(struct listing_builder *listing);
/* The last row must be complete. Returns ERR_FULL if the builder or `out` reached its limit. */
MUST_USE enum err listing_encode(struct listing_builder *listing, struct buffer *out);

enum listing_cell_kind { CELL_NIL, CELL_TEXT, CELL_U64, CELL_BOOL };
struct listing_cell {
	enum listing_cell_kind kind;
	struct bytes text;
	uint64_t number;
};

struct listing_cursor {
	struct unpack u;
	struct unpack names; /* cursor at the first column name */
	uint32_t column_count;
	uint32_t row_count;
	uint32_t rows_started;
	uint32_t cells_left; /* in the current row */
};

/* Validates the whole listing, so later reads cannot fail. Borrows `encoded`. */
MUST_USE enum err listing_cursor_init(struct bytes encoded, struct listing_cursor *cursor);
/* Read the next cell, row by row. Returns ERR_NOT_FOUND after the last. */
MUST_USE enum err listing_cursor_next(struct listing_cursor *cursor, struct listing_cell *out);

#endif
