/* Finding the cluster on the local network: what a node does with its beacons, done once, by a program that has the key
 * but is no node yet. Only a beacon that the key opens counts. */
#ifndef CLI_SETUP_LAN_DISCOVERY_H
#define CLI_SETUP_LAN_DISCOVERY_H

#include "core/base/addr.h"
#include "core/config/config.h"
#include "core/proto/identity.h"

/* Says on the group that someone is alone (a settled node then answers at once), and listens until a scheduler or, when
 * wait_ms is over, any node was heard. `ours` is where this machine will be. 0 and the node's address; else the exit
 * code after the sentence. */
int lan_discovery_find_node(const struct config *c, const struct keyring *ring,
			    struct addr local_addr, int wait_ms, struct addr *out);

#endif
