/* Reads the list of problems from any node. */
#pragma once

#include "cli/client/local.h"
#include "sched/api/problem.h"

struct problem_reading {
	bool has_cluster; /* the list includes a scheduler's */
	bool node_is_old; /* the node itself is of a release without the list */
};

/* Fill the empty `list`, and finish it. It has the node's own problems even if no scheduler answers,
 * and a PROBLEM_UNKNOWN entry for what is missing. */
struct problem_reading problem_reader_read(struct client *c, bool is_scheduler, int timeout_ms,
					   struct problem_list *list);
