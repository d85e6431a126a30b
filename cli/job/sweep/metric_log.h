/* The file that holds the rows' lists of metrics (metrics.h), so that a command needs only one in memory at a time.
 *
 * Lists are only appended. So every index that has been written stays valid, also for a reader without the lock. */
#pragma once

#include "cli/job/sweep/results_directory.h"

#define METRIC_LOG_FILE ".witan-metrics"

/* results_directory_sync() makes it durable. Prints any error and returns the exit code. */
int metric_log_append(struct results_directory *d, struct bytes list, struct metrics_place *out);
/* Replaces the content of `out`. `fd` starts as -1, and the caller closes it after the last list.
 * Returns false if the list is lost or damaged, or cannot be read. */
bool metric_log_read(const struct results_directory *d, int *fd, struct metrics_place place,
		     struct buffer *out);
/* Whether this is the list that was appended there. */
bool metric_log_is_same_list(struct metrics_place place, struct bytes list);
/* `entries` are those of the index that has been written. */
void metric_log_delete_if_unused(const struct results_directory *d, struct bytes entries);
