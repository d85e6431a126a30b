/* The launches that have happened since the machine booted, in a table of fixed size.
 *
 * A launch is known by its ticket's digest, so a second ticket for the same attempt is a replay too.
 * A full bucket forgets its oldest launch, and from then on refuses every ticket that was issued no
 * later than that one. No ticket is therefore accepted twice, whatever the load or the clock. */
#pragma once

#include "sched/shared/proto/messages/launch_ticket.h"

/* With 2,000 launches a second, a ticket may wait for half a minute. */
#define USED_TICKET_BUCKETS 4096u
#define USED_TICKET_WAYS    21u

struct used_ticket {
	uint8_t digest[16];
	uint64_t issued_s; /* 0: free */
};

/* Starts as all zero. Launchers of different versions share it, so the layout is fixed. */
struct used_tickets {
	struct {
		uint64_t forgotten_s; /* the latest issued_s of the forgotten launches */
		struct used_ticket tickets[USED_TICKET_WAYS];
	} buckets[USED_TICKET_BUCKETS];
};

extern const char ticket_was_used[];

/* Record the launch. Returns NULL, or else why it may not happen, such as `ticket_was_used`. */
const char *used_tickets_add(struct used_tickets *table, const struct launch_ticket *ticket);
