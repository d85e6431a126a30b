/* The disk driver, which executes disk effects on libuv's thread pool.
 *
 * Operations are split into lanes by path: store, spool and everything else, plus lanes for reading
 * job output and for spool cleanup. Lanes run in parallel, so a store sync never waits for the
 * spool. Each lane runs one batch at a time, in order.
 *
 * Operations that arrive during a batch form the next one, so batches grow under load. Within a
 * batch, a SYNC followed only by APPENDs and another SYNC of the same file is merged into the later
 * one. Consecutive RENAMEs of uploads share one sync of their directory. */
#pragma once

#include <uv.h>

#include "core/machine/effect.h"
#include "net/os/data_dir.h"
#include "net/uv/sink.h"

struct disk_driver; /* opaque */

/* `data_dir` must outlive the driver. */
struct disk_driver *disk_driver_open(uv_loop_t *loop, struct data_dir *data_dir,
				     struct event_sink sink);
/* Queue a copy of a disk effect. Completion is reported as EVENT_READ or, if it has a token,
 * EVENT_DISK. */
void disk_driver_submit(struct disk_driver *d, const struct effect *effect);
/* Start the queued operations. Call at the end of each turn, so that a turn's effects are
 * batched. */
void disk_driver_flush(struct disk_driver *d);
bool disk_driver_is_busy(const struct disk_driver *d);
/* The driver must not be busy. */
void disk_driver_close(struct disk_driver *d);
