/* Gives the metrics of a results directory's rows, one row at a time, and the columns for all of them.
 * Functions print their errors and return the exit code. */
#pragma once

#include "cli/job/sweep/metric_columns.h"
#include "cli/job/sweep/results_directory.h"

struct metric_reader {
	const struct results_directory *d;
	struct metric_columns columns;
	int log_fd;
	struct buffer list;
};

/* Finds the columns of `entries`. Call metric_reader_close() in either case. */
int metric_reader_open(struct metric_reader *reader, const struct results_directory *d,
		       struct bytes entries, const struct columns *inputs,
		       struct metric_filter filter);
/* `out` is valid until the next call. It is empty unless the row has succeeded. */
int metric_reader_read(struct metric_reader *reader, const struct results_entry *entry,
		       struct metric_list *out);
void metric_reader_close(struct metric_reader *reader);
