/* Which of the machine's addresses is the private one: a pure choice out of what the doors saw.
 *
 * With selectors: the first match in interface order; several are a warning, none is a refusal that lists what was
 * seen. Without: the one private address on the default route's interface, else the only private one; several left, or
 * only public ones, are refused with the flag to add. In `dev`, without selectors: loopback. */
#ifndef NET_OS_PRIVATE_ADDRESS_H
#define NET_OS_PRIVATE_ADDRESS_H

#include <stdbool.h>
#include <stdint.h>

#include "core/base/addr.h"
#include "core/base/err.h"

#define PRIVATE_ADDRESS_TEXT_MAX 768u
#define INTERFACE_NAME_MAX       16u

#define PRIVATE_ADDRESS_FIX      "add --private_ip_selector="

/* One address of an interface; an interface with three has three of these. */
struct interface {
	char name[INTERFACE_NAME_MAX];
	struct addr addr; /* the port is ignored */
	bool up;
	bool default_route; /* a default route leaves through it */
};

struct private_address_input {
	const struct interface *interfaces; /* in the kernel's order */
	uint32_t interface_count;
	const struct cidr *ranges; /* --private_ip_selector */
	uint32_t range_count;
	bool dev;
};

/* The address, with port 0. `text` is empty, or a warning when OK, or the refusal (ERR_REFUSED). */
MUST_USE enum err private_address_select(const struct private_address_input *input,
					 struct addr *out, char text[PRIVATE_ADDRESS_TEXT_MAX]);

#endif
