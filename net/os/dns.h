/* Name resolution through the system resolver. Calls may block for many seconds. */
#ifndef NET_OS_DNS_H
#define NET_OS_DNS_H

#include <stdint.h>

#include "core/base/addr.h"
#include "core/base/limits.h"

/* Resolve `name` to distinct addresses with `port`, in the resolver's order. A name that starts
 * with an underscore (`_witan._tcp.example.com`) is an SRV query, which yields the targets'
 * addresses and ports in priority order. Returns ERR_NOT_FOUND if the name does not exist, or
 * ERR_UNREACHABLE if no name server responded. */
MUST_USE enum err dns_resolve(const char *name, uint16_t port,
			      struct addr addrs[RESOLVED_ADDRS_MAX], uint32_t *count);

#endif
