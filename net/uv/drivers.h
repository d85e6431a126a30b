/* The I/O drivers of one node, and the libuv loop that they share. */
#pragma once

#include <uv.h>

#include "core/proto/view.h"
#include "net/uv/disk.h"
#include "net/uv/fetch.h"
#include "net/uv/keeper_link.h"
#include "net/uv/loop.h"
#include "net/uv/multicast.h"
#include "net/uv/resolve.h"
#include "net/uv/stream.h"
#include "net/uv/timer.h"
#include "net/uv/udp.h"
#include "net/uv/verify.h"

#define DRIVERS_ERROR_MAX 640u

struct drivers {
	bool accepting;
	uv_loop_t loop;
	struct recv_batch recv_batch;
	struct data_dir data_dir;
	struct deadline_timer timer;
	struct udp_socket udp[VIEW_COUNT];
	bool has_udp[VIEW_COUNT];
	struct streams *streams;
	struct multicast *multicast; /* NULL unless multicast discovery is enabled */
	struct disk_driver *disk;
	struct verifier *verifier;
	struct blocking_pool *pool;
	struct resolver resolver;
	struct fetcher *fetcher;
	struct keeper_link *keeper;
	struct event_sink sink;
};

/* Lock the data directory, bind the ports and open the drivers. On failure nothing stays open and
 * `error` holds a message. */
MUST_USE enum err drivers_open(struct drivers *d, const struct loop_options *options,
			       struct event_sink sink, char error[DRIVERS_ERROR_MAX]);
/* Open only the drivers that discovery needs: no ports and no data directory. */
MUST_USE enum err drivers_open_for_discovery(struct drivers *d, struct event_sink sink,
					     char error[DRIVERS_ERROR_MAX]);
/* Join the multicast groups, if configured. Call once the sink can take events. `options` must
 * outlive the drivers. */
void drivers_start_multicast(struct drivers *d, const struct loop_options *options);
/* Start accepting connections once the node is ready. Later calls do nothing. */
void drivers_start_accepting(struct drivers *d);
/* Pass a raw effect to its driver. The caller handles LOG, READY and EXIT itself. Returns 0, or an
 * errno if the keeper cannot be reached. */
int drivers_dispatch(struct drivers *d, const struct effect *effect);
/* Start the I/O queued during this turn. Afterwards the outbox may be cleared. */
void drivers_flush(struct drivers *d);
/* Release the pages of the receive buffers. Not to be called from an event's handler. */
void drivers_trim(struct drivers *d);
/* Finish pending writes and close the drivers. Returns false on timeout: `d` is then still in use,
 * and the process must end with _exit(). */
bool drivers_close(struct drivers *d);
