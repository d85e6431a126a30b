/* A table on its way to a person or a program: named columns, rows of cells. One form for every listing, so that the
 * command line prints tables, JSON, JSON lines and names of all of them with the same code.
 *
 * Packed: [columns: [name, …], rows: [[cell, …], …]]; a cell is text, unsigned, bool or nil. A column whose name begins
 * with '+' is shown only by `-o wide` and the programs' forms. */
#ifndef CORE_PROTO_LISTING_H
#define CORE_PROTO_LISTING_H

#include "core/base/bytes.h"
#include "core/base/err.h"
#include "core/base/pack.h"

struct listing_builder {
	struct buffer rows;
	struct pack pack;
	uint32_t column_count;
	uint32_t row_count;   /* rows */
	uint32_t next_column; /* cells of the row being written */
	const char *const *names;
};

/* `names` ends with NULL and outlives the sheet. */
void listing_init(struct listing_builder *listing, const char *const *names, size_t limit);
void listing_fini(struct listing_builder *listing);
void listing_text(struct listing_builder *listing, const char *text);
void listing_format(struct listing_builder *listing, const char *format, ...)
	__attribute__((format(printf, 2, 3)));
void listing_u64(struct listing_builder *listing, uint64_t v);
void listing_bool(struct listing_builder *listing, bool v);
void listing_nil(struct listing_builder *listing);
/* Every row must be complete. ERR_FULL when the sheet has outgrown its limit, or `out` its own. */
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
	uint32_t row_count;    /* in all */
	uint32_t rows_started; /* begun */
	uint32_t cells_left;   /* cells still to come in the row being read */
};

/* Checks the whole sheet, so that nothing read from it later can be malformed. Borrows `packed`. */
MUST_USE enum err listing_cursor_init(struct bytes encoded, struct listing_cursor *cursor);
/* Cells come row by row; ERR_NOT_FOUND after the last. */
MUST_USE enum err listing_cursor_next(struct listing_cursor *cursor, struct listing_cell *out);

#endif
