/* How clients read a listing: by column (core/proto/column.h). */
#pragma once

#include "core/proto/column.h"
#include "core/proto/table.h"

/* The cell, with the column's type. It is nil if there is no such row, or if the listing lacks
 * the column. Text is borrowed from the encoded listing. */
struct listing_cell column_read(const struct table *table, uint32_t row,
				const struct column *column);
/* id_none if the cell is not an id. */
struct id column_read_id(const struct table *table, uint32_t row, const struct column *column);
