/* Reads files that lie outside of the data directory, beside the loop and the disk's lanes: their file system may hang. */
#ifndef NET_UV_EXTERNAL_FILE_H
#define NET_UV_EXTERNAL_FILE_H

#include "core/machine/effect.h"
#include "net/uv/blocking_pool.h"
#include "net/uv/sink.h"

/* An EFFECT_READ of an absolute path. Answered by EVENT_READ: ERR_NOT_FOUND, ERR_DENIED, ERR_REFUSED for what is no
 * file, ERR_IO; never, once the errands are closed. `sink` outlives them. */
void external_file_read(struct blocking_pool *pool, const struct event_sink *sink,
			const struct effect *effect);

#endif
