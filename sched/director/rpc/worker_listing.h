/* The listings of workers, on their own and as candidates for a job. */
#pragma once

#include "sched/director/placement/placement.h"
#include "sched/director/rpc/handlers.h"

/* Respond with one row per worker, starting with those that could run the job now or later.
 * `next` is the one that would get it, or NULL. Every row repeats `summary`; without workers there is one row with only that. */
void rpc_list_candidates(struct director *d, const struct rpc_request *request,
			 const struct placement_requirements *requirements,
			 const struct worker_entry *next, const char *summary,
			 const struct reply_target *reply);
