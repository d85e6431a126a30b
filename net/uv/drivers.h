/* All doors of one host: opened together, closed together. */
#ifndef NET_UV_DRIVERS_H
#define NET_UV_DRIVERS_H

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
	bool accepting; /* who connected is taken in */
	uv_loop_t loop;
	struct recv_batch recv_batch;
	struct data_dir data_dir;
	struct deadline_timer timer;
	struct udp_socket udp[VIEW_COUNT];
	bool has_udp[VIEW_COUNT];
	struct streams *streams;
	struct multicast *multicast; /* NULL: no beacons */
	struct disk_driver *disk;
	struct verifier *verifier;
	struct blocking_pool *pool;
	struct resolver resolver;
	struct fetcher *fetcher;
	struct keeper_link *keeper;
	struct event_sink sink;
};

/* Everything, or nothing and a sentence in `why`. */
MUST_USE enum err drivers_open(struct drivers *d, const struct loop_options *options,
			       struct event_sink sink, char error[DRIVERS_ERROR_MAX]);
/* Only those through which discovery asks and is answered: no port listens, nothing is written. */
MUST_USE enum err drivers_open_for_discovery(struct drivers *d, struct event_sink sink,
					     char error[DRIVERS_ERROR_MAX]);
/* Accepts and hears from now on: not before the node stands. */
void drivers_start_multicast(struct drivers *d, const struct loop_options *options);
/* The node is up: who waits at a listener is taken in from now on. Later calls do nothing. */
void drivers_start_accepting(struct drivers *d);
/* Carries out a raw effect of the node's; LOG, READY and EXIT are the host's. Returns 0, or the errno for which there is
 * no keeper. */
int drivers_dispatch(struct drivers *d, const struct effect *effect);
/* At the end of a turn: what was gathered goes out. The outbox may be cleared then. */
void drivers_flush(struct drivers *d);
/* Writes out what is under way, then closes. False when something hangs: the loop can not be left then but by ending the
 * process. */
bool drivers_close(struct drivers *d);

#endif
