/* Detects voters whose WAL was cloned or restored from a backup. */
#pragma once

#include "sched/store/embedded/embedded.h"
#include "sched/store/raft/raft_message.h"
#include "sched/store/raft/voters.h"

/* The latest known boot of a voter, from its messages or from the configuration. */
struct voter_boot {
	struct id voter;
	uint64_t boot;
	uint64_t nonce;
	uint64_t first_seen_us;
	uint64_t next_notify_us; /* rate limit for RAFT_CLONE_NOTICE */
	bool cloned;             /* every copy is ignored, including the original */
};

struct clone_detector {
	struct voter_boot boots[2 * STORE_REPLICAS_MAX];
	uint32_t count;
	bool own_clone_logged;
};

/* Track the sender's boot. Returns false if the message is from an earlier boot or a clone and must
 * be dropped. */
bool clone_check_sender(struct embedded_store *s, const struct peer *from,
			const struct raft_message *msg, struct outbox *outbox);
/* Likewise for a member's boot probe, whose token is its nonce. True for any other probe. */
bool clone_check_probe(struct embedded_store *s, const struct peer *from,
		       const struct raft_message *msg, struct outbox *outbox);
/* True if the configuration is committed and has this boot of `voter`. */
bool clone_is_boot_recorded(const struct embedded_store *s, struct id voter, uint64_t boot,
			    uint64_t nonce);
bool clone_is_detected(const struct embedded_store *s, struct id voter);
/* Notify a cloned learner. A learner never campaigns, so after its removal a hello response is the
 * only message it sends. */
void clone_handle_hello_response(struct embedded_store *s, const struct peer *from,
				 const struct raft_message *msg, struct outbox *outbox);
/* Log that another process uses our voter id. */
void clone_handle_own_id(struct embedded_store *s, const struct peer *from,
			 const struct raft_message *msg, struct outbox *outbox);
/* On a sole voter, check whether a hello or its response shows committed entries that we lack. If
 * so, returns true and the caller drops the message. Quarantines the replica if the sender
 * leads. */
bool clone_detect_rollback(struct embedded_store *s, const struct peer *from,
			   const struct raft_message *msg, struct outbox *outbox);
/* On a sole voter, quarantine the replica and return true if `msg` is from another leader. */
bool clone_detect_second_leader(struct embedded_store *s, const struct raft_message *msg,
				struct outbox *outbox);
/* Copy the configuration to `next` with the latest boots. Returns true if any has changed. */
bool clone_record_boots(struct embedded_store *s, struct voters *next);
/* Mark raft.rolled_back_voter, if set, as cloned. */
void clone_check_lost_entries(struct embedded_store *s, struct outbox *outbox);
/* Handle RAFT_CLONE_NOTICE: quarantine the replica if the notice is for this boot. */
void clone_handle_notice(struct embedded_store *s, const struct raft_message *msg,
			 struct outbox *outbox);
