/* The member index: a linear-probing hash table, at most three quarters full. */
#include "gossip/member_index.h"

#include <assert.h>
#include <stdlib.h>

#include "core/base/limits.h"
#include "core/base/must.h"
#include "gossip/member.h"

#define INITIAL_CAPACITY 8u
#define SLOT_BITS        20u
#define SLOT_MASK        ((1u << SLOT_BITS) - 1)
#define EMPTY            UINT32_MAX

static_assert(MEMBERS_MAX < SLOT_MASK, "a slot must fit in a cell and differ from EMPTY");

/* The top 12 bits are stored in the cell. The bits from 32 upwards select the position. */
static uint64_t hash_id(struct id id)
{
	return id_hash(id) * 0x9e3779b97f4a7c15u;
}

static uint32_t home_position(const struct member_index *index, uint64_t hash)
{
	return (uint32_t)(hash >> 32) & (index->capacity - 1);
}

static uint32_t make_cell(uint64_t hash, uint32_t slot)
{
	return ((uint32_t)(hash >> 32) & ~SLOT_MASK) | slot;
}

static struct id cell_id(const struct member *members, uint32_t cell)
{
	return members[cell & SLOT_MASK].info->id;
}

/* Return the position of `id`, or of the empty cell where it belongs. */
static uint32_t find_position(const struct member_index *index, const struct member *members,
			      struct id id)
{
	uint64_t hash = hash_id(id);
	uint32_t i = home_position(index, hash);

	must(index->count < index->capacity);
	while (index->cells[i] != EMPTY &&
	       (((index->cells[i] ^ make_cell(hash, 0)) & ~SLOT_MASK) != 0 ||
		!id_equal(cell_id(members, index->cells[i]), id)))
		i = (i + 1) & (index->capacity - 1);
	return i;
}

void member_index_fini(struct member_index *index)
{
	free(index->cells);
	*index = (struct member_index){0};
}

uint32_t member_index_find(const struct member_index *index, const struct member *members,
			   struct id id)
{
	uint32_t cell = index->count == 0 ? EMPTY : index->cells[find_position(index, members, id)];

	return cell == EMPTY ? SLOT_NONE : cell & SLOT_MASK;
}

static void insert(struct member_index *index, const struct member *members, uint32_t slot)
{
	struct id id = members[slot].info->id;
	uint32_t i = find_position(index, members, id);

	must(index->cells[i] == EMPTY);
	index->cells[i] = make_cell(hash_id(id), slot);
	index->count++;
}

static void grow(struct member_index *index, const struct member *members)
{
	struct member_index grown = {.capacity = index->capacity == 0 ? INITIAL_CAPACITY
								      : 2 * index->capacity};

	grown.cells = must_malloc(grown.capacity * sizeof(*grown.cells));
	for (uint32_t i = 0; i < grown.capacity; i++)
		grown.cells[i] = EMPTY;
	for (uint32_t i = 0; i < index->capacity; i++)
		if (index->cells[i] != EMPTY)
			insert(&grown, members, index->cells[i] & SLOT_MASK);
	free(index->cells);
	*index = grown;
}

void member_index_add(struct member_index *index, const struct member *members, uint32_t slot)
{
	must(slot < SLOT_MASK);

	if (index->count + 1 > index->capacity / 4 * 3)
		grow(index, members);
	insert(index, members, slot);
}

/* Backward-shift deletion, as in id_map, so no deletion markers are needed. */
void member_index_remove(struct member_index *index, const struct member *members, uint32_t slot)
{
	uint32_t mask = index->capacity - 1;
	uint32_t hole = find_position(index, members, members[slot].info->id);

	must((index->cells[hole] & SLOT_MASK) == slot);
	for (uint32_t i = (hole + 1) & mask; index->cells[i] != EMPTY; i = (i + 1) & mask) {
		uint32_t displacement =
			(i - home_position(index, hash_id(cell_id(members, index->cells[i])))) &
			mask;

		if (displacement >= ((i - hole) & mask)) {
			index->cells[hole] = index->cells[i];
			hole = i;
		}
	}
	index->cells[hole] = EMPTY;
	index->count--;
}
