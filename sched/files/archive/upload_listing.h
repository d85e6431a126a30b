/* The entries of an incremental upload, and their way into its packs, manifest and root. Errors are
 * printed. */
#pragma once

#include "sched/files/archive/chunk_store.h"

struct listed_entry {
	char *path;
	char *name; /* without empty or `.` components */
	mode_t mode;
	bool lacks_blocks; /* for its size */
	bool is_named;     /* as a path of the upload */
	struct file_version version;
	uint32_t number; /* of a file that is stored: in the index, or FILE_LEFT_OUT */
};

struct upload_listing {
	struct listed_entry *entries;
	uint32_t count, capacity;
	uint64_t size; /* of the files */
	bool needs_archive;
	struct change_detection changes;
};

enum store_outcome {
	UPLOAD_STORED,
	UPLOAD_FAILED,
	UPLOAD_TOO_LARGE,
	UPLOAD_NEEDS_NEW_PACKS, /* see chunk_store_may_leak() */
};

/* An upload_visitor (create.h). */
void upload_listing_add(void *listing, const char *path, const char *name, const struct stat *st,
			bool is_named);
void upload_listing_remove_last(struct upload_listing *listing);
/* Name the entries that no manifest can have. */
void upload_listing_report_special(const struct upload_listing *listing);
void upload_listing_fini(struct upload_listing *listing);

/* For a regular file. */
bool listed_entry_store(struct listed_entry *entry, struct chunk_store *store);
/* Append their records of a manifest. Their packs must have been flushed. */
enum store_outcome listed_entries_encode(const struct listed_entry *entries, uint32_t count,
					 const struct chunk_store *store, struct buffer *out);
/* The root of all packs in `index`. */
enum store_outcome upload_root_encode(const struct upload_index *index,
				      struct bytes manifest_extents, uint64_t size_max,
				      struct buffer *out);
