/* Where beacons go and come from: each multicast group on each interface, and the socket for one of these. */
#ifndef NET_OS_MULTICAST_SOCKET_H
#define NET_OS_MULTICAST_SOCKET_H

#include "core/config/config.h"
#include "net/os/private_address.h"

/* One group on one interface. */
struct multicast_group {
	struct addr addr;   /* with port */
	struct addr source; /* what is sent comes from it (IPv4); none: the kernel chooses */
	char interface[INTERFACE_NAME_MAX];
};

/* Out of what the machine has now (`seen`): the interfaces that are configured, there or not; else the one that has our
 * private address, and in `dev` the loopback beside it. Returns how many. */
uint32_t multicast_groups_select(const struct config *config, struct addr private_addr, bool dev,
				 const struct interface *interfaces, uint32_t count,
				 struct multicast_group out[MULTICAST_SOCKETS_MAX]);
bool multicast_group_equal(const struct multicast_group *a, const struct multicast_group *b);
/* A socket that hears the group on this interface only, and nothing else; what is sent through it stays there, too, and
 * comes back to the machine's own nodes. Returns 0, or an errno. */
int multicast_socket_open(const struct multicast_group *group, uint32_t ttl, int *fd);

#endif
