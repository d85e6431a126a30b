/* Gives the metrics of a results directory's rows, one row at a time, and the columns for all of them.
 * Functions print their errors and return the exit code. */
#pragma once

#include "cli/job/sweep/metric_columns.h"
#include "cli/job/sweep/results_directory.h"

struct metric_reader {
	const struct results_directory *d;
	const struct columns *inputs;
	struct metric_columns columns;
	int log_fd;
	struct buffer list;
	char first_lost[ELEMENT_NAME_MAX + 1]; /* a row whose metrics are lost, or "" */
};

/* Finds the columns of `entries`. Call metric_reader_close() in either case. */
int metric_reader_open(struct metric_reader *reader, const struct results_directory *d,
		       struct bytes entries, const struct columns *inputs,
		       struct metric_filter filter);
/* `out` is valid until the next call. It is empty unless the row has succeeded and its metrics are not lost. */
int metric_reader_read(struct metric_reader *reader, const struct results_entry *entry,
		       struct metric_list *out);
/* Fails if the metrics of a row that has been read are lost. Call it last, unless none are needed. */
int metric_reader_check_complete(const struct metric_reader *reader);
void metric_reader_close(struct metric_reader *reader);
