/* The response to RPC_JOB_STATS. */
#ifndef SCHED_DIRECTOR_RPC_JOB_STATS_H
#define SCHED_DIRECTOR_RPC_JOB_STATS_H

#include "core/proto/listing.h"
#include "sched/director/model/job_stats.h"

/* Initialize `listing` with one row per interval, oldest first; `time` is the interval's start. The
 * last row is in progress. It has the current gauges, and is the only one with worker totals. */
void job_stats_listing(const struct job_stats *stats, const struct job_index *jobs,
		       struct listing_builder *listing);

#endif
