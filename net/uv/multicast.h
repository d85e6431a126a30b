/* The door for beacons: one socket for each group on each interface chosen (group.h).
 *
 * Nothing here is fatal. What does not work is logged once, told to the node, and tried again: when the kernel says that
 * interfaces or addresses have changed, and ever more rarely without that. Each look (reconcile) compares what is
 * there with what is wanted:
 *
 *   CLOSED --joined--> OPEN
 *   OPEN --no more wanted; the interface is another under the same name; its carrier is back; an error--> CLOSED
 *
 * So a bridge that is made anew, a cable that was moved and an address that went to another interface need no restart. */
#ifndef NET_UV_MULTICAST_H
#define NET_UV_MULTICAST_H

#include <uv.h>

#include "core/config/config.h"
#include "core/machine/log.h"
#include "net/os/recv_batch.h"
#include "net/uv/sink.h"

struct multicast_options {
	const struct config *config; /* outlives the door */
	struct addr private_addr;    /* private address */
	bool dev;                    /* nodes of this machine alone */
	void *log_context;
	void (*log)(void *context, enum log_level level, const char *text);
};

struct multicast; /* opaque */

struct multicast *multicast_open(uv_loop_t *loop, const struct multicast_options *options,
				 struct recv_batch *recv_batch, struct event_sink sink);
/* Through every socket that works. Our own beacons come back to us, too. */
void multicast_send(struct multicast *m, struct bytes body);
/* Leaves every group, and joins it again a moment later. */
void multicast_rejoin(struct multicast *m);
uint32_t multicast_socket_count(const struct multicast *m); /* sockets */
/* Frees itself once the loop has run. */
void multicast_close(struct multicast *m);

#endif
