/* Compact hash index from node id to member slot.
 *
 * It uses open addressing like core/base/id_map, but does not store the ids. A 32-bit cell holds
 * the slot and some hash bits, which filter out nearly all comparisons with the wrong member. A
 * view of 10,000 needs 7 bytes per member. */
#pragma once

#include <stdint.h>

#include "core/base/id.h"

struct member;

struct member_index {
	uint32_t *cells;
	uint32_t capacity; /* a power of two, or 0 */
	uint32_t count;
};

void member_index_fini(struct member_index *index);
/* `members` is the array that the slots refer to. Returns SLOT_NONE if `id` is absent. */
uint32_t member_index_find(const struct member_index *index, const struct member *members,
			   struct id id);
/* The member's id must not be in the index. */
void member_index_add(struct member_index *index, const struct member *members, uint32_t slot);
/* The member must be in the index and still have its node info. */
void member_index_remove(struct member_index *index, const struct member *members, uint32_t slot);
