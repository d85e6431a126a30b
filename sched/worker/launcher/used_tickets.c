/* Replay protection for launch tickets. */
#include "sched/worker/launcher/used_tickets.h"

#include "core/base/minmax.h"

const char ticket_was_used[] = "the launch ticket was already used";

const char *used_tickets_add(struct used_tickets *table, const struct launch_ticket *ticket)
{
	const uint32_t index = get_u32(ticket->digest) % USED_TICKET_BUCKETS;
	uint64_t *forgotten_s = &table->buckets[index].forgotten_s;
	struct used_ticket *tickets = table->buckets[index].tickets, *oldest = tickets;

	for (uint32_t i = 0; i < USED_TICKET_WAYS; i++) {
		if (memcmp(tickets[i].digest, ticket->digest, sizeof(tickets[i].digest)) == 0)
			return ticket_was_used;
		if (tickets[i].issued_s < oldest->issued_s)
			oldest = &tickets[i];
	}
	if (ticket->issued_s <= *forgotten_s)
		return "the launch ticket is older than the launches that this node remembers";
	*forgotten_s = max_u64(*forgotten_s, oldest->issued_s);
	oldest->issued_s = ticket->issued_s;
	memcpy(oldest->digest, ticket->digest, sizeof(oldest->digest));
	return NULL;
}
