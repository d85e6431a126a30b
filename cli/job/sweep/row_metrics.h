/* Reads the metrics (metrics.h) in an element's directory: its stdout, and its files named *.json. */
#pragma once

#include "cli/job/sweep/metric_label.h"
#include "cli/job/sweep/results_directory.h"

/* Goes by entry->contents and entry->tree_files, and replaces the content of `out`. Names the first source that is data instead of
 * metrics. Prints any error and returns the exit code. */
int row_metrics_read(const struct results_directory *d, const struct results_entry *entry,
		     const struct row_download_paths *downloads, struct buffer *out);
