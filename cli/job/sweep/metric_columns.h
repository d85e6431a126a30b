/* The last columns of the tables of results: one for each metric that any successful row has, in the order
 * of their first appearance. No I/O.
 *
 * Rows may all have different keys, and a line of results.csv has a comma for every column. So the width has a
 * limit, and the metrics beyond it share the column `other_metrics`, as a JSON object. */
#pragma once

#include "cli/job/sweep/metric_files.h"
#include "cli/job/sweep/results_table.h"

#define METRIC_CLASH_PREFIX "metric_"

/* For a reader other than the tables: the metrics that get a column even beyond the width. */
struct metric_filter {
	bool (*is_wanted)(const void *context, struct bytes name);
	const void *context;
};

struct metric_columns {
	struct metric_files files;
	struct metric_filter filter;
	struct id_map positions; /* by the hash of the label and the key */
	char **names; /* with `metric_` in front if the table has that name, or an input has its variable */
	uint32_t count, capacity;
	uint32_t row_count, width_max;
	bool has_others;     /* the last column is `other_metrics` */
	bool has_full_lines; /* otherwise a line of results.jsonl has only its row's metrics */
};

/* Then add every row to `files`, then every row to the columns, and finish. */
void metric_columns_init(struct metric_columns *columns, uint32_t row_count,
			 struct metric_filter filter);
void metric_columns_add_row(struct metric_columns *columns, struct metric_list list);
void metric_columns_finish(struct metric_columns *columns, const struct columns *inputs);
void metric_columns_fini(struct metric_columns *columns);

/* Removes the first metric from a row's list, and finds its column, or ID_MAP_NONE. Returns false at the end. */
bool metric_columns_next(const struct metric_columns *columns, struct metric_list *list,
			 struct metric *out, uint32_t *position);
/* These extend the line that has just been added to the tables. */
void metric_columns_extend_header(const struct metric_columns *columns,
				  struct result_lines *tables);
void metric_columns_extend_row(const struct metric_columns *columns, struct metric_list list,
			       struct result_lines *tables);
