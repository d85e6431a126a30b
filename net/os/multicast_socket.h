/* Where beacons go and come from: each multicast group on each interface, and the socket for one of these. */
#ifndef NET_OS_MULTICAST_SOCKET_H
#define NET_OS_MULTICAST_SOCKET_H

#include "core/config/config.h"
#include "net/os/private_address.h"

/* One group on one interface. */
struct group {
	struct addr addr;   /* with port */
	struct addr source; /* what is sent comes from it (IPv4); none: the kernel chooses */
	char interface[INTERFACE_NAME_MAX];
};

/* Out of what the machine has now (`seen`): the interfaces that are configured, there or not; else the one that has our
 * private address, and in `dev` the loopback beside it. Returns how many. */
uint32_t groups_choose(const struct config *c, struct addr ours, bool dev,
		       const struct interface *seen, uint32_t count,
		       struct group out[MULTICAST_DOORS]);
bool group_same(const struct group *a, const struct group *b);
/* A socket that hears the group on this interface only, and nothing else; what is sent through it stays there, too, and
 * comes back to the machine's own nodes. Returns 0, or an errno. */
int group_open(const struct group *g, uint32_t ttl, int *fd);

#endif
