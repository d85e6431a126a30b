/* Time formatting for the discovery listing. */
#include "discovery/status.h"

#include "core/base/text.h"

/* To whole seconds from 10 s upwards, otherwise to milliseconds. */
static uint64_t round_down_us(uint64_t us)
{
	uint64_t unit_us = us >= 10000000 ? 1000000 : 1000;

	return us / unit_us * unit_us;
}

void discovery_status_add_times(struct listing_builder *listing, uint64_t last_response_us,
				uint64_t next_us, uint64_t now_us)
{
	if (last_response_us == 0)
		listing_text(listing, "never");
	else
		listing_format(listing, "%s ago",
			       text_duration(round_down_us(now_us > last_response_us
								   ? now_us - last_response_us
								   : 0))
				       .s);
	listing_format(listing, "in %s",
		       text_duration(round_down_us(next_us > now_us ? next_us - now_us : 0)).s);
}
