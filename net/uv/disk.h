/* The disk's door: carries out APPEND SYNC PUT CUT DROP MOVE READ in the thread pool.
 *
 * Lanes by the first part of a file's name (store, spool, all others), each strictly in order and one piece of work at a
 * time: a sync of the store never waits for the spool. What jobs wrote is read beside the spool's own lane. What comes while a piece is under way is the next
 * piece, so that a loaded disk groups by itself; there a SYNC followed only by APPENDs and another SYNC of the same file
 * is answered by that one. */
#ifndef NET_UV_DISK_H
#define NET_UV_DISK_H

#include <uv.h>

#include "core/machine/effect.h"
#include "net/os/data_dir.h"
#include "net/uv/sink.h"

struct disk_driver; /* opaque */

/* `shelf` outlives the door. */
struct disk_driver *disk_driver_open(uv_loop_t *loop, struct data_dir *data_dir,
				     struct event_sink sink);
/* Of the kinds APPEND SYNC PUT CUT DROP MOVE READ; what it borrows is copied. */
void disk_driver_submit(struct disk_driver *d, const struct effect *effect);
/* Begins what was asked for: once at the end of each turn, so that a turn's effects are one piece of work. */
void disk_driver_flush(struct disk_driver *d);
/* True while something is under way. */
bool disk_driver_is_busy(const struct disk_driver *d);
/* Only when not busy. */
void disk_driver_close(struct disk_driver *d);

#endif
