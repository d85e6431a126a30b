/* The multicast driver for beacons, with one socket per group and interface
 * (net/os/multicast_socket.h).
 *
 * No failure is fatal. It is logged once, reflected in EVENT_MULTICAST, and retried when netlink
 * reports an interface or address change, or else with exponential backoff. Each retry reconciles
 * the open sockets with the wanted ones:
 *
 *   CLOSED --joined--> OPEN
 *   OPEN --no longer wanted, interface recreated, carrier restored, or error--> CLOSED
 *
 * A recreated bridge, a moved cable or an address that moves to another interface therefore needs
 * no restart. */
#pragma once

#include <uv.h>

#include "core/config/config.h"
#include "core/machine/log.h"
#include "net/uv/sink.h"
#include "net/uv/udp.h"

struct multicast_options {
	const struct config *config; /* must outlive the driver */
	struct addr private_addr;
	void *log_context;
	void (*log)(void *context, enum log_level level, const char *text);
};

struct multicast; /* opaque */

struct multicast *multicast_open(uv_loop_t *loop, const struct multicast_options *options,
				 struct recv_batch *recv_batch, struct event_sink sink);
/* Send on every open socket. The sender receives its own beacons too. */
void multicast_send(struct multicast *m, struct bytes body);
/* Leave every group, and join again after a short delay. */
void multicast_rejoin(struct multicast *m);
uint32_t multicast_socket_count(const struct multicast *m); /* open sockets */
/* The driver is freed asynchronously, when the loop next runs. */
void multicast_close(struct multicast *m);
