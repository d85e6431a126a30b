/* The gossip members that matter to the store: all schedulers, all workers that have their keys, and
 * some other workers as potential witnesses or schedulers. Combines both gossip views with what the
 * nodes report in store messages. */
#pragma once

#include <stdint.h>

#include "core/base/limits.h"
#include "core/machine/event.h"

#define WORKERS_KNOWN_MAX 64u

struct known_node {
	struct id node;
	struct addr addr;
	char name[NAME_MAX_LEN + 1];
	uint8_t roles;
	bool has_scheduler_keys; /* by its certificate, so false in shared-key mode */
	uint8_t machine[16];
	char zone[NAME_MAX_LEN + 1];
	bool is_invited; /* to hold a replica; a query is no invitation */
	bool leaving;    /* announced in this boot that it leaves permanently */
	bool stopping;   /* announced in this boot that it stops temporarily */
	bool seen[VIEW_COUNT];
	enum member_state state[VIEW_COUNT];
	uint64_t down_since_us;     /* when it was marked dead or left; 0 while alive */
	struct id voter;            /* from its hello response; none until then */
	bool empty;                 /* it reported having no replica */
	uint64_t nonce;             /* its boot nonce in that report */
	uint32_t expected_machines; /* likewise; see embedded/majority.h */
	/* The highest schema version it supports; 0 until it reports one in this boot. */
	uint32_t schema_version;
	uint64_t boot;                    /* gossip boot count */
	uint64_t hello_response_us;       /* 0 if there was no response */
	uint64_t next_generation_sync_us; /* rate limit for generation records */
	uint64_t foreign_until_us;        /* until then it is taken to belong to another store */
	/* Of this boot; see embedded/role_orders.c. */
	struct known_role {
		bool is_agent, declines; /* from its hellos */
		bool has_refused;        /* the last order */
		uint64_t asked_us; /* when this node last began to offer or order a role, or 0 */
	} role;
	/* From a worker's last hello response. */
	bool is_unhealthy;
	uint32_t uptime_s;
};

/* Sorted by node id. */
struct known_nodes {
	uint32_t count;
	struct known_node nodes[STORE_MEMBERS_MAX];
};

/* Apply a gossip membership change. Invalidates pointers into the table. A new node is ignored if
 * there is no space for it. */
void known_nodes_update(struct known_nodes *table, enum view view, enum member_state state,
			const struct node_info *info, uint64_t now_us);
/* Returns NULL for an unknown node. */
struct known_node *known_nodes_find(struct known_nodes *table, struct id node);
const struct known_node *known_nodes_find_const(const struct known_nodes *table, struct id node);
bool known_node_is_scheduler(const struct known_node *known);
/* True if it is alive or suspect in every view that has it. */
bool known_node_is_alive(const struct known_node *known);
/* True if it is suspect, dead or left in any view. */
bool known_node_is_suspected(const struct known_node *known);
