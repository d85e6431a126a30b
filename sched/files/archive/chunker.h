/* Content-defined chunking with a gear hash, as in FastCDC: an insertion moves only the boundaries
 * next to it. It is part of the format, because the digests of files depend on it (file_digest.h). */
#pragma once

#include "core/base/bytes.h"

#define CHUNK_MAX (256u << 10)

/* The length of the first chunk. `data` has at least CHUNK_MAX bytes, unless it is all that is
 * left. */
size_t chunker_next(struct bytes data);
