/* Computes the results of store_status and store_describe, which store.h documents. */
#pragma once

#include "sched/store/embedded/embedded.h"
#include "sched/store/raft/voters.h"

/* STORE_NO_QUORUM is reported after three maximum election timeouts without a leader, and only if
 * no majority is reachable. */
enum store_state embedded_state(const struct embedded_store *s);
struct store_stats embedded_stats(const struct embedded_store *s);
/* Returns `out`. */
const char *embedded_fault_tolerance(const struct embedded_store *s, char out[STORE_TOLERANCE_MAX]);
bool embedded_is_last_replica(const struct embedded_store *s);
void embedded_describe(const struct store *store, uint64_t now_us, struct store_description *out);
/* The node's name from gossip, or else from the configuration; "" if neither has it. Borrowed. */
const char *embedded_node_name(const struct embedded_store *s, struct id node);
/* True for the member's name, or a prefix of its node id of at least four characters. */
bool embedded_member_has_name(const struct embedded_store *s, const struct raft_member *member,
			      const char *name);
/* True in a joint configuration whose new half is this node alone. */
bool embedded_is_becoming_sole_voter(const struct embedded_store *s);
