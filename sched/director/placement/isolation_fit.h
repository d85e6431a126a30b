/* Keeps the jobs that need isolation from the workers that cannot provide it. */
#pragma once

#include "sched/director/model/fair_queue.h"
#include "sched/director/model/worker_table.h"

struct isolation_advice {
	char s[192];
};

bool isolation_fit_is_own(const struct worker_table *table, const struct job_flow *flow,
			  const struct node_user *user);
/* Whether the worker would have to isolate the flow's jobs, and cannot. `flow` may be NULL. */
bool isolation_fit_fails(const struct worker_table *table, const struct worker_entry *worker,
			 const struct job_flow *flow);
/* Whether the flow's jobs have an image, and the worker would isolate them from its tools for that. */
bool isolation_fit_lacks_image_tools(const struct worker_table *table,
				     const struct worker_entry *worker,
				     const struct job_flow *flow);
/* What lets such a worker run them. */
struct isolation_advice isolation_fit_advice(const struct worker_table *table,
					     const struct worker_entry *worker,
					     const struct job_flow *flow);
