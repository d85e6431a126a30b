/* Asks the system's resolver, and waits: it may take many seconds. */
#ifndef NET_OS_DNS_H
#define NET_OS_DNS_H

#include <stdint.h>

#include "core/base/addr.h"
#include "core/base/limits.h"

/* A name's addresses in the resolver's order, with `port`; of a service (`_witan._tcp.example.com`) those of its targets,
 * each with its own port, in the order of their priority. Each once. ERR_NOT_FOUND when there is no such name,
 * ERR_UNREACHABLE when nobody could be asked. */
MUST_USE enum err dns_resolve(const char *name, uint16_t port,
			      struct addr addrs[RESOLVED_ADDRS_MAX], uint32_t *count);

#endif
