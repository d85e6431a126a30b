/* The manifest of an incremental upload: one msgpack record for each directory, file and link. See
 * README.md. Decoding checks everything that does not depend on the packs. */
#pragma once

#include <time.h>

#include "core/base/pack.h"
#include "sched/shared/proto/files/pack_head.h"

/* These bound the memory for unpacking to about 300 MiB. A larger upload is sent as an archive. */
#define MANIFEST_SIZE_MAX    (128u << 20)
#define MANIFEST_ENTRIES_MAX 2000000u

#define PACK_KEY_SIZE        8u
#define EXTENT_SIZE          24u /* encoded */

#define PACK_WINDOW_LOG      20
/* In a raw pack, offsets equal those in the file modulo this, so that blocks can be shared. */
#define PACK_ALIGNMENT 4096u

/* A range of a file, and where a pack has it. */
struct extent {
	uint8_t pack[PACK_KEY_SIZE]; /* the start of its hash */
	uint32_t pack_offset, len;
	uint64_t file_offset;
};

struct manifest_entry {
	struct bytes name; /* relative, without empty, `.` or `..` components */
	uint32_t mode;     /* S_IFDIR, S_IFREG or S_IFLNK, and permissions */
	struct timespec mtime;
	struct bytes target; /* of a link */

	uint64_t size;
	struct id digest;     /* as by digest_path() */
	struct bytes extents; /* encoded, in ascending order; what they leave out is holes */
};

/* Extends the last extent if `extent` continues it. */
MUST_USE enum err extents_append(struct buffer *extents, const struct extent *extent);
struct extent extents_at(struct bytes extents, size_t index);
/* Whether they are in order, do not overlap, and end within `size`. */
bool extents_are_valid(struct bytes extents, uint64_t size);

void manifest_entry_encode(struct pack *p, const struct manifest_entry *entry);
/* `out` borrows from the input. */
MUST_USE bool manifest_entry_decode(struct unpack *u, struct manifest_entry *out);
