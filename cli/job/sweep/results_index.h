/* The record of what a results directory holds.
 *
 * It lets a later command complete the directory, even when the cluster has released the files or
 * forgotten the elements. The table cannot serve for that, because users edit it.
 *
 * The file is a header and then an entry for each element, by ascending index. Each has its length
 * in front. Decoded values borrow from the file's content. */
#pragma once

#include "cli/job/sweep/element_names.h"
#include "core/base/id.h"
#include "sched/job/arrays/columns.h"

/* Several times what the largest table of inputs needs. */
#define RESULTS_INDEX_MAX (2u << 30)

struct results_header {
	struct id job;
	char named_by[COLUMN_NAME_MAX + 1]; /* a column; empty for the index */
	struct bytes line;                  /* the table's first */
};

struct results_entry {
	uint32_t index;
	char name[ELEMENT_NAME_MAX + 1]; /* of its directory */
	uint32_t stored_attempt;         /* whose files and output are all there; 0 for none */
	bool lacks_path;                 /* it succeeded, but left no file for a --download path */
	struct bytes line;               /* in the table */
	/* Which name the output has: 1 for `stdout`, 2 for `stdout~1`, and so on; 0 if it is absent. */
	uint32_t stdout_name, stderr_name;
	bool saved_nothing;     /* that attempt left its worker no archive */
	uint64_t receipt;       /* confirms that attempt; 0 if nothing may */
	bool may_lack_versions; /* of a file that several steps or tasks have saved */
};

MUST_USE enum err results_index_add_header(struct buffer *index,
					   const struct results_header *header);
MUST_USE enum err results_index_add_entry(struct buffer *entries,
					  const struct results_entry *entry);
/* Checks the whole file. */
MUST_USE bool results_index_read(struct bytes content, struct results_header *header,
				 struct bytes *entries);
/* Remove the first entry. Returns false at the end. */
bool results_index_next(struct bytes *entries, struct results_entry *out);
