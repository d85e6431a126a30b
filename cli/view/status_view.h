/* The views of the whole cluster: `witan status` and `witan top`. A table that could not be fetched has no rows. */
#pragma once

#include "cli/view/view.h"
#include "sched/shared/api/problem.h"

struct status_view {
	const struct table *status;
	const struct table *stats; /* RPC_JOB_STATS */
	const struct problem_list *problems;
	const struct table *holders; /* RPC_HOLDERS */
};

void view_status(const struct screen *screen, const struct status_view *status);

struct overview {
	const struct table *director, *members, *stats, *jobs;
	const struct table *nodes; /* with the columns NODE, ROLE, STATE, WORKER and SLOTS */
	const char *error;         /* of the last refresh, or "" */
};

void view_overview(const struct screen *screen, const struct overview *overview, uint32_t height);
