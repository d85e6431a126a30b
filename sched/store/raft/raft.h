/* Raft, after Ongaro's thesis, without I/O: terms, votes, the log and what of it is committed. What the entries mean is
 * not its business, nor are snapshots: it says who lacks one.
 *
 *            hears nobody            a majority would            a majority did
 *     FOLLOWER ------> PRECANDIDATE -----------> CANDIDATE ------------> LEADER
 *        ^    raft_tick     |       raft_prevoted    |       raft_won       |
 *        |                  |                        |                      |
 *        +------------------+------------------------+----------------------+
 *             a higher term, a leader of this one, or (leader) no majority heard: raft_step_down
 *
 * Where it is stricter than the thesis: pre-vote (9.6) and check-quorum always; a vote under a living leader is refused
 * without moving the term (4.2.3), but for the leader's own transfer, and but for two kinds of evidence against it.
 *
 * `stored` is how far the log is synced here; `verified` how far it is known to equal the leader's of this very term. An
 * acknowledgement is the smaller of the two: a suffix of an earlier leader is stored, but nobody verified it. */
#ifndef SCHED_STORE_RAFT_RAFT_H
#define SCHED_STORE_RAFT_RAFT_H

#include <stdbool.h>
#include <stdint.h>

#include "core/base/rng.h"
#include "core/machine/outbox.h"
#include "sched/store/raft/known_nodes.h"
#include "sched/store/raft/log.h"
#include "sched/store/raft/raft_message.h"
#include "sched/store/raft/voters.h"
#include "sched/store/raft/wal.h"

enum raft_role {
	RAFT_FOLLOWER,
	RAFT_PRECANDIDATE,
	RAFT_CANDIDATE,
	RAFT_LEADER,
};

/* What a leader knows of one other member. */
struct raft_progress {
	struct id voter;
	struct id node;
	uint64_t next_index;  /* first index not yet sent */
	uint64_t match_index; /* equal and synced there up to here */
	bool pipelining; /* it took something of this term: the logs are equal up to where we send from */
	uint64_t probe_index; /* not sure: what every message to it says that it stands on */
	uint64_t match_boot;  /* the start that said so */
	uint64_t acked_round; /* highest fence round it answered */
	uint64_t last_sent_us;
	uint64_t last_contact_us;             /* 0: never in this term */
	uint64_t inflight[APPEND_WINDOW_MAX]; /* last index of each message under way */
	uint32_t inflight_count;
	bool supports_joint; /* heard in this term, and not of the first version */
	bool needs_snapshot; /* what it needs is compacted: a snapshot must go first */
	bool wants_snapshot; /* a witness whose log grew long */
	bool vote_answered;
	bool vote_granted; /* for us, in this term or pre-vote */
};

struct raft_config {
	struct id node;
	bool witness;
	uint64_t heartbeat_us;
	uint64_t election_min_us;
	uint64_t election_max_us;
};

struct raft {
	struct raft_config cfg;
	struct rng *rng;
	const struct known_nodes *known_nodes;
	struct wal *wal; /* holds term and vote */
	struct raft_log log;
	uint64_t nonce; /* of this start */

	enum raft_role role;
	struct id leader; /* voter id; none: nobody known in this term */
	struct id leader_node;
	uint64_t leader_nonce; /* the start of it that we follow */
	uint64_t leader_contact_us;
	bool leader_link_reset; /* our link to it broke since it was heard */
	bool disk_full;         /* disk full: neither stands nor leads */
	bool voting_paused;     /* a start that still asks: neither stands nor votes */
	/* A log that ends before this is not voted for: the best of those who began this generation. */
	uint64_t floor_term;
	uint64_t floor_index;
	uint64_t now_us;
	uint64_t election_deadline_us; /* of the election timer */
	uint64_t leader_since_us;      /* when this leadership became known */
	const char *change_reason;     /* it ended, or began */

	struct voters voters; /* the last set in the log */
	uint64_t voters_index;
	struct voters base_voters; /* the set as of the log's base */
	uint64_t base_voters_index;

	uint64_t commit_index;
	uint64_t synced_index;
	uint64_t verified_index;

	/* the disk */
	bool writing;           /* a run is under way */
	uint64_t writing_index; /* what it makes durable */
	uint64_t state_seq;
	uint64_t state_writing_seq;
	uint64_t state_synced_seq; /* equal to state_puts: term and vote are durable */

	/* promises waiting for the disk */
	bool ack_due;
	bool ack_after_sync; /* only worth sending once the entries are synced */
	struct peer ack_to;
	uint64_t ack_round;
	bool vote_due;
	struct peer vote_to;
	struct id vote_to_voter;

	/* standing */
	bool transfer_election;
	bool vote_requests_sent;
	uint64_t vote_retry_us;
	uint64_t elections;

