/* Which workers can take one node's share of a multi-node job. */
#pragma once

#include "sched/director/placement/placement.h"

/* Store the best workers for any job, and return their number, or 0 if too few are available. */
uint32_t placement_select_all(const struct worker_table *table,
			      const struct placement_requirements *req,
			      struct worker_entry *out[STEPS_MAX]);
/* Explain why a gang waits. Returns `out`. */
const char *gang_pending_reason(const struct worker_table *table,
				const struct placement_requirements *req,
				char out[PLACEMENT_REASON_MAX]);
