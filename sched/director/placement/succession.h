/* The running jobs within one limit, as long as they are equal and have no timeout.
 *
 * If they fill the limit, another such job can start only when one of them ends, and then fits where that
 * one ran. So it is planned there, and needs no room kept in case the estimates are wrong. Otherwise an
 * array with max_parallel would keep twice the room that it can use. */
#pragma once

#include "sched/director/placement/snapshot.h"

/* A running job, or the last one that is planned in its place. */
struct predecessor {
	uint32_t worker;
	int64_t end_ms;
};

struct succession {
	bool is_mixed;          /* the other members are then unused */
	struct plan_task model; /* the first job */
	struct predecessor *jobs;
	uint32_t count, capacity;
};

void succession_fini(struct succession *succession);
/* `sign` is as for timeline_add_task(). */
void succession_add(struct succession *succession, const struct plan_task *task, int sign,
		    int64_t end_ms);
/* The job that ends first. NULL unless the flow's job could take the place of each. */
struct predecessor *succession_find(const struct succession *succession,
				    const struct snapshot *snapshot, const struct plan_flow *flow);
