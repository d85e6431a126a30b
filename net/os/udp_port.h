/* Binding a node's UDP port, and testing it from another process without being in the node's way. */
#pragma once

#include "core/base/addr.h"

/* Whether a socket has `addr`, or its port on all addresses. False if the kernel does not say. */
bool udp_port_is_bound(struct addr addr);

/* Bind `fd` for a node, which must already listen on the same TCP port. A probe does not prevent
 * this, and receives nothing afterwards. Returns false with errno set. */
MUST_USE bool udp_port_bind(int fd, struct addr addr);

/* Announce a probe from `addr`. Returns a descriptor to close after the probe's socket, or -1, for
 * example during another probe. */
int udp_port_announce_probe(struct addr addr);
/* Bind `fd` for a probe that was announced before the same TCP port was found free. */
MUST_USE bool udp_port_bind_probe(int fd, struct addr addr);
