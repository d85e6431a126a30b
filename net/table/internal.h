/* The parser for each format. The text is valid UTF-8, with LF line endings and no NUL. */
#pragma once

#include "sched/job/arrays/input_table.h"

MUST_USE bool table_read_csv(struct bytes text, struct input_table *table);
MUST_USE bool table_read_json_lines(struct bytes text, struct input_table *table);

/* Warns about rows that a spreadsheet probably does not hold as input. Starts zeroed. */
struct row_review {
	uint32_t row_count, first_line, total_line;
	bool has_warned_of_comma;
	bool starts_with_text[COLUMNS_MAX], continues_with_text[COLUMNS_MAX];
};

void row_review_add(struct row_review *review, struct input_table *table, const struct columns *row,
		    uint32_t line);
void row_review_finish(const struct row_review *review, struct input_table *table);
bool value_is_number(struct bytes value);
