/* Reads files outside the data directory. Their file system may hang, so this uses the blocking
 * pool instead of the disk lanes. */
#pragma once

#include "core/machine/effect.h"
#include "net/uv/blocking_pool.h"
#include "net/uv/sink.h"

/* Execute an EFFECT_READ of an absolute path. The EVENT_READ may carry ERR_NOT_FOUND, ERR_DENIED,
 * ERR_REFUSED (not a regular file) or ERR_IO. No event is emitted after the pool closes. `sink`
 * must outlive the pool. */
void external_file_read(struct blocking_pool *pool, const struct event_sink *sink,
			const struct effect *effect);
