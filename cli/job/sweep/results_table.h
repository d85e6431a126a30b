/* The lines of results.csv: an element's index, directory and inputs, how it ended, and why the
 * directory lacks something of it. */
#pragma once

#include "cli/job/sweep/results_gaps.h"
#include "core/proto/table.h"
#include "sched/job/arrays/columns.h"

/* Both replace the content of `out`. An input that has the name of one of the table's own columns
 * gets `input_` in front. */
void results_table_header(const struct columns *inputs, struct buffer *out);
/* `job` is the element's detail. `directory` is empty if it has none. */
void results_table_row(const struct table *job, uint32_t index, const char *directory,
		       const struct columns *inputs, enum results_gap gap, struct buffer *out);
