/* Two cells that every row of the `discovery` sheet has. */
#ifndef DISCOVERY_STATUS_H
#define DISCOVERY_STATUS_H

#include <stdint.h>

#include "core/proto/listing.h"

/* How long ago the last answer came (`answered_us`, 0: never), and how long until the next question. */
void discovery_status_add_times(struct listing_builder *listing, uint64_t last_response_us,
				uint64_t next_us, uint64_t now_us);

#endif
