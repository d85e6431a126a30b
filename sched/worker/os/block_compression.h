/* zstd for the blocks of result files on their way to a client. The library is loaded at the first call, so an
 * agent that serves no large results does not map it. Without it, blocks travel as they are. */
#pragma once

#include "core/base/bytes.h"

bool block_compression_is_available(void);
/* These are block_coders (sched/shared/proto/messages/output_protocol.h). This one fails unless it saves enough. */
bool block_compress(struct bytes block, struct buffer *out);
/* Fails if the frame is invalid, or exceeds the limit of `out`. */
bool block_decompress(struct bytes frame, struct buffer *out);
