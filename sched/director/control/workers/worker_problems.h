/* The problems that the worker table shows. A node reports those of its own machine itself. */
#pragma once

#include "sched/director/model/worker_table.h"
#include "sched/shared/api/problem.h"

struct director;

/* Nodes that are down, or of another release. Also works on a standby. */
void worker_problems_list_nodes(const struct director *d, struct problem_list *list);
/* Live workers that the director cannot use. */
void worker_problems_list_sessions(const struct director *d, struct problem_list *list);
/* problem_add() for an entry about `worker`. */
struct problem *worker_problems_add(struct problem_list *list, enum problem_kind kind,
				    const struct worker_entry *worker, const char *detail);
