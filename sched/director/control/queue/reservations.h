/* The reservations of the plan, as listings show them. All clients share one list, which is renewed
 * only within the planner's share of time for listings. With a long queue it can be seconds old. */
#pragma once

#include <stdint.h>

#include "core/base/id.h"

struct director;

/* The room for a job on one worker. Either may have been removed since. */
struct listed_reservation {
	struct id job; /* for an element, its array */
	struct id worker;
	uint64_t start_us, duration_ms;
};

/* Zeroed, it is empty. */
struct reservations_state {
	struct listed_reservation *items; /* in the order of the plan */
	uint32_t count, capacity;
};

void reservations_fini(struct director *d);
/* Renew the list, if the share of time allows it. */
void reservations_refresh(struct director *d);
