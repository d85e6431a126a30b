/* Raft log replication: AppendEntries on both sides, commitment and configuration entries. */
#pragma once

#include "sched/store/raft/raft.h"

/* Recompute the active configuration after the log has changed. It is the last one in the log,
 * committed or not, or that of the generation record until the generation has an entry. */
void replicate_reload_voters(struct raft *r);

/* ---- leader ---- */

/* Reset all followers' progress for a new term. */
void replicate_init_progress(struct raft *r);
/* Append a configuration entry. It takes effect at once. */
void replicate_append_voters(struct raft *r, const struct voters *set);
/* Send the entries, heartbeats and TimeoutNow that are due. */
void replicate_all(struct raft *r, struct outbox *outbox);
/* Complete a leadership transfer once the target has the whole log. */
void replicate_send_timeout_now(struct raft *r, struct outbox *outbox);
void replicate_handle_append_response(struct raft *r, const struct raft_message *msg);
/* Advance the commit index and continue a membership change. May step down. */
void replicate_advance_commit(struct raft *r);
/* True after a maximum election timeout without a response. */
bool replicate_is_unresponsive(const struct raft *r, const struct raft_progress *follower);
uint64_t replicate_next_heartbeat_us(const struct raft *r, const struct raft_progress *follower);

/* ---- follower ---- */

void replicate_handle_append(struct raft *r, const struct peer *from,
			     const struct raft_message *msg, struct outbox *outbox);
/* Send the pending AppendEntries response, if it is ready. Term and vote must be durable. */
void replicate_send_ack(struct raft *r, struct outbox *outbox);
