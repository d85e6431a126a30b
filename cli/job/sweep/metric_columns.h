/* The last columns of the tables of results: one for each metric that any successful row has, in the order
 * of their first appearance. No I/O. */
#pragma once

#include "cli/job/sweep/metric_files.h"
#include "cli/job/sweep/results_table.h"

struct metric_columns {
	struct metric_files files;
	struct id_map positions; /* by the hash of the label and the key */
	char **names;            /* with `metric_` in front if the table has that name already */
	uint32_t count, capacity;
	uint32_t csv_count; /* results.csv has only the first ones */
	/* The index lacks the metrics of some rows. The tables then have none, because an empty cell would say
	 * that the row had no value. */
	bool is_incomplete;
	bool has_full_lines; /* otherwise a line of results.jsonl has only its row's metrics */
};

void metric_columns_init(struct metric_columns *columns, struct bytes entries,
			 const struct columns *inputs);
void metric_columns_fini(struct metric_columns *columns);
#define AUTO_METRIC_COLUMNS __attribute__((cleanup(metric_columns_fini))) struct metric_columns

/* Removes the first metric from one of those entries' lists, and finds its column. Returns false at the end. */
bool metric_columns_next(const struct metric_columns *columns, struct metric_list *list,
			 struct metric *out, uint32_t *position);
/* These extend the line that has just been added to the tables. */
void metric_columns_extend_header(const struct metric_columns *columns,
				  struct result_lines *tables);
void metric_columns_extend_row(const struct metric_columns *columns,
			       const struct results_entry *entry, struct result_lines *tables);
