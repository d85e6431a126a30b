/* The response to RPC_JOB_STATS. */
#ifndef SCHED_DIRECTOR_RPC_JOB_STATS_H
#define SCHED_DIRECTOR_RPC_JOB_STATS_H

#include "core/proto/column.h"
#include "sched/director/model/job_stats.h"

/* Initialize `listing` with the rows of stats_view. */
void job_stats_listing(const struct job_stats *stats, const struct job_index *jobs,
		       const struct rpc_request *request, struct listing_builder *listing);

#endif
