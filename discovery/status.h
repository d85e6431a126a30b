/* Cells common to all rows of the `witan discovery` listing. */
#ifndef DISCOVERY_STATUS_H
#define DISCOVERY_STATUS_H

#include <stdint.h>

#include "core/proto/listing.h"

/* Append the time since `last_response_us` (0: never) and the time until `next_us`. */
void discovery_status_add_times(struct listing_builder *listing, uint64_t last_response_us,
				uint64_t next_us, uint64_t now_us);

#endif
