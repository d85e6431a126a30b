/* Which workers can take one node's share of a multi-node job. */
#pragma once

#include "sched/director/placement/placement.h"

/* Explain why a gang waits. Returns `out`. */
const char *gang_pending_reason(const struct worker_table *table,
				const struct placement_requirements *req,
				char out[PLACEMENT_REASON_MAX]);
