/* Raft without I/O, following Ongaro's thesis: elections, replication and membership changes. The
 * caller applies committed entries and manages snapshots; this module only flags the followers that
 * need one.
 *
 *               election timeout                pre-vote won             vote won
 *      FOLLOWER ---------------> PRECANDIDATE -------------> CANDIDATE ---------> LEADER
 *         ^                           |                          |                  |
 *         +---------------------------+--------------------------+------------------+
 *            raft_step_down: a higher term, a leader in this term, or check-quorum fails
 *
 * Pre-vote (9.6) and check-quorum are always on. While the leader is alive, RequestVote is ignored
 * and does not raise the term (4.2.3). The exceptions are a leadership transfer, and a leader that
 * gossip suspects after its connection was reset.
 *
 * Disk writes are asynchronous. `synced_index` is how far the local log is durable, and
 * `verified_index` is how far it is known to match the current leader's. A follower acknowledges
 * the smaller of the two, because a durable suffix may come from an earlier leader. */
#pragma once

#include <stdint.h>

#include "core/base/rng.h"
#include "core/machine/outbox.h"
#include "core/proto/trust.h"
#include "sched/store/raft/known_nodes.h"
#include "sched/store/raft/log.h"
#include "sched/store/raft/raft_message.h"
#include "sched/store/raft/timing.h"
#include "sched/store/raft/voters.h"
#include "sched/store/raft/wal.h"

enum raft_role {
	RAFT_FOLLOWER,
	RAFT_PRECANDIDATE,
	RAFT_CANDIDATE,
	RAFT_LEADER,
};

/* Replication and election state for one other member. */
struct raft_progress {
	struct id voter;
	struct id node;
	uint64_t next_index;  /* first index not yet sent */
	uint64_t match_index; /* highest index known to match and be durable there */
	bool pipelining;      /* the match point is known; otherwise we are probing for it */
	uint64_t probe_index; /* while probing: prev_index of every AppendEntries */
	uint64_t match_boot;  /* its boot count when it reported match_index */
	uint64_t acked_round; /* highest fence round it has acknowledged */
	uint64_t last_sent_us;
	/* Starts at the time we became leader or added the member, as a grace period. */
	uint64_t last_contact_us;
	uint64_t inflight[APPEND_WINDOW_MAX]; /* last index of each unacknowledged message */
	uint32_t inflight_count;
	bool needs_snapshot; /* the entries it needs are compacted */
	bool wants_snapshot; /* a witness asks for one to compact its log */
	bool vote_answered;
	bool vote_granted; /* in the current election or pre-vote */
	struct raft_peer_timing timing;
};

struct raft_config {
	struct id node;
	bool witness;
	uint64_t heartbeat_us;
	uint64_t election_min_us;
	uint64_t election_max_us;
	const struct trust *trust; /* borrowed; may be NULL */
	/* Optional: add a tag to `out`, which holds the body of a new no-op or configuration. */
	void (*append_tag)(void *context, const struct raft_entry *entry, uint64_t prev_term,
			   struct buffer *out);
	void *context;
};

struct raft {
	struct raft_config cfg;
	struct rng *rng;
	const struct known_nodes *known_nodes;
	struct wal *wal; /* holds term and vote */
	struct raft_log log;
	uint64_t nonce; /* random; identifies this boot */

	enum raft_role role;
	struct id leader; /* voter id; none if unknown in this term */
	struct id leader_node;
	uint64_t leader_nonce; /* the leader's boot nonce */
	uint64_t leader_contact_us;
	uint64_t relay_term;    /* the latest term in which we followed a relaying witness */
	bool leader_link_reset; /* the connection was reset since the last contact */
	bool disk_full;         /* do not campaign, lead or accept entries */
	bool voting_paused;     /* do not campaign or vote */
	/* See raft_set_election_floor. */
	uint64_t floor_term;
	uint64_t floor_index;
	uint64_t now_us;
	struct raft_timing timing;
	/* By the configured timeouts; UINT64_MAX while the timer is off. The timer fires later by
	 * `extension_percent` of raft_timing_extension_us, so new measurements apply at once. */
	uint64_t election_deadline_us;
	uint64_t extension_percent;
	uint64_t leader_since_us;  /* when the current leader became known */
	const char *change_reason; /* of the last leadership change; static, or NULL */

