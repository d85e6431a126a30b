/* Generations. A generation is a stretch of the store's history governed by Raft alone. It ends
 * when an operator confirms that a quorum is permanently lost. The survivors then form the next
 * generation, and nodes of an earlier one stop voting and leading as soon as they learn of it.
 *
 * Generation 1 starts at bootstrap, and its id is the store id. Every later one lists its
 * ancestors. A node that finds its own generation in that list is superseded. If neither of two
 * generations descends from the other, they are rivals (a split brain), and an operator must retire
 * one.
 *
 * The upper bits of a Raft term hold the generation. An entry's term therefore says in which
 * generation it was written, and the log of a later generation is always more up to date. An epoch
 * shows the two parts separately.
 *
 * Encoding: [number, id, store, [ancestor, ...], voters as bin, base index, base term, node, uid,
 * wall_us, retired]. */
#pragma once

#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/id.h"
#include "core/base/limits.h"
#include "sched/store/raft/voters.h"

#define GENERATION_TERM_BITS 40u
#define GENERATION_TAG_BITS  20u /* the low bits of a tag hold the number */
/* The number has to fit into a tag, and its terms into 64 bits. */
#define GENERATION_MAX ((UINT64_C(1) << GENERATION_TAG_BITS) - 1)

struct generation {
	uint64_t number; /* 0 means no generation */
	struct id id;
	struct id store;
	uint32_t ancestor_count;
	/* The parent first, then any retired generations, then the parent's ancestors. */
	struct id ancestors[GENERATION_ANCESTORS_MAX];
	struct voters voters; /* the survivors */
	/* End of the newest surviving log. Acknowledged entries after it may be missing. Both are 0
	 * after a restore from a backup, and only the term after a migration. */
	uint64_t base_index;
	uint64_t base_term;
	struct id node; /* where it was confirmed */
	uint32_t uid;   /* the operator */
	uint64_t wall_us;
	struct id retired; /* the generation or store it retires; none after confirm-loss */
};

struct generation generation_first(struct id store);
/* A child of `parent` with its number, ids and ancestors set. The caller fills in the rest. */
struct generation generation_child(const struct generation *parent, struct id id);
/* Add `other` to the ancestors, which supersedes it. A full list drops its oldest id. */
void generation_add_retired(struct generation *gen, struct id other);
bool generation_has_ancestor(const struct generation *gen, struct id id);
/* A 64-bit summary for message headers: the number, with part of the id's hash above it. The tag of
 * generation 1 is 1, and 0 means no generation. */
uint64_t generation_tag(const struct generation *gen);
/* Whether `store` and `tag` denote `gen` itself (matches) or an ancestor (supersedes). */
bool generation_matches(const struct generation *gen, struct id store, uint64_t tag);
bool generation_supersedes(const struct generation *gen, struct id store, uint64_t tag);
bool generation_has_voter(const struct generation *gen, struct id voter);

enum generation_relation {
	GENERATION_SAME,
	GENERATION_OLDER,    /* a is an ancestor of b */
	GENERATION_NEWER,    /* b is an ancestor of a */
	GENERATION_DIVERGED, /* neither: they are rivals */
};
enum generation_relation generation_compare(const struct generation *a, const struct generation *b);

/* ---- terms ---- */
uint64_t generation_of_term(uint64_t term);
/* The term in which a generation starts. Its leaders all have higher terms. */
uint64_t generation_first_term(uint64_t number);
struct epoch generation_epoch(uint64_t term);

MUST_USE enum err generation_encode(const struct generation *gen, struct buffer *out);
/* Leaves `out` unchanged on failure. */
MUST_USE enum err generation_decode(struct bytes packed, struct generation *out);

/* A description for operators: number, id, and when and where it was confirmed. */
struct generation_text {
	char s[224];
};
struct generation_text generation_text(const struct generation *gen);