	/* leading */
	struct raft_progress followers[STORE_REPLICAS_MAX];
	uint32_t follower_count;
	uint64_t term_start_index; /* the no-op of this term */
	uint64_t check_quorum_us;  /* when to look for a majority again */
	uint64_t fence_round;
	bool fence_due;
	struct id transfer_to; /* voter; none: not moving */
	uint64_t transfer_deadline_us;
	bool transfer_sent;
	struct id
		rolled_back_voter; /* a voter whose new start lacks what an earlier one acknowledged; none: nobody */
	uint64_t
		readback_index; /* a follower lacks this entry, which is only on our disk; 0: none does */
	bool leaving;           /* the set without us is committed: we hand over, then follow */
	bool wants_snapshot; /* follower: say so in the next acknowledgement */

	struct buffer scratch;
};

void raft_init(struct raft *r, const struct raft_config *cfg, struct rng *rng,
	       const struct known_nodes *known_nodes, struct wal *wal);
void raft_fini(struct raft *r);
/* The log was read: `stored` is all of it, the sets are looked up in it. */
void raft_restore(struct raft *r, const struct voters *base_voters, uint64_t base_voters_index,
		  uint64_t now_us);

uint64_t raft_term(const struct raft *r);
bool raft_is_voter(const struct raft *r); /* we do, in the last set */
bool raft_is_leader(const struct raft *r);
/* The no-op of our own term is committed: everything before it is. */
bool raft_is_established_leader(const struct raft *r);

/* Its sender may say that: who asks for votes or leads has a vote, in a set that we hold or can not hold yet. */
bool raft_accepts_sender(const struct raft *r, const struct raft_message *msg);
/* One message of our store for us, its start checked. */
void raft_step(struct raft *r, const struct peer *from, const struct raft_message *msg,
	       struct outbox *outbox);
/* The link to a node fell by reset. */
void raft_handle_link_reset(struct raft *r, struct id node);
/* Timers. */
void raft_tick(struct raft *r, struct outbox *outbox);
uint64_t raft_deadline_us(const struct raft *r);
/* End of the turn: hands a run to the disk and, when awake, sends what is to be sent. */
void raft_turn(struct raft *r, bool boot_synced, uint64_t token, struct outbox *outbox);
/* The run ended well. */
void raft_handle_sync(struct raft *r);
/* Steps down and does not stand while the disk is full. */
void raft_set_disk_full(struct raft *r, bool full);

/* The wal holds a later generation now: nothing of the earlier one counts any more but the log. */
void raft_begin_generation(struct raft *r);
void raft_pause_voting(struct raft *r, bool paused);
void raft_set_election_floor(struct raft *r, uint64_t term, uint64_t index);

/* More entries can be held now: else the disk, or the next snapshot, is waited for. */
bool raft_has_capacity(const struct raft *r);

/* The leader's. */
uint64_t raft_append(struct raft *r, enum raft_entry_kind kind, struct bytes body);
bool raft_can_change_membership(const struct raft *r);
/* To that set: at once when one vote differs, else by way of a joint one, after which it follows by itself. False when
 * both do not fit into one. Where a voter of the new set reads no joint one, a single vote is changed, towards it. */
MUST_USE bool raft_change_membership(struct raft *r, const struct voters *to);
/* It was heard within the time that nobody waits longer for a leader; ourselves always. */
bool raft_is_responsive(const struct raft *r, struct id voter);
/* Begins a fence: the round whose answers count. */
uint64_t raft_begin_fence(struct raft *r);
/* Highest round that a majority answered. */
uint64_t raft_confirmed_round(const struct raft *r);
/* To that voter, none: whoever is up to date; false when there is nobody. */
bool raft_transfer_leadership(struct raft *r, struct id node);

/* Nothing that voter said counts any more. */
void raft_reset_progress(struct raft *r, struct id voter);

/* Snapshots, told by who keeps them. */
void raft_compact(struct raft *r, uint64_t base);
/* The log begins anew after an installed snapshot, unless it holds that very entry. */
void raft_install_snapshot(struct raft *r, uint64_t index, uint64_t term,
			   const struct voters *voters, uint64_t voters_index);
struct voters raft_voters_at(const struct raft *r, uint64_t index, uint64_t *voters_index);
/* A leader's message of this term was heard: follow it. False when it is older. */
bool raft_accept_leader(struct raft *r, const struct peer *from, const struct raft_message *msg);

/* ---- between raft.c and replicate.c ---- */
void raft_step_down(struct raft *r, uint64_t term, const char *reason);
struct raft_progress *raft_find_progress(struct raft *r, struct id voter);
const struct raft_progress *raft_find_progress_const(const struct raft *r, struct id voter);
void raft_send(struct raft *r, const struct peer *to, struct id voter, struct raft_message *msg,
	       struct outbox *outbox);
struct peer raft_peer(const struct raft *r, struct id node);
void raft_reset_election_timer(struct raft *r);

#endif
