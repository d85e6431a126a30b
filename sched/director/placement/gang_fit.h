/* Which workers can take one node's share of a multi-node job. */
#ifndef SCHED_DIRECTOR_PLACEMENT_GANG_FIT_H
#define SCHED_DIRECTOR_PLACEMENT_GANG_FIT_H

#include "sched/director/placement/placement.h"

enum gang_fit {
	GANG_NEVER,
	GANG_LATER, /* it is connected and large enough */
	GANG_NOW,
};

/* `flow` is that of a queued gang. */
enum gang_fit gang_fit(const struct worker_table *table, const struct worker_entry *worker,
		       const struct job_flow *flow);
/* Store the best workers with room for it, up to its number of nodes, and return how many. With
 * `to_reserve`, also those that can make room, unless a gang of at least its priority has them. */
uint32_t gang_select(const struct worker_table *table, const struct job_flow *flow, bool to_reserve,
		     struct worker_entry *out[STEPS_MAX]);
/* Explain why it waits. Returns `out`. */
const char *gang_pending_reason(const struct worker_table *table, const struct job_flow *flow,
				char out[PLACEMENT_REASON_MAX]);
/* What the gang can avoid now. The other functions use the value in its class's `block`. */
enum avoidance gang_avoidance(const struct worker_table *table, const struct job_flow *flow);

#endif