	struct voters voters; /* the latest configuration, committed or not */
	uint64_t voters_index;
	struct voters base_voters; /* the configuration at log.base_index */
	uint64_t base_voters_index;

	uint64_t commit_index;
	uint64_t leader_commit_index; /* in the last AppendEntries; may be beyond this log */
	uint64_t synced_index;
	uint64_t verified_index;

	/* WAL writes. state_seq counts the term and vote records that were queued. */
	bool writing;           /* a flush is in progress */
	uint64_t writing_index; /* last index that it makes durable */
	uint64_t state_seq;
	uint64_t state_writing_seq;
	uint64_t state_synced_seq; /* equals state_seq when term and vote are durable */

	/* Responses that wait for a sync. */
	bool ack_due;
	bool ack_after_sync; /* hold the response until its entries are durable */
	struct peer ack_to;
	uint64_t ack_round;
	bool vote_due;
	struct peer vote_to;
	struct id vote_to_voter;

	/* Candidate state. */
	bool transfer_election;
	bool yielded; /* to another candidate, since the last leader or term */
	bool vote_requests_sent;
	uint64_t vote_retry_us;
	uint64_t elections;

	/* Leader state. */
	struct raft_progress followers[STORE_REPLICAS_MAX];
	uint32_t follower_count;
	uint64_t term_start_index; /* our first entry in this term */
	uint64_t check_quorum_us;  /* next quorum check */
	uint64_t fence_round;
	bool fence_due;
	struct id transfer_to; /* voter id; none unless a leadership transfer is in progress */
	uint64_t transfer_deadline_us;
	bool transfer_sent;
	/* For the caller: a voter that restarted without entries it had acknowledged, or none. */
	struct id rolled_back_voter;
	/* For the caller: an evicted entry that a follower needs, or 0. */
	uint64_t readback_index;
	bool leaving;        /* our removal is committed; transfer leadership, then step down */
	bool wants_snapshot; /* set by the caller on a follower; sent with each acknowledgement */
};

/* `rng`, `known_nodes` and `wal` are borrowed and must outlive `r`. */
void raft_init(struct raft *r, const struct raft_config *cfg, struct rng *rng,
	       const struct known_nodes *known_nodes, struct wal *wal);
void raft_fini(struct raft *r);
/* Finish initialization after wal_load has filled the log. `base_voters` is the snapshot's
 * configuration. */
void raft_restore(struct raft *r, const struct voters *base_voters, uint64_t base_voters_index,
		  uint64_t now_us);

uint64_t raft_term(const struct raft *r);
bool raft_is_voter(const struct raft *r);
bool raft_is_leader(const struct raft *r);
/* True on a leader that has committed an entry of its own term, and thus all earlier ones. */
bool raft_is_established_leader(const struct raft *r);
bool raft_leader_is_alive(const struct raft *r);
/* True on a witness in a cluster with a CA. If elected, it appends and commits nothing. It only
 * sends its log to the schedulers, and hands over to one. */
bool raft_is_relay_only(const struct raft *r);
/* False if this node must not send entries or snapshots to that follower. */
bool raft_may_replicate_to(const struct raft *r, const struct raft_progress *follower);

/* False for a vote request or leader message from a node that cannot be a voter. */
bool raft_accepts_sender(const struct raft *r, const struct raft_message *msg);
/* Handle an election, AppendEntries or TimeoutNow message. The caller has checked its store,
 * generation, recipient and boot. */
void raft_step(struct raft *r, const struct peer *from, const struct raft_message *msg,
	       struct outbox *outbox);
/* Record that the connection to `node` was reset. */
void raft_handle_link_reset(struct raft *r, struct id node);
/* Run the timers against `now_us`, which the caller keeps current. */
void raft_tick(struct raft *r, struct outbox *outbox);
uint64_t raft_deadline_us(const struct raft *r);
/* Flush the WAL under `token`, unless a flush is in progress. If `boot_synced`, also advance the
 * election and the commit index, and send the messages that are due. */
