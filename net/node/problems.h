/* Keeps this node's entries of the problem list (sched/shared/api/problem.h) current, and serves the list.
 *
 * A scheduler's list is what it finds itself, and what other nodes have reported to it
 * (problem_reports.h). So it needs neither a quorum nor a director. */
#pragma once

#include "core/proto/rpc.h"
#include "net/node/problem_reports.h"
#include "sched/shared/api/health.h"

struct node;

struct node_problems {
	struct problem_list found; /* at the last check, also those within their `after_s` */
	enum health_condition checked_condition; /* of the cluster, at that check */
	bool is_risk_logged;                     /* PROBLEM_JOBS_AT_RISK, with this deadline: */
	uint64_t logged_deadline_us;
	struct problem_reports reports;
};

void node_problems_fini(struct node_problems *problems);
void node_problems_turn(struct node *n);
uint64_t node_problems_deadline_us(const struct node *n);

/* Fill the empty `out` with a finished list: on a scheduler the cluster's, elsewhere the node's own.
 * Call within a step or a turn. */
void node_problems_list(struct node *n, struct problem_list *out);
/* RPC_PROBLEMS or RPC_NODE_PROBLEMS. */
void node_problems_handle_request(struct node *n, const struct event *event,
				  const struct rpc_request *request);
