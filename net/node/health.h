/* Applies the health model to this node, and keeps the supervisor's status line current. */
#pragma once

#include "net/node/node.h"
#include "sched/shared/api/health.h"
#include "sched/store/store.h"

struct node_health {
	/* A worker knows only whether it has a director. */
	enum health_condition cluster;
	enum health_condition
		condition;          /* `cluster`, or this node's own problem if that matters more */
	struct store_quorum quorum; /* zero on a worker */
};

struct node_health node_health(const struct node *n);
/* Add every condition that applies. */
void node_health_list_problems(const struct node *n, struct problem_list *list);
/* Report the status line if it has changed. */
void node_health_turn(struct node *n);
/* Wakes a scheduler that hears nothing, so that it notices the silence. */
uint64_t node_health_deadline_us(const struct node *n);
