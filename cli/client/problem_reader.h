/* Reads the list of problems from any node. */
#pragma once

#include "cli/client/local.h"
#include "sched/api/problem.h"

/* True if the node itself is of a release without the list. */
bool problem_reader_node_is_old(struct client *c, int timeout_ms);
/* Fill the empty `list`, and finish it. It has the node's own problems even if no scheduler answers,
 * and a PROBLEM_UNKNOWN entry for what is missing. Returns whether it has a scheduler's list. */
bool problem_reader_read(struct client *c, bool is_scheduler, int timeout_ms,
			 struct problem_list *list);
