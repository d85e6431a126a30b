/* Columns and common cells of the discovery listing. */
#include "discovery/status.h"

#include "core/base/text.h"
#include "core/proto/status_values.h"

/* To whole seconds from 10 s upwards, otherwise to milliseconds. */
static uint64_t round_down_us(uint64_t us)
{
	uint64_t unit_us = us >= 10000000 ? 1000000 : 1000;

	return us / unit_us * unit_us;
}

void discovery_status_init(struct listing_builder *listing)
{
	static const char *const columns[] = {"mechanism", "target", "state", "answered",
					      "next",      "error",  NULL};
	static const char *const data_columns[] = {DISCOVERY_COLUMN_LAST_RESPONSE_MS,
						   DISCOVERY_COLUMN_NEXT_ATTEMPT_MS, NULL};

	listing_init(listing, columns, 64u << 10);
	listing_add_data_columns(listing, data_columns);
}

void discovery_status_end_row(struct listing_builder *listing, uint64_t last_response_us,
			      uint64_t next_us, uint64_t now_us, const char *error)
{
	const uint64_t since_us = now_us > last_response_us ? now_us - last_response_us : 0;
	const uint64_t until_us = next_us > now_us ? next_us - now_us : 0;

	if (last_response_us == 0)
		listing_text(listing, "never");
	else
		listing_format(listing, "%s ago", text_duration(round_down_us(since_us)).s);
	listing_format(listing, "in %s", text_duration(round_down_us(until_us)).s);
	listing_text(listing, error);
	if (last_response_us == 0)
		listing_nil(listing);
	else
		listing_u64(listing, since_us / 1000);
	listing_u64(listing, until_us / 1000);
}
