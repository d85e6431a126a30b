/* The parser for each format. The text is valid UTF-8, with LF line endings and no NUL. */
#pragma once

#include "sched/shared/job/arrays/input_table.h"

MUST_USE bool table_read_csv(struct bytes text, struct input_table *table);
MUST_USE bool table_read_json_lines(struct bytes text, struct input_table *table);

/* A row of a CSV file, with only its named columns. */
struct csv_row {
	struct columns columns; /* with the names as they are written in the file */
	bool is_name_quoted[COLUMNS_MAX], is_value_quoted[COLUMNS_MAX];
	uint8_t delimiter;
	uint32_t line; /* where the row began */
};

/* Finds cells that a spreadsheet probably does not hold as input. Quotes that the format does not need
 * say that a cell is meant as it is written. Starts zeroed. */
struct row_review {
	uint32_t row_count, first_line, total_line;
	bool first_row_has_number;
	bool has_comma[COLUMNS_MAX];
	bool starts_with_unit[COLUMNS_MAX], continues_with_text[COLUMNS_MAX];
	double sum[COLUMNS_MAX]; /* of the numbers without a comma */
};

void row_review_header(struct input_table *table, const struct csv_row *header);
void row_review_add(struct row_review *review, struct input_table *table,
		    const struct csv_row *row);
/* Returns false for a row of units or totals. */
MUST_USE bool row_review_finish(const struct row_review *review, struct input_table *table);
bool value_is_number(struct bytes value);
