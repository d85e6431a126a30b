/* Owners' shares, in two sorted arrays. */
#include "sched/shared/auth/owner_shares.h"

#include <stdlib.h>

#include "core/base/grow.h"
#include "core/base/must.h"

void owner_shares_fini(struct owner_shares *shares)
{
	for (uint32_t i = 0; i < shares->count; i++)
		free(shares->by_owner[i]);
	free(shares->by_owner);
	free(shares->by_amount);
	*shares = (struct owner_shares){0};
}

static uint32_t index_of(const struct owner_shares *shares, uint32_t owner)
{
	uint32_t i;

	LOWER_BOUND(i, 0, shares->count, shares->by_owner[i]->owner < owner);
	return i;
}

struct owner_share *owner_shares_find(const struct owner_shares *shares, uint32_t owner)
{
	const uint32_t i = index_of(shares, owner);

	if (i == shares->count || shares->by_owner[i]->owner != owner)
		return NULL;
	return shares->by_owner[i];
}

uint64_t owner_shares_amount(const struct owner_shares *shares, uint32_t owner)
{
	const struct owner_share *share = owner_shares_find(shares, owner);

	return share ? share->amount : 0;
}

static bool ranks_before(const struct owner_share *a, const struct owner_share *b)
{
	return a->amount != b->amount ? a->amount > b->amount : a->serial < b->serial;
}

static void set_amount(struct owner_shares *shares, struct owner_share *share, uint64_t amount)
{
	uint32_t rank;

	LOWER_BOUND(rank, 0, shares->count, ranks_before(shares->by_amount[rank], share));
	REMOVE_AT(shares->by_amount, shares->count, rank);
	shares->total += amount - share->amount;
	share->amount = amount;
	share->serial = ++shares->last_serial;
	LOWER_BOUND(rank, 0, shares->count, ranks_before(shares->by_amount[rank], share));
	INSERT_AT(shares->by_amount, shares->count, rank, share);
}

/* An empty share is the last of `by_amount`, both here and in remove_empty(). */
static struct owner_share *add_empty(struct owner_shares *shares, uint32_t owner)
{
	struct owner_share *share = must_calloc(1, sizeof(*share));
	const uint32_t i = index_of(shares, owner);

	share->owner = owner;
	TAILQ_INIT(&share->items);
	GROW(shares->by_owner, shares->by_owner_capacity, shares->count + 1, 4);
	GROW(shares->by_amount, shares->by_amount_capacity, shares->count + 1, 4);
	shares->by_amount[shares->count] = share;
	INSERT_AT(shares->by_owner, shares->count, i, share);
	return share;
}

static void remove_empty(struct owner_shares *shares, struct owner_share *share)
{
	const uint32_t i = index_of(shares, share->owner);

	must(TAILQ_EMPTY(&share->items));
	REMOVE_AT(shares->by_owner, shares->count, i);
	free(share);
}

void owner_shares_add(struct owner_shares *shares, uint32_t owner, int64_t delta)
{
	if (delta == 0)
		return;
	struct owner_share *share = owner_shares_find(shares, owner);

	if (!share)
		share = add_empty(shares, owner);
	must(delta > 0 || share->amount >= -(uint64_t)delta);
	set_amount(shares, share, share->amount + (uint64_t)delta);
	if (share->amount == 0)
		remove_empty(shares, share);
}

struct share_cut owner_shares_cut(const struct owner_shares *shares, uint64_t excess)
{
	uint64_t sum = 0;
	uint32_t count = 0;

	must(excess <= shares->total);
	for (; count < shares->count && count < excess; count++) {
		const uint64_t next = shares->by_amount[count]->amount;

		if (sum - count * next >= excess)
			break; /* it is enough to cut the larger ones down to this one */
		sum += next;
	}
	return (struct share_cut){.owner_count = count, .kept = sum - excess};
}

uint64_t owner_shares_loss(const struct owner_shares *shares, struct share_cut cut, uint32_t rank)
{
	must(rank < cut.owner_count);
	/* Adding the rank gives the remainder of the division to the last owners. */
	return shares->by_amount[rank]->amount - (cut.kept + rank) / cut.owner_count;
}
