/* The columns of the `witan discovery` listing, and the cells common to all its rows. */
#ifndef DISCOVERY_STATUS_H
#define DISCOVERY_STATUS_H

#include <stdint.h>

#include "core/proto/listing.h"

void discovery_status_init(struct listing_builder *listing);
/* Complete a row after its mechanism, target and state. `last_response_us` is 0 if the target has
 * never responded. */
void discovery_status_end_row(struct listing_builder *listing, uint64_t last_response_us,
			      uint64_t next_us, uint64_t now_us, const char *error);

#endif
