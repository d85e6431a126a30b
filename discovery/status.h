/* The rows of the `witan discovery` listing. */
#pragma once

#include <stdint.h>

#include "core/proto/listing.h"

struct discovery_status {
	const char *mechanism, *target, *state;
	uint64_t last_response_us; /* 0 if the target has never responded */
	uint64_t next_us;          /* UINT64_MAX if no attempt is scheduled */
	const char *error;
};

/* Add a row of discovery_view. */
void discovery_status_add(struct listing_builder *listing, struct discovery_status status,
			  uint64_t now_us);
