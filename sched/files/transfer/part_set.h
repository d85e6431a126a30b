/* A set of the parts of one root, by their positions in its list. */
#pragma once

#include "sched/shared/proto/files/blob_parts.h"

#define PART_SET_WORDS (BLOB_PARTS_MAX / 64)

struct part_set {
	uint64_t words[PART_SET_WORDS];
};

static inline bool part_set_has(const struct part_set *set, uint32_t part)
{
	return (set->words[part / 64] >> (part % 64) & 1) != 0;
}

static inline void part_set_put(struct part_set *set, uint32_t part, bool is_member)
{
	set->words[part / 64] &= ~(UINT64_C(1) << (part % 64));
	set->words[part / 64] |= (uint64_t)is_member << (part % 64);
}

static inline void part_set_add_all(struct part_set *set, const struct part_set *other)
{
	for (uint32_t i = 0; i < PART_SET_WORDS; i++)
		set->words[i] |= other->words[i];
}

/* These two return whether `out` has any part. */
static inline bool part_set_intersect(const struct part_set *a, const struct part_set *b,
				      struct part_set *out)
{
	uint64_t any = 0;

	for (uint32_t i = 0; i < PART_SET_WORDS; i++)
		any |= out->words[i] = a->words[i] & b->words[i];
	return any != 0;
}

static inline bool part_set_subtract(const struct part_set *a, const struct part_set *b,
				     struct part_set *out)
{
	uint64_t any = 0;

	for (uint32_t i = 0; i < PART_SET_WORDS; i++)
		any |= out->words[i] = a->words[i] & ~b->words[i];
	return any != 0;
}

/* The number of its parts before this one. */
static inline uint32_t part_set_rank(const struct part_set *set, uint32_t part)
{
	uint32_t rank = (uint32_t)__builtin_popcountll(set->words[part / 64] &
						       ((UINT64_C(1) << (part % 64)) - 1));

	for (uint32_t i = 0; i < part / 64; i++)
		rank += (uint32_t)__builtin_popcountll(set->words[i]);
	return rank;
}
