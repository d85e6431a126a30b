/* Decides whether a node with an automatic role stays a scheduler or becomes a worker. */
#pragma once

#include "sched/store/embedded/embedded.h"
#include "sched/store/raft/known_nodes.h"
#include "sched/store/raft/raft_message.h"

struct role_choice {
	uint64_t write_token; /* WORKER_MARKER_FILE is being written */
	bool is_worker;       /* it has been written in this boot */
};

/* On the leader: the role for its hello to `known`. */
enum raft_role_offer role_choice_offer(const struct embedded_store *s,
				       const struct known_node *known);
/* Handle a leader's hello. Returns true if this node must not take a replica now. */
bool role_choice_declines(struct embedded_store *s, const struct raft_message *msg,
			  struct outbox *outbox);
void role_choice_handle_write(struct embedded_store *s, enum err err, struct outbox *outbox);
/* True from the decision until the restart. The store then ignores its peers. */
bool role_choice_is_changing(const struct embedded_store *s);
