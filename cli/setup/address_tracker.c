/* Follows the machine's addresses for a running node. */
#include "cli/setup/address_tracker.h"

#include <stdlib.h>

#include "cli/setup/address.h"
#include "net/os/interfaces.h"

/* Listing the addresses costs too much to do each second on a host with many containers. */
#define LIST_INTERVAL_S 10u
/* Two checks in a row, so that reconfiguring an interface does not restart the node. */
#define REPLACE_AFTER_S 2u
/* Well within the default lease, so that jobs survive the move. */
#define SUBSTITUTE_AFTER_S 10u

static bool replace_lost(struct address_tracker *tracker, const struct config *c,
			 uint32_t missing_s)
{
	struct address_loss loss = {.interface = tracker->current,
				    .excluded = tracker->known,
				    .excluded_count = tracker->known_count};
	char text[PRIVATE_ADDRESS_TEXT_MAX];
	struct interface next;

	if (address_select_bindable(c, &loss, &next, text) == OK) {
		tracker->awaited = (struct interface){0};
		tracker->current = next;
		return true;
	}
	loss.excluded_count = 0;
	if (missing_s < SUBSTITUTE_AFTER_S || address_select_bindable(c, &loss, &next, text) != OK)
		return false;
	if (addr_is_none(tracker->awaited.addr))
		tracker->awaited = tracker->current;
	tracker->current = next;
	return true;
}

bool address_tracker_check(struct address_tracker *tracker, const struct config *c,
			   uint32_t missing_s)
{
	if (!addr_is_none(tracker->awaited.addr) && interfaces_have_addr(tracker->awaited.addr)) {
		tracker->current = tracker->awaited;
		tracker->awaited = (struct interface){0};
		return true;
	}
	if (missing_s > 0)
		return missing_s >= REPLACE_AFTER_S && replace_lost(tracker, c, missing_s);
	if (tracker->present_s++ % LIST_INTERVAL_S == 0) {
		free(tracker->known);
		tracker->known_count = interfaces_list(&tracker->known);
	}
	return false;
}

void address_tracker_fini(struct address_tracker *tracker)
{
	free(tracker->known);
}
