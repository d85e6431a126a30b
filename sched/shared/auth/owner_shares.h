/* How much each owner has in a bounded store, and who loses what when it is over its limit: always
 * the owner who has the most (max-min fairness). Nobody is therefore cut below an equal share. */
#pragma once

#include <stdint.h>
#include <sys/queue.h>

struct share_item {
	TAILQ_ENTRY(share_item) link;
};

struct owner_share {
	uint32_t owner;
	uint64_t amount;
	uint64_t serial;                /* of its last change */
	TAILQ_HEAD(, share_item) items; /* for the caller; empty before the amount returns to 0 */
};

/* Starts as zero. It has only owners with an amount, so the store's size limits it. */
struct owner_shares {
	struct owner_share **by_owner;
	/* Largest first. Of equal shares the one that changed last comes last, so that a newcomer's
	 * only item stays even if there are more owners than places. */
	struct owner_share **by_amount;
	uint32_t count, by_owner_capacity, by_amount_capacity;
	uint64_t total;
	uint64_t last_serial;
};

void owner_shares_fini(struct owner_shares *shares);
/* NULL if the owner has nothing. */
struct owner_share *owner_shares_find(const struct owner_shares *shares, uint32_t owner);
uint64_t owner_shares_amount(const struct owner_shares *shares, uint32_t owner);
void owner_shares_add(struct owner_shares *shares, uint32_t owner, int64_t delta);

/* The first `owner_count` of `by_amount` divide `kept` equally. Valid until the shares change. */
struct share_cut {
	uint32_t owner_count;
	uint64_t kept;
};

/* The cut that takes away `excess`, which is at most the total. It visits at most that many owners. */
struct share_cut owner_shares_cut(const struct owner_shares *shares, uint64_t excess);
/* What `by_amount[rank]` loses in the cut. */
uint64_t owner_shares_loss(const struct owner_shares *shares, struct share_cut cut, uint32_t rank);

static inline uint64_t owner_shares_excess(const struct owner_shares *shares, uint64_t limit)
{
	return shares->total > limit ? shares->total - limit : 0;
}
