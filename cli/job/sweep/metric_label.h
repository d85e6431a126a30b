/* Names a JSON file in the columns of its metrics. No I/O.
 *
 * The label is the file's path without `.json`, and without the values that the row has put into its
 * download path. It does not depend on the row's other files. What a wildcard matches stays in it.
 *
 * The generic label also lacks the row's values elsewhere, and all digits. A file that a download path names
 * in full has none.
 *
 * The pattern has `{COLUMN}` for each value that the label lacks, so it differs for files that have one label.
 * metric_files.h chooses between the three. */
#pragma once

#include "cli/job/sweep/metrics.h"
#include "sched/shared/job/arrays/columns.h"

#define METRIC_FILE_SUFFIX ".json"

/* Starts zeroed, for a row of which they are not known. */
struct row_download_paths {
	struct bytes
		patterns; /* the array's, with their columns, as JOB_COLUMN_DOWNLOAD has them */
	struct columns row;
};

/* Replaces the labels and the pattern of `out`, and never leaves its label empty. */
void metric_label_of_file(const struct row_download_paths *downloads, struct bytes path,
			  struct metrics_source *out);
