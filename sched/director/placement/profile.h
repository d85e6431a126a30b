/* How much of some amounts is free, from now on: a step function. Times are in milliseconds. */
#pragma once

#include <stdint.h>

#define NEVER_MS INT64_MAX
/* Enough for a worker that runs up to three tasks, and has no named resources. */
#define PROFILE_INLINE_CELLS 16u

/* Each row is a time followed by `dims` amounts. The first row has what is free now. Most plans need
 * no more, so until `is_sorted`, the other rows only say what is given back when.
 * A profile must not be moved or copied. */
struct profile {
	int64_t *cells; /* `inline_cells`, or owned */
	uint32_t dims, row_count, cell_capacity;
	bool is_sorted;
	int64_t inline_cells[PROFILE_INLINE_CELLS];
};

static inline int64_t end_of(int64_t start_ms, int64_t duration_ms)
{
	return duration_ms >= NEVER_MS - start_ms ? NEVER_MS : start_ms + duration_ms;
}

void profile_init(struct profile *profile, int64_t now_ms, uint32_t dims, const int64_t *capacity);
void profile_fini(struct profile *profile);
/* An amount is negative if it is over-reserved. */
const int64_t *profile_free_now(const struct profile *profile);
/* Negative amounts undo an earlier call. */
void profile_take(struct profile *profile, int64_t start_ms, int64_t end_ms,
		  const int64_t *amounts);
bool profile_fits_now(const struct profile *profile, int64_t duration_ms, const int64_t *amounts);
/* The first time, at or after `from_ms`, from which the amounts are free for long enough. */
int64_t profile_earliest(struct profile *profile, int64_t from_ms, int64_t duration_ms,
			 const int64_t *amounts);
