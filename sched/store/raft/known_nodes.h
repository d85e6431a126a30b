/* Whom the two views show, as far as the store cares: every scheduler, and some workers that could be witnesses. */
#ifndef SCHED_STORE_RAFT_KNOWN_NODES_H
#define SCHED_STORE_RAFT_KNOWN_NODES_H

#include <stdbool.h>
#include <stdint.h>

#include "core/base/limits.h"
#include "core/machine/event.h"

struct known_node {
	struct id node;
	struct addr addr;
	char name[NAME_MAX_LEN + 1];
	uint8_t roles;
	uint8_t machine[16];
	char zone[NAME_MAX_LEN + 1];
	bool leaving;  /* it said so, in this boot: for good */
	bool stopping; /* it said so, in this boot: it will be back */
	bool seen[VIEW_COUNT];
	enum member_state state[VIEW_COUNT];
	uint64_t down_since_us; /* when it was last found dead or left; 0: it is not */
	struct id voter;        /* what it says itself in answer to a hello; none: not yet asked */
	bool empty;             /* it said that it holds no store */
	uint64_t nonce;         /* of the start that said so */
	uint32_t
		schema_version; /* of the state, that it knows; 0: this start of it did not say yet */
	uint64_t boot;          /* which start of the node */
	uint64_t hello_response_us;       /* when it last answered a hello */
	uint64_t hello_sent_us;           /* when it was last asked */
	uint64_t next_generation_sync_us; /* not before then is it shown our generation again */
};

/* Sorted by node id. */
struct known_nodes {
	uint32_t count;
	struct known_node nodes[STORE_MEMBERS_MAX];
};

/* A member's state changed. */
void known_nodes_update(struct known_nodes *table, enum view view, enum member_state state,
			const struct node_info *info, uint64_t now_us);
struct known_node *known_nodes_find(struct known_nodes *table,
				    struct id node); /* NULL: not known */
const struct known_node *known_nodes_find_const(const struct known_nodes *table, struct id node);
bool known_node_is_scheduler(const struct known_node *known);
/* Alive in every view that shows it. */
bool known_node_is_alive(const struct known_node *known);
/* Doubted or worse in any view. */
bool known_node_is_suspected(const struct known_node *known);

#endif
