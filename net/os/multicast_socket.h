/* Multicast sockets for discovery beacons: one per group and interface. */
#pragma once

#include "core/config/config.h"
#include "net/os/private_address.h"

/* One group on one interface. */
struct multicast_group {
	struct addr addr;   /* group address and port */
	struct addr source; /* IPv4 source address; none lets the kernel choose */
	char interface[INTERFACE_NAME_MAX];
};

/* Pair each group with the interfaces to use, and return the number of pairs. These are the
 * configured interfaces, even if absent. Without any, they are the interface that has
 * `private_addr`. */
uint32_t multicast_groups_select(const struct config *config, struct addr private_addr,
				 const struct interface *interfaces, uint32_t count,
				 struct multicast_group out[MULTICAST_SOCKETS_MAX]);
bool multicast_group_equal(const struct multicast_group *a, const struct multicast_group *b);
/* Open a socket that sends and receives only this group on this interface. Multicast loopback is
 * on, for nodes on the same machine. Returns 0 or an errno. */
int multicast_socket_open(const struct multicast_group *group, uint32_t ttl, int *fd);
