/* The search of a machine that has an invite for a node of its cluster. In both security modes it
 * tries the invite's addresses, and then every configured discovery mechanism. */
#pragma once

#include "cli/client/remote.h"
#include "core/config/config.h"
#include "core/proto/invite.h"

/* With the grace for DNS, this stays below the units' watchdog timeout. */
#define CONTACT_DISCOVERY_MS 8000u

struct contact_search {
	const struct config *config;
	const struct invite *invite;
	/* This node's address. If none, each connection comes from the address that a node with that
	 * peer as its seed would choose. */
	struct addr fixed_addr;

	bool used_discovery; /* the invite's addresses led to no contact */
	bool was_answered;   /* by any node, even one of another cluster */
	char error
		[LOG_LINE_MAX]; /* the first failure, which concerns the address that the user chose */
};

/* Pass each address to `accept` until it returns true. Otherwise returns false, with `error` set. */
bool contact_search_run(struct contact_search *search, uint32_t discovery_ms,
			bool (*accept)(void *context, struct addr addr), void *context);
/* Connect with the invite's key, or record why that failed. `identity` is as for
 * remote_open_enrolment(). */
bool contact_open(struct contact_search *search, const struct identity *identity, struct addr addr,
		  struct remote *remote);
/* Record a failure, unless there is one already. */
__attribute__((format(printf, 2, 3))) void contact_set_error(struct contact_search *search,
							     const char *format, ...);
/* Print a warning for each setting that selects nodes for a mechanism that is not in use. */
void contact_warn_unused_settings(const struct config *c);
