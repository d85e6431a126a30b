/* One cell of a sheet, by the name of its column. */
#ifndef CLI_FORMAT_ROW_H
#define CLI_FORMAT_ROW_H

#include <stdbool.h>
#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/err.h"
#include "core/base/id.h"
#include "core/proto/listing.h"

/* The cell of row `row` (from 0) as text: numbers in decimal, nil as "". False, and "" in `out`, when the sheet has no
 * such row or column, or the text does not fit. */
bool row_text(struct bytes encoded, uint32_t row, const char *column, char *out, size_t size);
/* The same as an id; none when it is no id. */
struct id row_id(struct bytes encoded, uint32_t row, const char *column);
/* The same as a number; 0 when there is none. */
uint64_t row_number(struct bytes encoded, uint32_t row, const char *column);

/* The cell as it is becomes the next one of `s`; nil when there is none. */
void row_copy_cell(struct bytes encoded, uint32_t row, const char *column,
		   struct listing_builder *listing);

struct row_default {
	const char *column;
	const char *text; /* "": it stays nil */
};

/* A sheet's first row alone, into `out`; where a cell is nil that `fill` (ending with a NULL column) names, its text stands
 * there. */
MUST_USE enum err row_fill_defaults(struct bytes encoded, const struct row_default *defaults,
				    struct buffer *out);

#endif
