/* Finds the JSON files that have a different name in each row, but mean the same. No I/O.
 *
 * A file's columns have its generic label (metric_label.h), however many rows there are. The files of a generic
 * label keep their own labels only if it is ambiguous: a row has two of them, or one of them has another generic
 * label in another row. Likewise, the files of a label have their patterns if those differ. */
#pragma once

#include "cli/job/sweep/metrics.h"
#include "core/base/id_map.h"

struct metric_files {
	struct id_map by_label, by_generic_label; /* both give a position in `groups` */
	struct id_map patterns;      /* the set of all pairs of a label and a pattern */
	struct id_map shared_labels; /* the set of those with several patterns */
	struct file_group *groups;
	uint32_t count, capacity;
};

void metric_files_init(struct metric_files *files);
void metric_files_fini(struct metric_files *files);
void metric_files_add_row(struct metric_files *files, struct metric_list list, uint32_t row);
/* Whether the file's label is also that of another pattern, once all rows have been added. */
bool metric_files_need_pattern(const struct metric_files *files, struct metric_file file);
/* Otherwise, the label of its columns. */
struct bytes metric_files_label(const struct metric_files *files, struct metric_file file);
/* Whether any file has it as either of its labels, even one without metrics. */
bool metric_files_have_label(const struct metric_files *files, struct bytes label);
