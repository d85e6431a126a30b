/* The founding rule of `witan agent`: which machines may create the store, and when. */
#pragma once

#include "sched/store/embedded/embedded.h"
#include "sched/store/raft/limits.h"

#define MAJORITY_STATUS_MAX 320u

struct majority_state {
	uint32_t seen;       /* live machines at the last poll, including this one */
	uint64_t settled_us; /* no proposal before this time */
	bool saw_committed;  /* at the last poll, another machine was not empty */
	char logged[MAJORITY_STATUS_MAX];
};

/* How many of `machines` must accept a proposal. */
uint32_t majority_of(uint32_t machines);
/* Ask the other machines for their state, and log what this one waits for. Returns true if it should
 * now propose `nodes`, of which it is the first. Call every HELLO_INTERVAL_US while empty. */
bool majority_poll(struct embedded_store *s, struct id nodes[PROPOSAL_NODES_MAX],
		   struct outbox *outbox);
