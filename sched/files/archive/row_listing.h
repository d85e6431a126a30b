/* The entries of an upload whose rows have files of their own. Errors are printed. */
#pragma once

#include "sched/files/archive/prepare.h"
#include "sched/files/archive/upload_listing.h"

/* Group 0 is what all rows share, and each row has the next. A row's group repeats no name that group 0
 * stores. */
struct row_listing {
	struct upload_listing all;
	uint32_t *group_ends; /* positions in `all` */
	uint32_t group_count, group_capacity;
	uint64_t size; /* of the files, each counted once */
};

struct entry_group {
	struct listed_entry *entries;
	uint32_t count;
};

/* Reads the rows from the CLI. `listing` starts zeroed. Call row_listing_fini() in either case. */
bool row_listing_build(struct row_listing *listing, char *const *shared,
		       const struct prepare_options *options);
struct entry_group row_listing_group(const struct row_listing *listing, uint32_t group);
void row_listing_fini(struct row_listing *listing);
