/* Raft configurations: quorums, joint consensus and encoding. */
#include "sched/store/raft/voters.h"

#include "core/base/codec.h"
#include "core/base/must.h"
#include "core/base/pack.h"

uint32_t voters_find(const struct voters *set, struct id voter)
{
	for (uint32_t i = 0; i < set->count; i++)
		if (id_equal(set->members[i].voter, voter))
			return i;
	return VOTERS_NONE;
}

uint32_t voters_find_node(const struct voters *set, struct id node)
{
	for (uint32_t i = 0; i < set->count; i++)
		if (id_equal(set->members[i].node, node))
			return i;
	return VOTERS_NONE;
}

uint32_t voters_voting_count(const struct voters *set)
{
	uint32_t n = 0;

	for (uint32_t i = 0; i < set->count; i++)
		n += set->members[i].votes;
	return n;
}

uint32_t voters_quorum(const struct voters *set)
{
	return voters_voting_count(set) / 2 + 1;
}

static bool member_votes(const struct raft_member *member)
{
	return member->votes || member->votes_in_old;
}

bool voters_has_vote(const struct voters *set, struct id voter)
{
	uint32_t slot = voters_find(set, voter);

	return slot != VOTERS_NONE && member_votes(&set->members[slot]);
}

bool voters_is_sole_voter(const struct voters *set, struct id voter)
{
	for (uint32_t i = 0; i < set->count; i++)
		if (member_votes(&set->members[i]) != id_equal(set->members[i].voter, voter))
			return false;
	return voters_find(set, voter) != VOTERS_NONE;
}

void voters_add(struct voters *set, struct raft_member member)
{
	must(set->count < STORE_REPLICAS_MAX);
	must(voters_find(set, member.voter) == VOTERS_NONE);
	set->members[set->count++] = member;
}

/* ---- quorums ---- */

bool voters_have_quorum(const struct voters *set, const bool agrees[STORE_REPLICAS_MAX])
{
	uint32_t new_votes = 0, old_votes = 0, new_size = 0, old_size = 0;

	for (uint32_t i = 0; i < set->count; i++) {
		new_votes += set->members[i].votes && agrees[i];
		new_size += set->members[i].votes;
		old_votes += set->members[i].votes_in_old && agrees[i];
		old_size += set->members[i].votes_in_old;
	}
	return new_votes > new_size / 2 && (old_size == 0 || old_votes > old_size / 2);
}

uint64_t voters_quorum_value(const struct voters *set, const uint64_t values[STORE_REPLICAS_MAX])
{
	uint64_t best = 0;

	for (uint32_t i = 0; i < set->count; i++) {
		bool agrees[STORE_REPLICAS_MAX];

		for (uint32_t j = 0; j < set->count; j++)
			agrees[j] = values[j] >= values[i];
		if (member_votes(&set->members[i]) && values[i] > best &&
		    voters_have_quorum(set, agrees))
			best = values[i];
	}
	return best;
}

/* ---- configuration changes ---- */

bool voters_votes_differ(const struct voters *a, const struct voters *b)
{
	for (uint32_t i = 0; i < a->count; i++)
		if (voters_has_vote(b, a->members[i].voter) !=
		    voters_has_vote(a, a->members[i].voter))
			return true;
	for (uint32_t i = 0; i < b->count; i++)
		if (voters_has_vote(b, b->members[i].voter) &&
		    !voters_has_vote(a, b->members[i].voter))
			return true;
	return false;
}

bool voters_is_single_change(const struct voters *a, const struct voters *b)
{
	uint32_t changes = 0;

	must(!voters_is_joint(a) && !voters_is_joint(b));
	for (uint32_t i = 0; i < a->count; i++)
		changes += a->members[i].votes != voters_has_vote(b, a->members[i].voter);
	for (uint32_t i = 0; i < b->count; i++)
		changes +=
			b->members[i].votes && voters_find(a, b->members[i].voter) == VOTERS_NONE;
	return changes <= 1;
}

bool voters_is_joint(const struct voters *set)
{
	for (uint32_t i = 0; i < set->count; i++)
		if (set->members[i].votes_in_old)
			return true;
	return false;
}

bool voters_enter_joint(const struct voters *from, const struct voters *to, struct voters *out)
{
	struct voters joint = *to;

	must(!voters_is_joint(from) && !voters_is_joint(to));
	for (uint32_t i = 0; i < from->count; i++) {
		uint32_t slot = voters_find(&joint, from->members[i].voter);

		if (!from->members[i].votes)
			continue;
		if (slot == VOTERS_NONE && joint.count == STORE_REPLICAS_MAX)
			return false;
		if (slot == VOTERS_NONE) {
			slot = joint.count;
			voters_add(&joint, from->members[i]);
			joint.members[slot].votes = false;
			joint.members[slot].outgoing = true;
		}
		joint.members[slot].votes_in_old = true;
	}
	must(voters_is_joint(&joint));
	*out = joint;
	return true;
}

struct voters voters_leave_joint(const struct voters *set)
{
	struct voters result = {0};

	for (uint32_t i = 0; i < set->count; i++) {
		struct raft_member member = set->members[i];

		member.votes_in_old = false;
		if (!member.outgoing)
			voters_add(&result, member);
	}
	return result;
}

/* ---- encoding ---- */

/* The first protocol version has only the first four fields. A bootstrap entry has no names, and
 * all versions must encode it alike. */
CODEC_TABLE(member, raft_member,
	    FIELD_ID(voter),
	    FIELD_ID(node),
	    FIELD_BOOL(scheduler),
	    FIELD_BOOL(votes),
	    FIELDS_OPTIONAL(FIELD_U64(boot), FIELD_U64(nonce), FIELD_BOOL(votes_in_old),
			    FIELD_BOOL(outgoing)),
	    FIELDS_IF_SET(FIELD_STR(name)));

enum err voters_encode(const struct voters *set, struct buffer *out)
{
	struct pack p = pack_message(out, set->count);

	for (uint32_t i = 0; i < set->count; i++)
		codec_pack(&p, member_table(), &set->members[i]);
	return pack_err(&p);
}

enum err voters_decode(struct bytes packed, struct voters *out)
{
	struct voters set = {0};
	struct unpack u = unpack_of(packed);

	uint32_t count = unpack_array_in(&u, 1, STORE_REPLICAS_MAX);
	for (uint32_t i = 0; i < count && unpack_err(&u) == OK; i++) {
		struct raft_member member = {0};

		codec_unpack(&u, member_table(), &member);
		if (id_is_none(member.voter) || voters_find(&set, member.voter) != VOTERS_NONE ||
		    (member.outgoing && (member.votes || !member.votes_in_old)))
			unpack_fail(&u, ERR_MALFORMED);
		else
			voters_add(&set, member);
	}
	if (unpack_err(&u) == OK && voters_voting_count(&set) == 0)
		unpack_fail(&u, ERR_MALFORMED);
	if (unpack_err(&u) == OK)
		*out = set;
	return unpack_err(&u);
}

bool raft_entry_is_valid(uint8_t kind, struct bytes body)
{
	struct voters set;

	return kind == ENTRY_NOOP || kind == ENTRY_BATCH ||
	       (kind == ENTRY_VOTERS && voters_decode(body, &set) == OK);
}
