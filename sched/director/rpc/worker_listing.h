/* The listings of workers, on their own and as candidates for a job. */
#pragma once

#include "sched/director/placement/placement.h"
#include "sched/director/rpc/handlers.h"

/* The worker that would get such a job now, or NULL. */
const struct worker_entry *rpc_next_worker(struct director *d,
					   const struct placement_requirements *requirements);

/* Respond with one row per worker, starting with those that could run the job now or later.
 * Every row repeats `summary`; without workers there is one row with only that. */
void rpc_list_candidates(struct director *d, const struct rpc_request *request,
			 const struct placement_requirements *requirements, const char *summary,
			 const struct reply_target *reply);
