/* The digest of a file in a manifest is the hash of its chunks' digests, so the client hashes no byte
 * for it. The chunks of a sparse file depend on its holes, which a copy may not have. Such a file has
 * the hash of its content (digest_path()), as has every file in an archive or in an older manifest. */
#pragma once

#include "sched/files/archive/upload_index.h"
#include "sched/shared/proto/files/pack_head.h"

struct id chunk_digest(const struct pack_segment *chunk);
/* Of the file whose chunks are the last in the index. */
struct id file_digest_of_chunks(const struct upload_index *index, uint32_t first_chunk);
/* Whether `digest` is the file's, of either kind, or the link's. */
bool path_has_digest(const char *path, struct id digest);
