/* Brings nodes into the store. A node joins when a leader invites it, and otherwise takes part in a
 * bootstrap (bootstrap.h), which this module drives. */
#pragma once

#include "sched/store/embedded/embedded.h"
#include "sched/store/raft/raft_message.h"

struct join_state {
	uint64_t next_round_us; /* next round of invitations or bootstrap messages */
	bool foreign_logged;    /* a second store in this cluster was reported */
	/* The latest contact with such a store. */
	struct id foreign_store, foreign_node;
	uint64_t foreign_seen_us;
};

/* Handle RAFT_HELLO, RAFT_HELLO_RESPONSE or a RAFT_BOOTSTRAP_* message. */
void join_step(struct embedded_store *s, const struct peer *from, const struct raft_message *msg,
	       struct outbox *outbox);
void join_turn(struct embedded_store *s, struct outbox *outbox);
uint64_t join_deadline_us(const struct embedded_store *s);
