/* A time series of queue depth and throughput. Every scheduler keeps its own in memory, so the
 * series survives a failover. An array counts as its elements. */
#pragma once

#include <stdint.h>

#include "sched/director/model/job_index.h"

#define JOB_STATS_INTERVAL_US UINT64_C(5000000)
/* One hour. Longer history belongs in a monitoring system. */
#define JOB_STATS_SAMPLES_MAX 720u

struct job_gauges {
	uint64_t waiting; /* includes queued */
	uint64_t queued;
	uint32_t running;
	uint32_t ended;
};

struct job_sample {
	struct job_gauges gauges; /* at the end of the interval; zero until then */
	uint32_t submitted;
	uint32_t succeeded;
	uint32_t failed; /* includes aborted, but not cancelled */
};

/* All zeros is an empty series. Intervals follow the monotonic clock. */
struct job_stats {
	uint64_t interval;      /* number of the interval in progress */
	uint64_t start_wall_us; /* when that began */
	uint64_t counted_us;    /* stamp of the previous batch */
	uint64_t batch_us;      /* stamp of the current batch; 0 if unknown */
	uint32_t count;         /* samples, including the one in progress */
	struct job_sample samples[JOB_STATS_SAMPLES_MAX];
};

struct job_gauges job_stats_gauges(const struct job_index *jobs);
/* Complete the intervals that have passed. Call before changing `jobs`; no timer is needed, because
 * the gauges are constant between calls. */
void job_stats_advance(struct job_stats *stats, const struct job_index *jobs, uint64_t now_us,
		       uint64_t wall_us);
void job_stats_begin_batch(struct job_stats *stats, uint64_t stamp_us);
/* Count the submission and the result in a committed record, if they are later than the stamp of
 * the previous batch. Each goes into the interval of its own stamp, so catching up with the log
 * causes no spike. */
void job_stats_count(struct job_stats *stats, const struct job *job);
void job_stats_end_batch(struct job_stats *stats, uint64_t stamp_us);
/* `age` is below stats->count; 0 is the interval in progress. */
const struct job_sample *job_stats_sample(const struct job_stats *stats, uint32_t age);
