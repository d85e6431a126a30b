/* Three stores of any back end in virtual time, without the rest of the node. It uses only store.h,
 * and checks that header's guarantees on every notification. */
#pragma once

#include <sys/queue.h>

#include "sched/store/external/external.h"
#include "test/database/model.h"
#include "test/proof/shelf.h"

enum { CLUSTER_NODES = 3, CLUSTER_HISTORY_MAX = 8192 };

struct cluster_node {
	struct node_info info;
	struct store *store; /* NULL while it is down */
	struct external_store *external;
	struct shelf disk;
	/* Read by cluster_start. */
	struct keyring keyring;
	uint32_t schema_version;
	uint32_t schema_limit; /* max_state_level */
	uint64_t snapshot_every;
	struct id embedded_store;
	/* Faults. */
	bool paused;
	bool cut_from_peers;
	bool cut_from_database;
	bool loses_responses;
	uint64_t request_delay_us; /* beyond its timeout, a request still reaches the database */
	/* What the store has reported. */
	struct notification leader;
	uint64_t position;
	uint32_t restores, releases, ready_standbys;
};

struct cluster_request {
	struct cluster_node *node;
	bool answered;
	enum err err;
	uint64_t position;    /* at which it was applied; 0 if it was not */
	uint64_t latest_term; /* of any director, when the request was made */
};

struct cluster {
	struct database_model database;
	struct config config;
	struct cluster_node nodes[CLUSTER_NODES];
	uint64_t now_us;
	struct outbox *outbox;
	TAILQ_HEAD(, cluster_message) messages;
	uint64_t last_token, latest_term;
	struct cluster_request requests[CLUSTER_HISTORY_MAX];      /* by token */
	uint64_t tokens[CLUSTER_HISTORY_MAX];                      /* by position */
	const struct cluster_node *directors[CLUSTER_HISTORY_MAX]; /* by term */
	uint64_t last_position, last_applied_term, last_applied_token;
	bool limits_capacity; /* to that of one DynamoDB partition */
	bool unchecked;       /* the test has several histories on purpose */
};

/* All nodes are down. */
struct cluster *cluster_open(enum config_store kind);
void cluster_close(struct cluster *c);
void cluster_start(struct cluster *c, struct cluster_node *node);
void cluster_kill(struct cluster_node *node);
void cluster_run(struct cluster *c, uint64_t ms);
/* Start all nodes, and return the director once both standbys are ready. */
struct cluster_node *cluster_start_all(struct cluster *c);
/* Run until a node other than `except`, which may be NULL, serves in the latest term. */
struct cluster_node *cluster_await_director(struct cluster *c, const struct cluster_node *except);
struct cluster_node *cluster_next(struct cluster *c, const struct cluster_node *node);

void cluster_notify(struct cluster *c, struct cluster_node *node, struct notification notification);
/* These return a token. */
uint64_t cluster_put(struct cluster *c, struct cluster_node *node, struct bytes key,
		     struct bytes value);
/* The batch sets `key` to `size` bytes of the letter S. */
uint64_t cluster_commit(struct cluster *c, struct cluster_node *node, const char *key, size_t size);
uint64_t cluster_fence(struct cluster *c, struct cluster_node *node);
enum err cluster_await(struct cluster *c, uint64_t token);
/* Commit `count` values over eight keys, 100 ms apart. */
void cluster_churn(struct cluster *c, struct cluster_node *node, uint32_t count, size_t size);
bool cluster_has_key(const struct cluster_node *node, const char *key);
/* Run until all running nodes have the same map. */
void cluster_await_agreement(struct cluster *c);
