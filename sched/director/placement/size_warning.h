/* Tells the submitter of a job that no set of the present workers could run, even if idle. This is
 * a warning and not an error, because workers may join later. */
#pragma once

#include "sched/director/placement/placement.h"

/* `req` is a flow's. Leaves `out` unchanged if the job fits in any of its layouts, or if no worker meets its constraints. */
void size_warning_describe(const struct worker_table *table,
			   const struct placement_requirements *req,
			   char out[PLACEMENT_REASON_MAX]);
