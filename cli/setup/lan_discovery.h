/* Finds the cluster by multicast, for a machine that has the cluster key but runs no node yet. Only
 * beacons that decrypt with the key count. */
#pragma once

#include "core/base/addr.h"
#include "core/config/config.h"
#include "core/proto/identity.h"

/* Send beacons from `local_addr` and listen for up to `wait_ms`. Stores the address of a scheduler
 * in `out` or, if none responds, that of a worker that has joined. Returns an exit code, and prints
 * a message on failure. */
int lan_discovery_find_node(const struct config *c, const struct keyring *ring,
			    struct addr local_addr, int wait_ms, struct addr *out);
