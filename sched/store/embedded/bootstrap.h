/* Creates a new store, on the founder alone or on several schedulers together. */
#pragma once

#include "sched/store/embedded/embedded.h"
#include "sched/store/raft/raft_message.h"

/* The arrays are indexed like wal.proposal, where slot 0 is the proposer. */
struct bootstrap_state {
	bool founded;           /* a marker file exists: never found a store again */
	struct id marked_store; /* with an automatic role: the store in that file */
	bool accepted[PROPOSAL_NODES_MAX];
	struct id accepted_voter[PROPOSAL_NODES_MAX];
	bool rejected[PROPOSAL_NODES_MAX];
	/* On the proposer: the boot nonce under which each node reported being empty. */
	uint64_t empty_nonce[PROPOSAL_NODES_MAX];
	bool withdraw_due;          /* our proposal was rejected */
	uint64_t stall_deadline_us; /* after this, acceptors stop relying on the proposer */
	uint64_t next_log_us;       /* next "waiting" log line */
};

/* Call after the WAL is loaded. */
void bootstrap_init(struct embedded_store *s, const struct disk_reader *disk);
/* The number of nodes in a proposal that this node makes or accepts; 0 if it does neither. */
uint32_t bootstrap_size(const struct embedded_store *s);
/* Handle a RAFT_BOOTSTRAP_* message. */
void bootstrap_step(struct embedded_store *s, const struct peer *from,
		    const struct raft_message *msg, struct outbox *outbox);
void bootstrap_turn(struct embedded_store *s, struct outbox *outbox);
/* Send or resend the messages of the current phase. Call every HELLO_INTERVAL_US. */
void bootstrap_send_round(struct embedded_store *s, struct outbox *outbox);
/* Log, at most once a minute, what a scheduler without a store is waiting for. */
void bootstrap_log_waiting(struct embedded_store *s, struct outbox *outbox);

/* Create a blank WAL for `store`, with a new voter id. */
void bootstrap_create_wal(struct embedded_store *s, struct id store);
/* Delete a blank WAL, which makes the node empty again. */
void bootstrap_discard_wal(struct embedded_store *s, struct outbox *outbox);

/* True if this node holds a proposal that has not completed in time. */
bool bootstrap_is_stalled(const struct embedded_store *s);
/* True if the proposal waits for the node in `slot`: it has not answered, or it accepted and then
 * failed. */
bool bootstrap_is_missing(const struct embedded_store *s, uint32_t slot);
/* Withdraw a stalled proposal everywhere. Safe only after an operator has confirmed that the
 * missing nodes are permanently lost. */
void bootstrap_abort(struct embedded_store *s, struct outbox *outbox);
