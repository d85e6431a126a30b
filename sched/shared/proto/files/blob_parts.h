/* The start of a root blob, which lists the parts of an incremental upload:
 *
 *     "witan-p2"  count:u64  count x (hash:32 size:u64)  trailer
 *
 * Parts are blobs of the root's owner, in ascending order of their hashes. Only witan-files reads the
 * trailer and the parts' bodies (sched/files/archive/README.md). If the packs have no heads
 * (pack_head.h), as in older uploads, the root starts with "witan-p1" and count:u32. */
#pragma once

#include "sched/shared/proto/files/job_files.h"

/* A job gets a descriptor for each, and the kernel's default hard limit is 4,096. */
#define BLOB_PARTS_MAX 2048u

struct blob_parts {
	struct bytes records, trailer; /* borrowed */
	uint32_t count;
	uint64_t size; /* of all parts */
	bool has_heads;
};

/* Sorts `ids`, which must differ. Only lists of older uploads lack `has_heads`. */
MUST_USE enum err blob_parts_encode(struct blob_id *ids, uint32_t count, bool has_heads,
				    struct buffer *out);
MUST_USE enum err blob_parts_decode(struct bytes content, struct blob_parts *out);
/* `has_heads` for those who have only the id, such as the director. Records and trailers are multiples
 * of 8 bytes, so the size of a root tells which header it has. */
bool blob_parts_have_heads(const struct blob_id *root);
struct blob_id blob_parts_at(const struct blob_parts *parts, uint32_t index, uint32_t uid);
/* The index of the part whose hash starts with `prefix`, or `count`. */
uint32_t blob_parts_find(const struct blob_parts *parts, struct bytes prefix);

/* For a root, FILES_UPLOAD_FD is a socket. Each of its messages is the root's id as text, with up to
 * this many descriptors: the root's first, and then those of its parts. If the text starts with
 * EARLY_PREFIX, those follow as the parts arrive, in the order of part_order.h. */
#define PART_FDS_PER_MESSAGE 250u
