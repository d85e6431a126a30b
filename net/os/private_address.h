/* Selects the node's private address from a list of interfaces. Does no I/O.
 *
 * The candidates are the addresses that match private_ip_selector or, without one, the private
 * addresses. The first of these that is a candidate is chosen:
 *
 *   1. the address of the last start, if the caller wants to keep it
 *   2. the source address of the route to a seed
 *   3. the only candidate on the default route's interface, or else the only candidate
 *   4. the address of the last start
 *
 * If none is, a selector takes its first match, with a warning, and otherwise the error suggests a
 * selector.
 *
 * Rule 3 avoids addresses that other machines cannot reach: it takes that of a container or VM
 * bridge only if a selector matches nothing else, and that of a hypervisor's NAT only if there is no
 * other, or several. A temporary IPv6 address is used only if no stable one on its interface
 * qualifies. */
#pragma once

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
	bool vm_nat;        /* the NAT of VirtualBox or QEMU, where every VM has the same address */
	uint8_t prefix_len;
};

/* The address that a running node has lost. Its replacement has the same family, and is on the same
 * interface, on the default route, or selected. A short outage therefore does not move the node to
 * an unrelated network. */
struct address_loss {
	struct interface interface;
	const struct interface *excluded; /* addresses that must not replace it */
	uint32_t excluded_count;
};

struct private_address_input {
	const struct interface *interfaces; /* in the kernel's order */
	uint32_t interface_count;
	const struct cidr *ranges; /* --private_ip_selector */
	uint32_t range_count;
	const struct address_loss *lost; /* or NULL */
	struct addr previous;            /* of the last start, or none */
	bool keep_previous;
	struct addr routed; /* the source address of the route to a seed, or none */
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
/* Whether `interface` is a candidate with a stable address that other machines may reach. */
bool private_address_may_lead_to_peers(const struct private_address_input *input,
				       const struct interface *interface);
/* Whether `interface` is a bridge to this machine's own containers or VMs. */
bool interface_is_container_network(const struct interface *interface);
struct cidr interface_subnet(const struct interface *interface);
