/* Members behind NAT.
 *
 * Such a member advertises an address that its peers cannot reach. But after it has sent a datagram
 * to a peer, its router forwards what that peer sends back. So a datagram for a member goes to its
 * advertised address and, if its latest came from another one, there too. A wrong or forged
 * source therefore cannot cut off a member that can be reached directly, and gets copies only until
 * that member's next datagram. */
#include "core/base/grow.h"
#include "gossip/internal.h"

/* RFC 4787 asks routers to keep a UDP mapping at least this long. */
#define MAPPING_TTL_US (120 * UINT64_C(1000000))

void nat_record_source(struct swim *s, struct id id, uint64_t boot, struct addr source)
{
	const uint32_t slot = member_table_find(&s->members, id);

	if (slot == SLOT_NONE)
		return;
	const struct member *member = member_table_at(&s->members, slot);
	const uint32_t old_capacity = s->nat.capacity;

	if (boot != member->boot)
		return;
	if (addr_equal(source, swim_member_addr(s, member))) {
		if (slot < s->nat.capacity)
			s->nat.mappings[slot].expires_us = 0;
		return;
	}
	GROW(s->nat.mappings, s->nat.capacity, slot + 1, 4);
	for (uint32_t i = old_capacity; i < s->nat.capacity; i++)
		s->nat.mappings[i] = (struct nat_mapping){0};
	s->nat.mappings[slot] = (struct nat_mapping){id, boot, source, s->now_us + MAPPING_TTL_US};
}

const struct addr *nat_find_source(const struct swim *s, uint32_t slot)
{
	if (slot >= s->nat.capacity)
		return NULL;
	const struct member *member = member_table_at(&s->members, slot);
	const struct nat_mapping *mapping = &s->nat.mappings[slot];
	const bool is_current = s->now_us < mapping->expires_us && mapping->boot == member->boot &&
				id_equal(mapping->id, member->info->id);

	return is_current ? &mapping->source : NULL;
}
