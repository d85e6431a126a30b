/* A sheet (core/proto/listing.h) read whole, so that any cell can be looked at. */
#ifndef CLI_FORMAT_LISTING_READER_H
#define CLI_FORMAT_LISTING_READER_H

#include <stdbool.h>
#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/err.h"
#include "core/proto/listing.h"

#define TABLE_COLUMNS_MAX 32u

struct table {
	struct bytes names[TABLE_COLUMNS_MAX]; /* without its '+' */
	bool wide_only[TABLE_COLUMNS_MAX];
	uint32_t column_count;
	uint32_t row_count;
	struct listing_cell *cells; /* row by row */
	bool truncate_lines; /* a line that is longer than the terminal is wide ends with it */
};

/* Borrows `packed`. On an error there is nothing to end. */
MUST_USE enum err table_decode(struct bytes encoded, struct table *table);
void table_fini(struct table *table);
const struct listing_cell *table_cell(const struct table *table, uint32_t row, uint32_t column);
/* One cell for people, cleaned, into `out`; its length. */
int table_cell_text(const struct listing_cell *cell, char *out, size_t size);

/* The same by its column's name, into `out`, returned; "" where there is no such column. */
const char *table_text(const struct table *table, uint32_t row, const char *column, char *out,
		       size_t size);
/* The first row that has this text there; `rows`: none. */
uint32_t table_find_row(const struct table *table, const char *column, const char *text);

/* The column that names a row where one word is wanted: its `id`, else the first. */
uint32_t table_name_column(const struct table *table);

enum table_change { TABLE_ROW_ADDED, TABLE_ROW_CHANGED, TABLE_ROW_REMOVED };

/* Calls `each` for what differs: rows of `now` that are new or changed, then those of `before` that are gone. A row is known by
 * its `id`; where there is none, one that differs is another. That time has passed is no difference; nor, unless `wide`, is
 * what a wide table alone shows. */
void table_diff(const struct table *before, const struct table *after, bool wide,
		void (*on_change)(void *context, enum table_change change,
				  const struct table *table, uint32_t row),
		void *context);

#endif
