/* Display, search and comparison of listings. The table_* functions work on a decoded
 * listing (core/proto/table.h); the row_* functions read single cells straight from an encoded one. */
#pragma once

#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/id.h"
#include "sched/shared/api/column_reader.h"
#include "sched/shared/job/job_state.h"

struct table_string {
	char s[160];
};

/* Like table_decode(), but an invalid listing yields an empty table. */
struct table table_decode_or_empty(struct bytes encoded);
/* Whether the table formats show the column. */
bool table_shows_column(const struct table *table, uint32_t column, bool wide);

/* Format a cell for display: sanitized, truncated to fit, and "-" if empty. Returns the length. */
int table_cell_text(const struct listing_cell *cell, char *out, size_t size);
/* The same for a column of a table: a command that stands in for a job's name is shortened, and
 * other text that does not fit ends in an ellipsis. */
void table_display_text(const struct table *table, uint32_t row, uint32_t column, char *out,
			size_t size);
/* The texts of a column in ascending order. The caller frees the array. */
struct bytes *table_sorted_texts(const struct table *table, uint32_t column);

/* Like table_cell_text(), by column name. Returns `out`, which is "" if there is no such column. */
const char *table_text(const struct table *table, uint32_t row, const char *column, char *out,
		       size_t size);
/* The same by value, for short cells such as names, ids and states. */
struct table_string table_string(const struct table *table, uint32_t row,
				 const struct column *column);
/* The first row that has `text` in `column`, or row_count if there is none. */
uint32_t table_find_row(const struct table *table, const char *column, const char *text);

/* Of a row of job_columns; JOB_NONE if it is unknown. */
enum job_state table_job_state(const struct table *jobs, uint32_t row);

/* The column that `-o name` prints: the id if it is shown by default, otherwise the first. */
uint32_t table_name_column(const struct table *table);

enum table_change { TABLE_ROW_ADDED, TABLE_ROW_CHANGED, TABLE_ROW_REMOVED };

/* Report added and changed rows of `after`, then removed rows of `before`. Rows are matched by id;
 * without an id column, a change counts as an addition and a removal. Elapsed-time columns are
 * ignored, and so are wide-only columns unless `wide` is set. */
void table_diff(const struct table *before, const struct table *after, bool wide,
		void (*on_change)(void *context, enum table_change change,
				  const struct table *table, uint32_t row),
		void *context);

/* Each row_* call decodes the whole listing. Use a table to iterate over many rows. */

/* A cell as unsanitized text; nil becomes "". Returns false, with "" in `out`, if there is no such
 * row or column or the text does not fit. */
bool row_text(struct bytes encoded, uint32_t row, const char *column, char *out, size_t size);
/* id_none if the cell is missing or not an id. */
struct id row_id(struct bytes encoded, uint32_t row, const char *column);
/* 0 if the cell is missing or not a number. */
uint64_t row_number(struct bytes encoded, uint32_t row, const char *column);
