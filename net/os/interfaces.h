/* The machine's network interfaces and their current addresses. */
#pragma once

#include "net/os/private_address.h"

/* List all IPv4 and IPv6 addresses in the kernel's order, including loopback but not link-local
 * ones. Returns the count, or 0 on failure. The caller frees `*out`. */
uint32_t interfaces_list(struct interface **out);
/* Returns false only if the kernel confirms that `addr` is not a local address. */
bool interfaces_have_addr(struct addr addr);
/* The source address of this machine's route to `to`, or none if there is no route. */
struct addr interfaces_route_source(struct addr to);
