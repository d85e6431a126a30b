/* Sends HELLO messages. A hello and its response describe the sender's replica and schema version,
 * and work between nodes that share no store yet. join.c handles the incoming ones. */
#pragma once

#include "sched/store/embedded/embedded.h"
#include "sched/store/raft/known_nodes.h"
#include "sched/store/raft/raft_message.h"

#define HELLO_INTERVAL_US 500000u

struct hello_sender {
	uint64_t next_keepalive_us;
	/* A response is waiting for the new WAL, and thus our voter id, to become durable. */
	bool response_due;
	struct peer response_to;
};

/* A leader's hello offers a replica, and a worker that has one exits if the schema is too new for
 * it. Such a worker may still be able to run jobs, so the offer waits until its version is known. */
bool hello_may_offer(const struct embedded_store *s, const struct known_node *known);
/* True if the node's last response is recent enough to base a bootstrap proposal on. */
bool hello_has_recent_response(const struct embedded_store *s, const struct known_node *known);
void hello_send(struct embedded_store *s, struct known_node *known, struct outbox *outbox);
void hello_send_response(struct embedded_store *s, const struct peer *to, struct outbox *outbox);
/* Keep the connections between voters open, so that an election need not dial first. */
void hello_send_keepalives(struct embedded_store *s, struct outbox *outbox);
/* A hello that invites nobody, and only asks for a response. */
void hello_send_query(struct embedded_store *s, const struct known_node *known,
		      struct outbox *outbox);
/* Order an agent to change its role (role_orders.c). Only a refusal is answered. */
void hello_send_order(struct embedded_store *s, const struct known_node *known,
		      enum raft_role_offer role, struct outbox *outbox);
void hello_refuse_order(struct embedded_store *s, const struct peer *to, struct outbox *outbox);
/* From an empty worker that belongs to another store. */
void hello_refuse_invitation(struct embedded_store *s, const struct peer *to, struct id own_store,
			     struct outbox *outbox);
/* True on a worker that does not become a witness. */
bool hello_declines_replica(const struct embedded_store *s);
