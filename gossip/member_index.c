#include "gossip/member_index.h"

#include <assert.h>
#include <stdlib.h>

#include "core/base/limits.h"
#include "core/base/must.h"
#include "gossip/member.h"

#define ROOM_FIRST 8u
#define SLOT_BITS  20u
#define SLOT_MASK  ((1u << SLOT_BITS) - 1)
#define EMPTY      UINT32_MAX

static_assert(MEMBERS_MAX < SLOT_MASK, "a slot fits a cell, and none looks empty");

/* The upper bits are those in the cell, those from the 32nd on say where it stands. */
static uint64_t hash_of(struct id id)
{
	return id_hash(id) * 0x9e3779b97f4a7c15u;
}

static uint32_t home(const struct roll *r, uint64_t hash)
{
	return (uint32_t)(hash >> 32) & (r->room - 1);
}

static uint32_t cell_of(uint64_t hash, uint32_t slot)
{
	return ((uint32_t)(hash >> 32) & ~SLOT_MASK) | slot;
}

static struct id id_at(const struct member *at, uint32_t cell)
{
	return at[cell & SLOT_MASK].card->id;
}

/* The cell of this id, or the empty one where it belongs. */
static uint32_t seek(const struct roll *r, const struct member *at, struct id id)
{
	uint64_t hash = hash_of(id);
	uint32_t i = home(r, hash);

	must(r->count < r->room);
	while (r->cell[i] != EMPTY && (((r->cell[i] ^ cell_of(hash, 0)) & ~SLOT_MASK) != 0 ||
				       !id_same(id_at(at, r->cell[i]), id)))
		i = (i + 1) & (r->room - 1);
	return i;
}

void roll_fini(struct roll *r)
{
	free(r->cell);
	*r = (struct roll){0};
}

uint32_t roll_find(const struct roll *r, const struct member *at, struct id id)
{
	uint32_t cell = r->count == 0 ? EMPTY : r->cell[seek(r, at, id)];

	return cell == EMPTY ? SLOT_NONE : cell & SLOT_MASK;
}

static void put(struct roll *r, const struct member *at, uint32_t slot)
{
	struct id id = at[slot].card->id;
	uint32_t i = seek(r, at, id);

	must(r->cell[i] == EMPTY);
	r->cell[i] = cell_of(hash_of(id), slot);
	r->count++;
}

static void grow(struct roll *r, const struct member *at)
{
	struct roll wider = {.room = r->room == 0 ? ROOM_FIRST : 2 * r->room};

	wider.cell = malloc(wider.room * sizeof(*wider.cell));
	must(wider.cell != NULL);
	for (uint32_t i = 0; i < wider.room; i++)
		wider.cell[i] = EMPTY;
	for (uint32_t i = 0; i < r->room; i++)
		if (r->cell[i] != EMPTY)
			put(&wider, at, r->cell[i] & SLOT_MASK);
	free(r->cell);
	*r = wider;
}

void roll_add(struct roll *r, const struct member *at, uint32_t slot)
{
	must(slot < SLOT_MASK);

	if (r->count + 1 > r->room / 4 * 3)
		grow(r, at);
	put(r, at, slot);
}

/* Later ones of its run move forward, as in core/table: no tombstones. */
void roll_take(struct roll *r, const struct member *at, uint32_t slot)
{
	uint32_t mask = r->room - 1;
	uint32_t hole = seek(r, at, at[slot].card->id);

	must((r->cell[hole] & SLOT_MASK) == slot);
	for (uint32_t i = (hole + 1) & mask; r->cell[i] != EMPTY; i = (i + 1) & mask) {
		uint32_t way = (i - home(r, hash_of(id_at(at, r->cell[i])))) & mask;

		if (way >= ((i - hole) & mask)) {
			r->cell[hole] = r->cell[i];
			hole = i;
		}
	}
	r->cell[hole] = EMPTY;
	r->count--;
}
