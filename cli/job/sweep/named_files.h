/* Finds the files in place that a sweep's command, its variables or a row's values name, directly or
 * through an uploaded link.
 *
 * Any word may be a path, so the words that name what the jobs write are told by having named no file
 * before the first run. */
#pragma once

#include "sched/shared/job/arrays/columns.h"

/* A word has a bit of `outputs` by its position. Later ones are never taken for outputs. */
#define NAMED_OUTPUTS_MAX 64u

struct upload_origin;

struct named_files {
	const struct job_spec *spec;
	struct buffer words; /* each with a NUL after it; they may have columns */
	/* During named_files_init(): those that can only name an uploaded link. They get the last bits. */
	struct buffer later_words;
	const struct upload_origin *uploads; /* NULL if there are none */
	struct bytes directory; /* where relative paths start, if that is in place; likewise */
	struct bytes search_path;
	const char *variable; /* of the only column, unless the sweep has a table; else NULL */
	uint64_t outputs;     /* these words are passed over */
	uint64_t found;       /* these have named a file so far */
};

typedef void named_file_visitor(void *context, const char *path);

/* `columns` are those of sweep_read_columns(). If there are none, this adds one for the index. */
void named_files_init(struct named_files *files, const struct job_spec *spec,
		      const struct upload_origin *uploads, struct columns *columns,
		      uint64_t outputs);
/* Whether any file depends on the values in a row. */
bool named_files_depend_on_row(const struct named_files *files, const struct columns *columns);
/* Visit the regular files that depend on the values in `row` if `of_row`, and else the others. */
void named_files_visit(struct named_files *files, const struct columns *row, bool of_row,
		       named_file_visitor *visitor, void *context);
void named_files_fini(struct named_files *files);
