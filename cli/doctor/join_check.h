/* The last step of `witan join`: checks that the new node and its contact can reach each other. */
#pragma once

#include "core/config/config.h"
#include "core/proto/identity.h"

struct join_check {
	const struct config *config; /* with the new node's role */
	const struct keyring *ring;
	bool is_secure;
	struct addr contact;          /* with its RPC port */
	bool contact_is_scheduler;    /* it also gossips on the schedulers' port */
	uint32_t failover_schedulers; /* how many a failover needs */
};

/* Wait until the running node has joined, check its ports, and print the result. Returns an exit
 * code. */
int join_check_running_node(const struct join_check *join);
/* For a node that the user has yet to start: warn if its gossip port is blocked. */
void join_check_before_start(const struct join_check *join);
