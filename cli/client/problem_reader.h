/* Reads the list of problems from any node. */
#pragma once

#include "cli/client/local.h"
#include "sched/shared/api/problem.h"

/* Fill the empty `list`, and finish it. It has the node's own problems even if no scheduler answers,
 * and a PROBLEM_UNKNOWN entry for what is missing. Returns whether it includes a scheduler's list. */
bool problem_reader_read(struct client *c, bool is_scheduler, int timeout_ms,
			 struct problem_list *list);
