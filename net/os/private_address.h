/* Selects the node's private address from a list of interfaces. Does no I/O.
 *
 * With --private_ip_selector, the first match in interface order wins. Several matches produce a
 * warning; no match is an error that lists the machine's addresses.
 *
 * Without a selector, the choice is the only private address on the default route's interface, or
 * else the only private address. If there are several or none, the error suggests a selector.
 *
 * The address of a container or VM bridge is local to the machine. It is used only if a selector
 * matches nothing else. A temporary IPv6 address is used only if no stable one on its interface
 * qualifies. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "core/base/addr.h"
#include "core/base/err.h"

#define PRIVATE_ADDRESS_TEXT_MAX 768u
#define INTERFACE_NAME_MAX       16u

/* Starts the suggested fix at the end of an error message. `witan doctor` shows it separately. */
#define PRIVATE_ADDRESS_FIX "add --private_ip_selector="

/* One address of an interface. An interface with several addresses has several entries. */
struct interface {
	char name[INTERFACE_NAME_MAX];
	struct addr addr; /* the port is ignored */
	bool up;
	bool default_route; /* a default route uses this interface */
	bool temporary;     /* an IPv6 privacy address (RFC 8981), which expires */
};

struct private_address_input {
	const struct interface *interfaces; /* in the kernel's order */
	uint32_t interface_count;
	const struct cidr *ranges; /* --private_ip_selector */
	uint32_t range_count;
	/* The address that a running node has lost, or NULL. Its replacement has the same family, and
	 * is on the same interface, on the default route, or selected. A short outage therefore does
	 * not move the node to an unrelated network. */
	const struct interface *lost;
};

/* Store the selected address, with port 0, in `out`. On success `text` is empty or a warning. Otherwise
 * it is the message for one of these:
 *
 *   ERR_NOT_FOUND    no suitable address, but the network may still be starting
 *   ERR_UNREACHABLE  there is a default route, but no private address
 *   ERR_REFUSED      there is a default route, and several private addresses */
MUST_USE enum err private_address_select(const struct private_address_input *input,
					 struct interface *out,
					 char text[PRIVATE_ADDRESS_TEXT_MAX]);
