/* The files of an array over a table that differ between its elements (job_spec.row_files).
 *
 * With columns in its download paths, the array's own patterns have wildcards in their place, so that
 * whoever reads them need not know of rows. With columns in its upload paths, the array's upload has
 * the files of all elements, and each row ends with one more value, which selects its own
 * (sched/shared/proto/files/part_selection.h). */
#pragma once

#include "sched/shared/job/arrays/columns.h"

/* Borrows. */
struct row_files {
	struct bytes download; /* of an array: the patterns with their columns, or empty */
	struct bytes shared;   /* the selection that all elements have; empty if they have no own */
	/* Of an element. Its `upload` is the root that the two selections give. */
	struct blob_id whole;
	struct bytes own;
};

MUST_USE enum err row_files_encode(const struct row_files *files, struct buffer *out);
/* Validate and consume job_spec.row_files. Returns its bytes, borrowed. */
struct bytes row_files_consume(struct unpack *u);
/* All zero if the job has none. */
struct row_files row_files_of(const struct job_spec *spec);
/* An array's download patterns, with their columns if they have any. */
struct bytes row_files_download(const struct job_spec *spec);
/* The upload that the schedulers store for the job. */
struct blob_id row_files_stored_upload(const struct job_spec *spec);
/* Returns NULL, or why a submitted job cannot have its row_files. */
const char *row_files_check(const struct job_spec *spec);

/* Append the value that ends a row, for an encoded row_selection. */
MUST_USE enum err row_files_append_selection(struct buffer *row, struct bytes selection);
/* Remove that value from the end of `line`. */
struct bytes row_files_take_selection(struct bytes *line);
/* Give a copy of an array's spec the files of this row. Returns NULL, or why it cannot run. */
const char *row_files_apply(struct job_spec *element, const struct columns *row,
			    struct bytes selection, struct row_storage *storage);

#define ROW_DOWNLOADS_ERROR_MAX 512u

/* Owns what the array's spec borrows. Starts zeroed. */
struct row_downloads {
	struct buffer patterns, row_files;
	char error[ROW_DOWNLOADS_ERROR_MAX];
};

void row_downloads_fini(struct row_downloads *downloads);
/* For a client: if the download paths of `spec` have columns, checks them with each of the `rows`
 * that is to run, and changes the spec as above. Returns false with a message in `error`. */
MUST_USE bool row_downloads_attach(struct row_downloads *out, struct job_spec *spec,
				   struct bytes rows);
