/* Finding free ports. */
#pragma once

#include <stdint.h>

#include "core/base/addr.h"

/* True if a node could bind `addr` now. `type` is SOCK_STREAM or SOCK_DGRAM. */
bool port_is_free(int type, struct addr addr);

/* Return the first private port, starting at `from`, that is free on 127.0.0.1 together with both
 * gossip ports, or 0. No other caller gets that port until this process exits. */
uint16_t ports_find_free(uint16_t from);
/* The same for a single TCP port. */
uint16_t ports_find_free_tcp(uint16_t from);
