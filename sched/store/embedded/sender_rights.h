/* Limits a worker's store messages to what a witness needs, in secure mode. The rules are in
 * sched/store/README.md. */
#pragma once

#include "sched/store/embedded/embedded.h"
#include "sched/store/raft/raft_message.h"

/* Check a message from a node without a scheduler's certificate. Returns false if it must be
 * dropped. Otherwise clears the claims in `msg` that only a scheduler may make. */
bool sender_rights_admit_worker(struct embedded_store *s, struct id node, struct raft_message *msg);
