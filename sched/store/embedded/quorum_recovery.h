/* Disaster recovery by an operator: `witan director confirm-loss` and `witan store retire`. */
#pragma once

#include "core/proto/node_rpc.h"
#include "sched/store/embedded/embedded.h"
#include "sched/store/raft/raft_message.h"

/* One node's RAFT_PROBE_RESPONSE. */
struct probe_result {
	struct id node;
	struct id voter;
	uint64_t last_index;
	uint64_t last_term;
	bool has_leader;
	uint32_t alive_count;
	struct id alive[STORE_REPLICAS_MAX]; /* members that it sees as alive or suspect */
};

/* The phases of a request:
 *
 *     IDLE --request--> PROBING --2 s: rejected, or preview sent--> IDLE
 *                       PROBING --2 s: confirmed, nothing changed--> ELECTING
 *                       ELECTING --a leader is elected, or 10 s--> IDLE */
enum recovery_phase {
	RECOVERY_IDLE,
	RECOVERY_PROBING,
	RECOVERY_ELECTING,
};

/* The request in progress. There is at most one. */
struct quorum_recovery {
	enum recovery_phase phase;
	bool is_retire;
	struct recovery_request request;
	struct peer client;
	enum link_purpose purpose;
	uint64_t request_id;
	uint32_t uid;
	uint64_t probe_token;
	uint64_t next_probe_us;
	uint64_t deadline_us; /* end of the current phase */
	uint32_t response_count;
	struct probe_result responses[2 * STORE_REPLICAS_MAX];
};

/* Start RPC_CONFIRM_LOSS or RPC_RETIRE. Ignores other requests. */
void quorum_recovery_handle_request(struct embedded_store *s, const struct event *event,
				    struct outbox *outbox);
/* Record a probe response from our own generation. */
void quorum_recovery_handle_probe_response(struct embedded_store *s, const struct peer *from,
					   const struct raft_message *msg);
void quorum_recovery_turn(struct embedded_store *s, struct outbox *outbox);
uint64_t quorum_recovery_deadline_us(const struct embedded_store *s);
