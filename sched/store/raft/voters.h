/* A Raft configuration: the voters and learners of the store. Each configuration is one log entry,
 * and takes effect when it is appended, not when it is committed (thesis 4.1).
 *
 * Consecutive configurations differ in at most one vote, so their majorities overlap. Larger
 * changes use joint consensus (4.3): an intermediate configuration holds both sets and needs a
 * majority of each. The new one follows when that is committed.
 *
 * Each member also records its last boot, so that any later leader can detect a cloned or restored
 * WAL.
 *
 * Encoding: [[voter, node, scheduler, votes, boot, nonce, votes_in_old, outgoing, name], ...]. An
 * empty name is omitted. The first protocol version writes and reads only the first four fields. */
#pragma once

#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/id.h"
#include "core/base/limits.h"
#include "sched/store/raft/log.h"

struct raft_member {
	/* Chosen at random when the WAL is created. A node that loses its WAL returns as a new
	 * member. */
	struct id voter;
	struct id node;
	bool scheduler;    /* otherwise a witness, which never directs or decrypts */
	bool votes;        /* otherwise a learner; if joint, refers to the new set */
	bool votes_in_old; /* joint only: votes in the old set */
	bool outgoing;     /* joint only: not a member of the new set */
	uint64_t boot;     /* latest boot count that a leader recorded; 0 if none */
	uint64_t nonce;    /* of that boot */
	/* Identifies the node to operators once gossip has forgotten it; "" if not recorded. */
	char name[NAME_MAX_LEN + 1];
};

struct voters {
	uint32_t count;
	struct raft_member members[STORE_REPLICAS_MAX];
};

#define VOTERS_NONE UINT32_MAX

/* These return an index into `members`, or VOTERS_NONE. */
uint32_t voters_find(const struct voters *set, struct id voter);
uint32_t voters_find_node(const struct voters *set, struct id node);
/* The number of voters, and their majority. If joint, these refer to the new set. */
uint32_t voters_voting_count(const struct voters *set);
uint32_t voters_quorum(const struct voters *set);
/* If joint, a vote in either set counts. */
bool voters_has_vote(const struct voters *set, struct id voter);
bool voters_is_sole_voter(const struct voters *set, struct id voter);
/* The set must have space and must not contain the voter. */
void voters_add(struct voters *set, struct raft_member member);

/* True if a majority agrees; if joint, a majority of each set. `agrees` is indexed like
 * `members`. */
bool voters_have_quorum(const struct voters *set, const bool agrees[STORE_REPLICAS_MAX]);
/* The highest value that a quorum has reached. `values` is indexed like `members`. */
uint64_t voters_quorum_value(const struct voters *set, const uint64_t values[STORE_REPLICAS_MAX]);

/* True if a voter of one has no vote in the other. */
bool voters_votes_differ(const struct voters *a, const struct voters *b);
/* True if at most one vote differs. Neither configuration may be joint. */
bool voters_is_single_change(const struct voters *a, const struct voters *b);
bool voters_is_joint(const struct voters *set);
/* Build the joint configuration. Returns false if it would exceed STORE_REPLICAS_MAX members. */
MUST_USE bool voters_enter_joint(const struct voters *from, const struct voters *to,
				 struct voters *out);
/* The new half of a joint configuration. Any other is returned unchanged. */
struct voters voters_leave_joint(const struct voters *set);

MUST_USE enum err voters_encode(const struct voters *set, struct buffer *out);
MUST_USE enum err voters_decode(struct bytes packed, struct voters *out);
/* True if the kind is known and, for a configuration, the body decodes. Every entry from disk or
 * the network must pass this. */
bool raft_entry_is_valid(uint8_t kind, struct bytes body);
