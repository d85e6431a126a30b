/* Reads ranges from the packs of an upload. Each pack is read once, from start to end, and is checked
 * against its hash on the very bytes that were delivered. Errors are printed. */
#pragma once

#include "sched/files/archive/manifest.h"
#include "sched/shared/proto/files/blob_parts.h"

struct pack_set {
	struct blob_parts parts;
	const int *fds; /* one for each part */
	/* Optional: waits until the part has its descriptor. */
	bool (*await_part)(uint32_t part);
};

struct pack_range {
	uint32_t part, offset, len;
	uint32_t file; /* the caller's number */
	uint64_t file_offset;
};

struct pack_ranges {
	struct pack_range *items;
	size_t count, capacity;
};

/* All or some of a range. */
struct pack_piece {
	uint32_t file;
	uint64_t file_offset;
	struct bytes data;
	int raw_fd; /* unless it is -1, this file had the same bytes at `raw_offset` */
	uint64_t raw_offset;
};

typedef bool pack_piece_fn(void *context, const struct pack_piece *piece);

/* Returns false, and prints nothing, if an extent names a pack that is not in the set. */
bool pack_ranges_add(struct pack_ranges *ranges, const struct pack_set *set, struct bytes extents,
		     uint32_t file);
/* Sorts the ranges. What was delivered can be trusted only once this has returned true.
 * Each of the `count` contexts may get a thread (parallel.h), so with several, `deliver` must print nothing. */
bool pack_set_read(const struct pack_set *set, struct pack_ranges *ranges, pack_piece_fn *deliver,
		   void *const *contexts, uint32_t count);
/* These print why an upload cannot be unpacked, and return false. */
bool report_invalid_upload(void);
