/* Generation records: ancestry, tags, term arithmetic and encoding. */
#include "sched/store/raft/generation.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "core/base/must.h"
#include "core/base/pack.h"
#include "core/base/text.h"

enum { FIELDS = 11, VOTERS_PACKED_MAX = 4096 };

struct generation generation_first(struct id store)
{
	return (struct generation){.number = 1, .id = store, .store = store};
}

struct generation generation_child(const struct generation *parent, struct id id)
{
	struct generation gen = {.number = parent->number + 1, .id = id, .store = parent->store};
	uint32_t kept = parent->ancestor_count < GENERATION_ANCESTORS_MAX
				? parent->ancestor_count
				: GENERATION_ANCESTORS_MAX - 1;

	must(parent->number > 0);
	must(parent->number < GENERATION_MAX);
	gen.ancestors[0] = parent->id;
	memcpy(gen.ancestors + 1, parent->ancestors, kept * sizeof(struct id));
	gen.ancestor_count = kept + 1;
	return gen;
}

void generation_add_retired(struct generation *gen, struct id other)
{
	uint32_t kept = gen->ancestor_count < GENERATION_ANCESTORS_MAX
				? gen->ancestor_count
				: GENERATION_ANCESTORS_MAX - 1;

	must(gen->ancestor_count > 0);
	memmove(gen->ancestors + 2, gen->ancestors + 1, (kept - 1) * sizeof(struct id));
	gen->ancestors[1] = other;
	gen->retired = other;
	gen->ancestor_count = kept + 1;
}

bool generation_has_ancestor(const struct generation *gen, struct id id)
{
	return ids_contain(gen->ancestors, gen->ancestor_count, id);
}

static uint64_t make_tag(uint64_t number, struct id id)
{
	uint64_t number_mask = (UINT64_C(1) << GENERATION_TAG_BITS) - 1;

	return number <= 1 ? number : (number & number_mask) | (id_hash(id) & ~number_mask);
}

uint64_t generation_tag(const struct generation *gen)
{
	return make_tag(gen->number, gen->id);
}

bool generation_matches(const struct generation *gen, struct id store, uint64_t tag)
{
	return id_equal(gen->store, store) && generation_tag(gen) == tag;
}

bool generation_supersedes(const struct generation *gen, struct id store, uint64_t tag)
{
	uint64_t number = tag & ((UINT64_C(1) << GENERATION_TAG_BITS) - 1);

	if (number <= 1)
		return (id_equal(gen->store, store) && gen->number > 1) ||
		       generation_has_ancestor(gen, store);
	for (uint32_t i = 0; i < gen->ancestor_count; i++)
		if (make_tag(number, gen->ancestors[i]) == tag)
			return true;
	return false;
}

bool generation_has_voter(const struct generation *gen, struct id voter)
{
	return voters_find(&gen->voters, voter) != VOTERS_NONE;
}

enum generation_relation generation_compare(const struct generation *a, const struct generation *b)
{
	if (id_equal(a->id, b->id))
		return GENERATION_SAME;
	if (generation_has_ancestor(b, a->id))
		return GENERATION_OLDER;
	if (generation_has_ancestor(a, b->id))
		return GENERATION_NEWER;
	return GENERATION_DIVERGED;
}

/* ---- terms ---- */

uint64_t generation_of_term(uint64_t term)
{
	return (term >> GENERATION_TERM_BITS) + 1;
}

uint64_t generation_first_term(uint64_t number)
{
	must(number > 0);
	must(number <= GENERATION_MAX + 1);
	return (number - 1) << GENERATION_TERM_BITS;
}

struct epoch generation_epoch(uint64_t term)
{
	return (struct epoch){generation_of_term(term),
			      term & ((UINT64_C(1) << GENERATION_TERM_BITS) - 1)};
}

/* ---- encoding ---- */

enum err generation_encode(const struct generation *gen, struct buffer *out)
{
	struct bytes none = {0};
	AUTO_BUFFER voters = BUFFER_INIT(VOTERS_PACKED_MAX);

	must(gen->number > 0);
	must(gen->ancestor_count <= GENERATION_ANCESTORS_MAX);
	must_ok(voters_encode(&gen->voters, &voters));
	struct pack p = pack_message(out, FIELDS);
	pack_u64(&p, gen->number);
	pack_id(&p, gen->id);
	pack_id(&p, gen->store);
	pack_array(&p, gen->ancestor_count);
	for (uint32_t i = 0; i < gen->ancestor_count; i++)
		pack_id(&p, gen->ancestors[i]);
	pack_bin(&p, gen->voters.count == 0 ? none : buffer_bytes(&voters));
	pack_u64(&p, gen->base_index);
	pack_u64(&p, gen->base_term);
	pack_id(&p, gen->node);
	pack_u64(&p, gen->uid);
	pack_u64(&p, gen->wall_us);
	pack_id(&p, gen->retired);
	return pack_err(&p);
}

static void decode_ancestors(struct unpack *u, struct generation *gen)
{
	gen->ancestor_count = unpack_array_in(u, 0, GENERATION_ANCESTORS_MAX);
	for (uint32_t i = 0; i < gen->ancestor_count; i++) {
		gen->ancestors[i] = unpack_id(u);
		if (id_is_none(gen->ancestors[i]))
			unpack_fail(u, ERR_MALFORMED);
	}
}

/* Generation 1 has no ancestors and no voters. Every later one has both, and is not its own
 * ancestor. */
static bool is_valid(const struct generation *gen)
{
	if (gen->number == 0 || gen->number > GENERATION_MAX || id_is_none(gen->id) ||
	    id_is_none(gen->store))
		return false;
	if (gen->number == 1)
		return id_equal(gen->id, gen->store) && gen->ancestor_count == 0 &&
		       gen->voters.count == 0;
	return gen->ancestor_count > 0 && voters_voting_count(&gen->voters) > 0 &&
	       !voters_is_joint(&gen->voters) && !generation_has_ancestor(gen, gen->id);
}

enum err generation_decode(struct bytes packed, struct generation *out)
{
	struct generation gen = {0};
	struct unpack u;
	uint32_t fields = unpack_begin(&u, packed, FIELDS);

	gen.number = unpack_u64(&u);
	gen.id = unpack_id(&u);
	gen.store = unpack_id(&u);
	decode_ancestors(&u, &gen);
	struct bytes voters = unpack_bin(&u, VOTERS_PACKED_MAX);
	gen.base_index = unpack_u64(&u);
	gen.base_term = unpack_u64(&u);
	gen.node = unpack_id(&u);
	gen.uid = unpack_u32(&u);
	gen.wall_us = unpack_u64(&u);
	gen.retired = unpack_id(&u);
	enum err err = unpack_end(&u, fields - FIELDS);
	if (err != OK)
		return err;
	if ((voters.len > 0 && voters_decode(voters, &gen.voters) != OK) || !is_valid(&gen))
		return ERR_MALFORMED;
	*out = gen;
	return OK;
}

struct generation_text generation_text(const struct generation *gen)
{
	struct generation_text text;

	if (gen->number <= 1)
		snprintf(text.s, sizeof(text.s), "1 %s (initial)", id_text(gen->id).s);
	else
		snprintf(text.s, sizeof(text.s),
			 "%" PRIu64 " %s (parent %s, confirmed %s at node %s by uid %" PRIu32 ")",
			 gen->number, id_text(gen->id).s, id_text(gen->ancestors[0]).s,
			 text_time(gen->wall_us).s, id_text(gen->node).s, gen->uid);
	return text;
}
