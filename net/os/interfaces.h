/* The machine's network interfaces and their addresses, as the kernel has them now. */
#ifndef NET_OS_INTERFACES_H
#define NET_OS_INTERFACES_H

#include "core/base/limits.h"
#include "net/os/private_address.h"

/* One for each address (IPv4 and IPv6, link-local IPv6 ones left out), in the kernel's order, loopback included. Returns
 * how many, INTERFACES_MAX at most; 0 when the kernel does not say. */
uint32_t interfaces_list(struct interface interfaces[INTERFACES_MAX]);
/* False only when the kernel says that the machine has no such address. */
bool interfaces_have_addr(struct addr addr);

#endif
