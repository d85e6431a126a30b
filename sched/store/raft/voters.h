/* Who the members of the store are: voters, and learners that only follow. One set is one entry of the log and counts
 * from the moment it is in the log, committed or not (Ongaro's thesis, 4.1).
 *
 * Two sets that follow one another differ in one vote, so that their majorities overlap; or the set between them is
 * joint (4.3): it holds both, and whatever needs a majority needs one of each. The new set alone follows when the joint
 * one is committed.
 *
 * A seat also holds its voter's last start, so that a log that was put back or copied is noticed by any later leader.
 *
 * Packed: [[voter, node, scheduler, votes, boot, nonce, voted, goes], …]; the first version wrote the first four, and
 * reads no more. */
#ifndef SCHED_STORE_RAFT_VOTERS_H
#define SCHED_STORE_RAFT_VOTERS_H

#include <stdbool.h>
#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/id.h"
#include "core/base/limits.h"
#include "sched/store/raft/log.h"

struct raft_member {
	struct id
		voter; /* drawn when its wal was made: a node that lost its wal comes back as another */
	struct id node;
	bool scheduler;    /* else a witness: never directs, sees sealed bytes only */
	bool votes;        /* else a learner */
	bool votes_in_old; /* joint set: in the one before */
	bool outgoing;     /* joint set: it has no seat in the new one */
	uint64_t boot;     /* of its last start that a leader heard; 0: none yet */
	uint64_t nonce;    /* of that start */
};

struct voters {
	uint32_t count;
	struct raft_member members[STORE_REPLICAS_MAX];
};

#define VOTERS_NONE UINT32_MAX

uint32_t voters_find(const struct voters *set, struct id voter); /* VOTERS_NONE: not there */
uint32_t voters_find_node(const struct voters *set, struct id node);
uint32_t voters_voting_count(
	const struct voters *set); /* who vote; of a joint set: in the new one */
uint32_t voters_quorum(const struct voters *set);
/* In either set of a joint one. */
bool voters_has_vote(const struct voters *set, struct id voter);
/* Nobody else votes. */
bool voters_is_sole_voter(const struct voters *set, struct id voter);
void voters_add(struct voters *set, struct raft_member member); /* there is room */

/* By seat: who says yes. A majority does, of both sets of a joint one. */
bool voters_have_quorum(const struct voters *set, const bool agrees[STORE_REPLICAS_MAX]);
/* By seat: what each has reached. The highest that a majority has, of both sets of a joint one. */
uint64_t voters_quorum_value(const struct voters *set, const uint64_t values[STORE_REPLICAS_MAX]);

/* The votes of at most one seat differ. */
bool voters_is_single_change(const struct voters *a, const struct voters *b);
bool voters_is_joint(const struct voters *set);
/* Both in one; false when they do not fit. */
MUST_USE bool voters_enter_joint(const struct voters *from, const struct voters *to,
				 struct voters *out);
/* The new set of a joint one. */
struct voters voters_leave_joint(const struct voters *set);

MUST_USE enum err voters_encode(const struct voters *set, struct buffer *out);
MUST_USE enum err voters_decode(struct bytes packed, struct voters *out);
/* A known kind of entry, and when it is a set, a good one: asked of everything from disk and wire. */
bool raft_entry_is_valid(uint8_t kind, struct bytes body);

#endif
