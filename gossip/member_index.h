/* From an id to the slot of its member, in a few bytes for each.
 *
 * Open addressing as in core/table, but the ids stay on the cards: a cell holds a slot, and above it some bits of the id's hash,
 * so that hardly ever another member is looked at. A view of 10,000 has 7 bytes of it for each member. */
#ifndef GOSSIP_MEMBER_INDEX_H
#define GOSSIP_MEMBER_INDEX_H

#include <stdint.h>

#include "core/base/id.h"

struct member;

struct member_index {
	uint32_t *cells;
	uint32_t capacity; /* a power of two, or 0 */
	uint32_t count;
};

void member_index_fini(struct member_index *index);
/* `at`: the members that the slots are of. SLOT_NONE when absent. */
uint32_t member_index_find(const struct member_index *index, const struct member *members,
			   struct id id);
/* Its id must be absent. */
void member_index_add(struct member_index *index, const struct member *members, uint32_t slot);
/* It must be there, and still have its card. */
void member_index_remove(struct member_index *index, const struct member *members, uint32_t slot);

#endif
