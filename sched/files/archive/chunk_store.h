/* Finds each chunk of an upload in the packs of the previous one, or adds it to a new pack. */
#pragma once

#include <sys/stat.h>

#include "core/base/id_map.h"
#include "sched/files/archive/change_detection.h"
#include "sched/files/archive/pack_writer.h"

/* In place of the number of a credential that is not stored. */
#define FILE_LEFT_OUT UINT32_MAX

struct chunk_store {
	struct upload_index index; /* the previous upload, and then this one */
	struct pack_writer writer;
	struct id_map files_by_inode, chunks_by_digest; /* those in reusable packs */
	struct change_detection changes;
	bool has_previous;
};

/* Takes `previous`, and asks the CLI which of its packs are still stored. */
void chunk_store_init(struct chunk_store *s, struct upload_index *previous, uint64_t upload_size,
		      struct change_detection changes);
struct file_version file_version_of(const struct stat *st);
/* Of its device and inode. */
struct id file_version_key(const struct file_version *version);
/* Sets the file's number in the index. It is read only if the cache does not vouch for it. It is
 * searched for holes only if it `lacks_blocks`. A credential is stored only if it `is_named`, and the
 * cache never vouches for one. Errors are printed. */
bool chunk_store_add_file(struct chunk_store *s, const char *path,
			  const struct file_version *version, bool lacks_blocks, bool is_named,
			  uint32_t *number);
uint32_t chunk_store_add_bytes(struct chunk_store *s, struct bytes content);
/* Replace `out` with the extents of a file whose packs have been flushed. */
MUST_USE enum err chunk_store_extents(const struct chunk_store *s, uint32_t number,
				      struct buffer *out);
/* An index of only these files. */
void chunk_store_select(const struct chunk_store *s, const uint32_t *numbers, size_t count,
			struct upload_index *out);
/* Whether `selected` may hold a credential that this upload leaves out and the previous one did not,
 * among the unused bytes of a pack. */
bool chunk_store_may_leak(const struct chunk_store *s, const struct upload_index *selected);
void chunk_store_fini(struct chunk_store *s);
