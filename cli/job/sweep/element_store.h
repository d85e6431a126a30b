/* Copies the files and output of ended elements into a results directory. Syncs nothing. Functions
 * print their errors and return the exit code. */
#pragma once

#include "cli/job/files/download.h"
#include "cli/job/job_detail.h"
#include "cli/job/sweep/results_directory.h"
#include "cli/job/sweep/results_gaps.h"

struct element_store {
	struct results_directory *directory;
	struct download_series downloads;
	struct early_output *early_output;
	struct bytes download_paths; /* see struct row_download_paths */
	bool label_ranks, skips_stdout;
	bool has_cut_output;
	bool has_explained_unsaved;
};

/* What a new entry borrows. */
struct entry_storage {
	struct buffer contents, tree_files, download_paths;
};

/* One element of a batch. The caller sets the first four members, and leaves the rest zero. */
struct element_copy {
	const struct job_detail *detail;
	struct results_entry *entry;
	struct entry_storage *storage;
	enum results_gap *gap;

	struct element_download download;
	struct buffer status; /* prefetched, or empty */
};

/* Takes up to PREFETCH_BATCH_MAX elements, whose requests overlap. What one of them lacks becomes its gap.
 * Only a failure that would repeat, such as a full disk, is returned. */
int element_store_copy(struct element_store *store, struct element_copy *batch, uint32_t count);
/* Writes an element's stored output to stdout and stderr. Returns false if they are closed. Sets
 * `is_incomplete` if a file cannot be read. */
bool element_store_print(const struct element_store *store, const struct results_entry *entry,
			 bool *is_incomplete);
