/* The record of what a results directory holds.
 *
 * It lets a later command complete the directory, even when the cluster has released the files or
 * forgotten the elements. The table cannot serve for that, because users edit it.
 *
 * The file is a header and then an entry for each element, by ascending index. Each has its length
 * in front. Decoded values borrow from the file's content. */
#pragma once

#include "cli/job/sweep/element_names.h"
#include "cli/job/sweep/result_origin.h"
#include "core/base/id.h"
#include "sched/shared/job/arrays/columns.h"

/* Several times what the largest table of inputs needs. */
#define RESULTS_INDEX_MAX (2u << 30)

struct results_header {
	/* With --resume, entries may be of earlier jobs, and `job` may be id_none. */
	bool is_resumed;
	struct id job;
	char named_by[COLUMN_NAME_MAX + 1]; /* a column; empty for the index */
	struct bytes line;                  /* the table's first */
	bool has_exact_table;               /* results.jsonl is ours */
	struct result_origin origin;        /* of the job's elements */
	struct id secrets_key_id;           /* see secrets_hash.h */
	uint64_t settings;                  /* a hash of all the job's options, or 0 */
	/* The idempotency key of a submission whose answer has not been recorded, or "". */
	char pending_key[JOB_KEY_MAX + 1];
	uint32_t element_count; /* of the last job that was gathered; 0 if it is not recorded */
};

/* Where a row's list is in the log of metrics (metric_log.h). All zero for an empty list. */
struct metrics_place {
	uint64_t offset, size;
	struct id hash;
};

struct results_entry {
	uint32_t index;
	char name[ELEMENT_NAME_MAX + 1]; /* of its directory */
	uint32_t stored_attempt;         /* whose files and output are all there; 0 for none */
	bool lacks_path;                 /* it left no file for a --download path */
	struct bytes line;               /* in the table; empty until the element has ended */
	/* Which name the output has: 1 for `stdout`, 2 for `stdout~1`, and so on; 0 if it is absent. */
	uint32_t stdout_name, stderr_name;
	bool saved_nothing;     /* that attempt left its worker no archive */
	uint64_t receipt;       /* confirms that attempt; 0 if nothing may */
	bool may_lack_versions; /* of a file that several steps or tasks have saved */

	/* Absent in older records; see results_table_complete_entry(). */
	struct bytes exact_line; /* in results.jsonl */
	struct id values;        /* see results_values_hash() */
	bool has_succeeded;
	bool is_cut;       /* its output has a gap */
	bool is_forgotten; /* it left the history before it had a line */
	struct result_origin origin;
	uint64_t
		kept_for; /* the result_origin_hash() of another, for which it has been kept; or 0 */
	struct bytes contents; /* see row_contents.h */
	bool has_metrics;      /* they have been looked for */
	struct metrics_place metrics;
	struct bytes tree_files;     /* see results_tree.h */
	struct bytes download_paths; /* which named its JSON files; see struct row_download_paths */
};

struct tree_file {
	const char *name; /* a relative path that stays below its directory */
	struct id hash;   /* id_none for an empty directory */
};

MUST_USE enum err tree_files_add(struct buffer *list, const struct tree_file *file);
/* Remove the first file. Returns false at the end, or if the rest is invalid. */
bool tree_files_next(struct bytes *list, struct tree_file *out);

/* It has succeeded, and has left all that was asked for, and that was stored. */
static inline bool results_entry_is_complete(const struct results_entry *entry)
{
	return entry->has_succeeded && entry->stored_attempt > 0 && !entry->saved_nothing &&
	       !entry->lacks_path && !entry->is_cut;
}

/* Identifies a row by its values, in the order of the directory's columns. */
struct id results_values_hash(const struct bytes *values, uint32_t count);

MUST_USE enum err results_index_add_header(struct buffer *index,
					   const struct results_header *header);
MUST_USE enum err results_index_add_entry(struct buffer *entries,
					  const struct results_entry *entry);
/* Checks the whole file. */
MUST_USE bool results_index_read(struct bytes content, struct results_header *header,
				 struct bytes *entries);
/* Remove the first entry. Returns false at the end. */
bool results_index_next(struct bytes *entries, struct results_entry *out);
