/* A replica that has lost synced data, and waits to be replaced from its peers. */
#pragma once

#include "sched/store/embedded/embedded.h"
#include "sched/store/raft/raft_message.h"

struct damage_state {
	char reason[200]; /* empty unless store/ is damaged */
	struct id store;  /* none if no file shows it */
	uint64_t generation;
	uint64_t next_log_us;
};

/* Apply the configured policy to a replica that was loaded as far as it is valid. `error` names the
 * damage. If the store must not open, adds advice to it and returns ERR_CORRUPT. */
MUST_USE enum err damage_handle(struct embedded_store *s, char error[200]);
/* Returns true if `msg` is a leader's invitation to a damaged replica, which it then consumes. */
bool damage_handle_invitation(struct embedded_store *s, const struct raft_message *msg,
			      struct outbox *outbox);
void damage_turn(struct embedded_store *s, struct outbox *outbox);
uint64_t damage_deadline_us(const struct embedded_store *s);
/* True if the configuration in memory has this replica and no other. */
bool damage_is_only_member(const struct embedded_store *s);
/* True if the files that were loaded show that the store has other replicas. */
bool damage_has_peers(const struct embedded_store *s);
