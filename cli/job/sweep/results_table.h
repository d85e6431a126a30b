/* The lines of results.csv and results.jsonl: an element's index, directory and inputs, how it ended,
 * why the directory lacks something of it, and which version made it. Both have the same columns.
 * The first is safe for spreadsheets, and the second is exact. */
#pragma once

#include "cli/job/sweep/results_gaps.h"
#include "core/proto/table.h"
#include "sched/shared/job/arrays/columns.h"

/* The functions below replace the content of both. */
struct result_lines {
	struct buffer csv, json;
};

void result_lines_init(struct result_lines *lines);
void result_lines_fini(struct result_lines *lines);
#define AUTO_RESULT_LINES __attribute__((cleanup(result_lines_fini))) struct result_lines

/* The names of the inputs, as the tables have them. They borrow from `storage`. */
struct table_inputs {
	struct columns columns;
	struct buffer storage;
};

void table_inputs_fini(struct table_inputs *inputs);
#define AUTO_TABLE_INPUTS __attribute__((cleanup(table_inputs_fini))) struct table_inputs

/* Replaces the content of `out`. An input that has the name of one of the table's own columns gets
 * `input_` in front. */
void results_table_header(const struct columns *inputs, struct buffer *out);
/* The name that an input had before that. It is wrong for one that was given as `input_state` or the like. */
struct bytes results_table_guess_input(struct bytes name);
/* `out` starts zeroed. Returns false if `header` is not such a line. */
bool results_table_read_header(struct bytes header, struct table_inputs *out);
/* The same for the line of a row, whose inputs become the values. */
bool results_table_read_inputs(struct bytes line, struct table_inputs *out);
/* Whether every table has this column. */
bool results_table_is_own_name(struct bytes name);
/* `job` is the element's detail, and `inputs` has the tables' names and its values. */
void results_table_row(const struct table *job, const struct results_entry *entry,
		       const struct columns *inputs, enum results_gap gap,
		       struct result_lines *out);
/* For an element of which only the index is known. */
void results_table_forgotten_row(uint32_t index, const struct columns *names,
				 struct result_lines *out);
/* Add a line that the index holds to the tables, with the last column, which names the version. */
MUST_USE enum err results_table_append_header(struct result_lines *tables, struct bytes header);
MUST_USE enum err results_table_append_row(struct result_lines *tables,
					   const struct results_entry *entry);
/* Derive from an entry's line of results.csv what older records lack. The entry then borrows
 * from `exact_line`. Returns false if the line does not have these columns. */
bool results_table_complete_entry(struct results_entry *entry, const struct columns *names,
				  struct buffer *exact_line);
