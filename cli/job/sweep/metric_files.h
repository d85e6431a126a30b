/* Finds the JSON files that have a different name in each row, but mean the same. No I/O.
 *
 * A file's columns have its generic label (metric_label.h), however many rows there are. The files of a generic
 * label keep their own labels only if it is ambiguous: a row has two of them, or one of them has another generic
 * label in another row. */
#pragma once

#include "cli/job/sweep/metrics.h"
#include "cli/job/sweep/results_index.h"
#include "core/base/id_map.h"

struct metric_files {
	struct id_map by_label, by_generic_label; /* both give a position in `groups` */
	struct file_group *groups;
	uint32_t count, capacity;
};

static inline struct metric_list metrics_of_entry(const struct results_entry *entry)
{
	return (struct metric_list){.rest = entry->has_succeeded ? entry->metrics : BYTES("")};
}

void metric_files_init(struct metric_files *files, struct bytes entries);
void metric_files_fini(struct metric_files *files);
/* For a file of those entries, the label of its columns. */
struct bytes metric_files_label(const struct metric_files *files, struct metric_file file);
