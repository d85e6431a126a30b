/* Decides when a running node moves to another address.
 *
 * An address that is new on the machine replaces a lost one at once. One that the machine had beside
 * it may be a floating address, so it is only a substitute: the node takes it later, and leaves it
 * when the lost address returns. */
#pragma once

#include "core/config/config.h"
#include "net/os/private_address.h"

struct address_tracker {
	struct interface current; /* for the next run of the loop */
	struct interface awaited; /* has no address unless `current` is a substitute */
	struct interface *known;  /* the machine's addresses, while it still had `current` */
	uint32_t known_count;
	uint32_t present_s;
};

/* Call each second, as loop_options.check_address is. Returns true if `current` has changed. */
bool address_tracker_check(struct address_tracker *tracker, const struct config *c,
			   uint32_t missing_s);
void address_tracker_fini(struct address_tracker *tracker);