void raft_turn(struct raft *r, bool boot_synced, uint64_t token, struct outbox *outbox);
/* The flush that raft_turn started is durable. */
void raft_handle_sync(struct raft *r);
/* Step down and stay passive while the disk is full. */
void raft_set_disk_full(struct raft *r, bool full);

/* Enter the generation in wal->generation. The log is kept; term, vote and configuration are
 * replaced. */
void raft_begin_generation(struct raft *r);
/* Neither vote nor campaign while paused. Used while probing for a newer generation at boot. */
void raft_pause_voting(struct raft *r, bool paused);
/* Neither vote for nor campaign with a log that ends before this position. The first election of a
 * generation uses it to pick the most up-to-date survivor. Zeros remove the floor. */
void raft_set_election_floor(struct raft *r, uint64_t term, uint64_t index);

/* False if new entries have to wait for a WAL flush or a snapshot. */
bool raft_has_capacity(const struct raft *r);

/* Append an entry and return its index. Leader only. */
uint64_t raft_append(struct raft *r, enum raft_entry_kind kind, struct bytes body);
/* True on an established leader with no membership change or leadership transfer in progress. */
bool raft_can_change_membership(const struct raft *r);
/* Change the configuration to `to`; requires raft_can_change_membership. A difference of one vote
 * takes one entry. More go through joint consensus, which completes automatically. Returns false if the joint
 * configuration would have too many members. */
MUST_USE bool raft_change_membership(struct raft *r, const struct voters *to);
/* Begin a change without a quorum. This node must have been the established leader of the current
 * term since it last started, and the previous configuration must be committed. */
void raft_append_voters_after_step_down(struct raft *r, const struct voters *joint);
/* True for this node, and for a member in contact within the maximum election timeout. */
bool raft_is_responsive(const struct raft *r, struct id voter);
/* True if `voter` is responsive and its disk is not stalled. Leader only. */
bool raft_is_healthy(const struct raft *r, struct id voter);
/* True if the healthy voters other than this node are a quorum. Leader only. */
bool raft_has_quorum_without_self(const struct raft *r);
/* Request a heartbeat round to confirm leadership, and return its number. Leader only. */
uint64_t raft_begin_fence(struct raft *r);
/* The highest round that a quorum has acknowledged. Leader only. */
uint64_t raft_confirmed_round(const struct raft *r);
/* Start a leadership transfer to `node` or, if that is none, to the best-replicated candidate. The
 * target must be a healthy voting scheduler; returns false if there is none. */
bool raft_transfer_leadership(struct raft *r, struct id node);

/* Forget the voter's acknowledgements and vote. */
void raft_reset_progress(struct raft *r, struct id voter);

/* Discard the entries up to `base`, which a durable snapshot must cover. */
void raft_compact(struct raft *r, uint64_t base);
/* Move the log's base to a durable snapshot from the leader. Later entries are kept only if the log
 * has the snapshot's last entry. */
void raft_install_snapshot(struct raft *r, uint64_t index, uint64_t term,
			   const struct voters *voters, uint64_t voters_index);
/* The configuration in effect at `index`. Sets `*voters_index` to the index of its entry. */
struct voters raft_voters_at(const struct raft *r, uint64_t index, uint64_t *voters_index);
/* Follow the sender of a leader message. Returns false if its term is stale. */
bool raft_accept_leader(struct raft *r, const struct peer *from, const struct raft_message *msg);

/* Become a follower without a known leader. `term` is the current one or higher, and `reason` is a
 * static string. */
void raft_step_down(struct raft *r, uint64_t term, const char *reason);
/* Returns NULL for this node and for non-members. Valid until the configuration changes. */
struct raft_progress *raft_find_progress(struct raft *r, struct id voter);
const struct raft_progress *raft_find_progress_const(const struct raft *r, struct id voter);
/* Fill in the header of `msg` and send it to `voter` on node `to`. */
void raft_send(struct raft *r, const struct peer *to, struct id voter, struct raft_message *msg,
	       struct outbox *outbox);
/* The peer for `node`, without an address if gossip does not know it. */
struct peer raft_peer(const struct raft *r, struct id node);
void raft_reset_election_timer(struct raft *r);
