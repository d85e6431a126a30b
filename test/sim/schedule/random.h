/* Draws small shared clusters and their jobs. */
#pragma once

#include "core/base/rng.h"
#include "test/sim/schedule/workload.h"

/* No job runs for longer or has a longer timeout, unless it is endless. */
#define LONGEST_US (120 * SECOND_US)
/* Two or three equal steps then last whole milliseconds. Coarse times make many events coincide. */
#define FINE_GRAIN_US   UINT64_C(6000)
#define COARSE_GRAIN_US (6 * SECOND_US)
/* Those with limits are among the first so many. */
#define RANDOM_OWNERS 6u

struct job_mix {
	uint32_t workers; /* a bit for each that the jobs may use; 0 for all */
	uint32_t group;   /* 0 for any */
	uint32_t first_owner, owners;
	uint32_t lowest_priority, priorities;
	uint64_t from_us, to_us; /* when they are submitted */
	uint64_t grain_us;       /* all times are multiples of this */
	uint32_t untimed_percent, preemptible_percent, array_percent, steps_percent;
	bool ends_early; /* jobs may end before their timeouts */
	bool is_pinned;  /* each job needs all workers that it may use */
};

bool random_percent(struct rng *rng, uint32_t percent);
/* Workers, groups, limits, fair share and failovers, without jobs. */
struct workload random_cluster(struct rng *rng);
/* Each feature is left out in some mixes, so that the others are frequent. */
struct job_mix random_mix(struct rng *rng);
/* The same, but every job runs exactly until its timeout, and none is preemptible. */
struct job_mix random_exact_mix(struct rng *rng);
/* One in eight is several hundred. */
uint32_t random_job_count(struct rng *rng);
uint64_t random_time_us(struct rng *rng, const struct job_mix *mix, uint64_t from_us,
			uint64_t to_us);
/* A job that fits the cluster when nothing else runs. */
struct workload_job random_job(struct rng *rng, const struct workload *workload,
			       const struct job_mix *mix);
/* Add the job so many times: perhaps as an array, by the mix. */
void random_add_copies(struct rng *rng, struct workload *workload, const struct job_mix *mix,
		       struct workload_job job, uint32_t count);
void random_add_jobs(struct rng *rng, struct workload *workload, const struct job_mix *mix,
		     uint32_t count);
