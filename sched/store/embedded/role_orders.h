/* The leader's side of automatic roles: it orders running agents to change theirs. */
#pragma once

#include "sched/store/embedded/embedded.h"
#include "sched/store/embedded/membership_plan.h"
#include "sched/store/raft/known_nodes.h"
#include "sched/store/raft/raft_message.h"

struct role_orders {
	struct {
		uint64_t deadline_us; /* for the first answers */
		uint64_t lapses_us;   /* a round after this time begins a new poll */
	} poll;
};

/* Record what a hello or its response says about the sender's role. */
void role_orders_observe(struct embedded_store *s, struct known_node *known,
			 const struct raft_message *msg);
/* Call on an established leader, in each round of hellos. */
void role_orders_send(struct embedded_store *s, const struct membership_candidate *candidates,
		      uint32_t count, struct outbox *outbox);
