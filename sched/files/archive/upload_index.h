/* What the client knows of an upload: its packs, where they have each chunk, and the chunks of each
 * file. Saved, it is the cache for the next upload of the same paths. That only saves work: the
 * director is asked which packs it has, and a damaged cache counts as empty. */
#pragma once

#include <limits.h>

#include "core/base/bytes.h"
#include "core/base/id.h"
#include "sched/shared/proto/files/prepare_protocol.h"

/* These are saved as they are, so they have no padding. */
struct indexed_pack {
	uint8_t hash[BLOB_HASH_SIZE];
	uint64_t size;
	uint32_t raw_size;  /* of its chunks */
	uint32_t live_size; /* of those that the last upload used */
};

struct indexed_chunk {
	struct id digest;
	uint64_t file_offset;
	uint32_t pack, pack_offset, len;
	uint32_t unused;
};

struct file_version {
	uint64_t device, inode, size;
	int64_t mtime_s, ctime_s;
	uint32_t mtime_ns, ctime_ns;
};

struct indexed_file {
	struct file_version version; /* all zero if it does not vouch for the content */
	struct id digest;
	uint32_t first_chunk, chunk_count;
};

struct upload_index {
	struct indexed_pack *packs;
	struct indexed_chunk *chunks;
	struct indexed_file *files;
	uint32_t pack_count, chunk_count, file_count;
	uint32_t pack_capacity, chunk_capacity, file_capacity;
	struct id left_out; /* left_out_digest() of the upload */
};

uint32_t upload_index_add_pack(struct upload_index *index, const struct indexed_pack *pack);
uint32_t upload_index_add_chunk(struct upload_index *index, const struct indexed_chunk *chunk);
uint32_t upload_index_add_file(struct upload_index *index, const struct indexed_file *file);
/* Keeps the chunks and their places, but vouches for no file. */
void upload_index_forget_versions(struct upload_index *index);
void upload_index_fini(struct upload_index *index);

/* The cache file for these paths in the current directory; "" if the user has no cache directory. */
void upload_index_path(char *const *paths, char out[PATH_MAX]);
/* `index` is empty if the file is missing or damaged. */
void upload_index_load(struct upload_index *index, const char *path);
/* Replaces the file at once, so concurrent uploads are safe. A failure is ignored. */
void upload_index_save(const struct upload_index *index, const char *path);
/* The content of a cache file, after its checksum. */
void upload_index_decode(struct upload_index *index, struct bytes content);
