/* Finds the JSON files that have a different name in each row, but mean the same. No I/O.
 *
 * Files with one generic label (metric_label.h) share their columns under it, unless a row has two of them
 * or all have the same name. If each row still has exactly one file whose columns no other row has, those
 * files share their columns too. So two values of one row never meet in a column. */
#pragma once

#include "cli/job/sweep/metrics.h"
#include "cli/job/sweep/results_index.h"
#include "core/base/id_map.h"

/* It borrows from the entries. */
struct metric_files {
	struct id_map by_label, by_generic_label; /* both give a position in `groups` */
	struct file_group *groups;
	uint32_t count, capacity;
	bool joins_single_files;
};

static inline struct metric_list metrics_of_entry(const struct results_entry *entry)
{
	return (struct metric_list){.rest = entry->has_succeeded ? entry->metrics : BYTES("")};
}

void metric_files_init(struct metric_files *files, struct bytes entries);
void metric_files_fini(struct metric_files *files);
/* For a file of those entries, the label of its columns. It is empty for the single files. */
struct bytes metric_files_label(const struct metric_files *files, struct metric_file file);
