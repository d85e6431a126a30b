/* A flow as it is on a given number of nodes (sched/shared/job/spec/layouts.h). The timeline sees only such fixed
 * layouts. In the snapshot, a flow has its fewest nodes. */
#pragma once

#include "sched/director/placement/snapshot.h"

struct plan_layout {
	struct plan_flow flow;
	struct job_size size;
	struct resource_set named;
};

static inline bool layout_is_open(const struct plan_flow *flow)
{
	return flow->size->layouts.processes > 0;
}

/* These return the flow itself if it has that layout, and otherwise borrow from `storage`. */
const struct plan_flow *layout_with_nodes(const struct plan_flow *flow, uint32_t nodes,
					  struct plan_layout *storage);
/* The one that needs least from a worker. */
const struct plan_flow *layout_widest(const struct plan_flow *flow, struct plan_layout *storage);
/* The one after `layout`, which may be in `storage`. NULL after the widest. */
const struct plan_flow *layout_next(const struct plan_flow *flow, const struct plan_flow *layout,
				    struct plan_layout *storage);
