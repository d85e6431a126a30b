/* The getter of the discovery listing. */
#include "discovery/status.h"

#include "core/base/text.h"
#include "core/proto/node_columns.h"

/* To whole seconds from 10 s upwards, otherwise to milliseconds. */
static uint64_t round_down_us(uint64_t us)
{
	uint64_t unit_us = us >= 10000000 ? 1000000 : 1000;

	return us / unit_us * unit_us;
}

struct discovery_row {
	struct discovery_status status;
	uint64_t now_us;
};

static struct listing_cell discovery_cell(struct buffer *scratch, const void *data, uint32_t column)
{
	const struct discovery_row *row = data;
	const struct discovery_status *status = &row->status;
	const uint64_t since_us = cell_duration(status->last_response_us, row->now_us).number;
	const uint64_t until_us = cell_duration(row->now_us, status->next_us).number;

	switch ((enum discovery_column)column) {
	case DISCOVERY_MECHANISM:
		return cell_text(scratch, status->mechanism);
	case DISCOVERY_TARGET:
		return cell_text(scratch, status->target);
	case DISCOVERY_STATE:
		return cell_text(scratch, status->state);
	case DISCOVERY_ANSWERED:
		if (status->last_response_us == 0)
			return cell_text(scratch, "never");
		return cell_format(scratch, "%s ago", text_duration(round_down_us(since_us)).s);
	case DISCOVERY_NEXT:
		if (status->next_us == UINT64_MAX)
			return cell_nil();
		return cell_format(scratch, "in %s", text_duration(round_down_us(until_us)).s);
	case DISCOVERY_LAST_RESPONSE_MS:
		return cell_if(status->last_response_us != 0, cell_number(since_us / 1000));
	case DISCOVERY_NEXT_ATTEMPT_MS:
		return cell_if(status->next_us != UINT64_MAX, cell_number(until_us / 1000));
	case DISCOVERY_ERROR:
		return cell_text(scratch, status->error);
	}
	return cell_nil();
}

void discovery_status_add(struct listing_builder *listing, struct discovery_status status,
			  uint64_t now_us)
{
	listing_add_row(listing, discovery_cell, &(struct discovery_row){status, now_us});
}
