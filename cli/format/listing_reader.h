/* A sheet (core/proto/listing.h) read whole, so that any cell can be looked at. */
#ifndef CLI_FORMAT_LISTING_READER_H
#define CLI_FORMAT_LISTING_READER_H

#include <stdbool.h>
#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/err.h"
#include "core/proto/listing.h"

#define GRID_COLUMNS_MAX 32u

struct grid {
	struct bytes name[GRID_COLUMNS_MAX]; /* without its '+' */
	bool wide[GRID_COLUMNS_MAX];
	uint32_t columns;
	uint32_t rows;
	struct cell *cell; /* row by row */
	bool cut;          /* a line that is longer than the terminal is wide ends with it */
};

/* Borrows `packed`. On an error there is nothing to end. */
MUST_USE enum err grid_read(struct bytes packed, struct grid *g);
void grid_fini(struct grid *g);
const struct cell *grid_cell(const struct grid *g, uint32_t row, uint32_t column);
/* One cell for people, cleaned, into `out`; its length. */
int grid_cell_text(const struct cell *c, char *out, size_t size);

/* The same by its column's name, into `out`, returned; "" where there is no such column. */
const char *grid_text(const struct grid *g, uint32_t row, const char *column, char *out,
		      size_t size);
/* The first row that has this text there; `rows`: none. */
uint32_t grid_find(const struct grid *g, const char *column, const char *text);

/* The column that names a row where one word is wanted: its `id`, else the first. */
uint32_t grid_namer(const struct grid *g);

enum grid_change { GRID_NEW, GRID_CHANGED, GRID_GONE };

/* Calls `each` for what differs: rows of `now` that are new or changed, then those of `before` that are gone. A row is known by
 * its `id`; where there is none, one that differs is another. That time has passed is no difference; nor, unless `wide`, is
 * what a wide table alone shows. */
void grid_compare(const struct grid *before, const struct grid *now, bool wide,
		  void (*each)(void *with, enum grid_change change, const struct grid *g,
			       uint32_t row),
		  void *with);

#endif
