/* The distributions of workers, limits and jobs. */
#include "test/sim/schedule/random.h"

#include <sys/param.h>

#include "test/sim/schedule/requests.h"
#include "test/sim/schedule/room.h"

#define RANDOM_WORKERS_MAX 8u

bool random_percent(struct rng *rng, uint32_t percent)
{
	return rng_below(rng, 100) < percent;
}

static uint32_t between(struct rng *rng, uint32_t low, uint32_t high)
{
	return (uint32_t)rng_between(rng, low, high);
}

/* 0, or in so many of 100 cases a number in the range. */
static uint32_t sometimes(struct rng *rng, uint32_t percent, uint32_t low, uint32_t high)
{
	return random_percent(rng, percent) ? between(rng, low, high) : 0;
}

static struct amounts draw_worker(struct rng *rng)
{
	struct amounts worker;

	worker.of[SLOTS] = 1u << rng_below(rng, 3);
	worker.of[CORES] = worker.of[SLOTS] << rng_below(rng, 2);
	worker.of[MEMORY_GIB] = 8u << rng_below(rng, 2);
	worker.of[GPUS] = 2 * sometimes(rng, 40, 1, 2);
	return worker;
}

static struct amounts draw_limits(struct rng *rng)
{
	struct amounts limits;

	limits.of[SLOTS] = sometimes(rng, 40, 1, 8);
	limits.of[CORES] = sometimes(rng, 30, 2, 16);
	limits.of[MEMORY_GIB] = sometimes(rng, 20, 8, 48);
	limits.of[GPUS] = sometimes(rng, 30, 1, 6);
	return limits;
}

struct workload random_cluster(struct rng *rng)
{
	struct workload workload = {.workers = between(rng, 2, RANDOM_WORKERS_MAX)};
	const uint32_t limited_percent = sometimes(rng, 60, 30, 100);
	const bool is_uniform = random_percent(rng, 25);

	for (uint32_t i = 0; i < workload.workers; i++)
		workload.kinds[i] = i > 0 && is_uniform ? workload.kinds[0] : draw_worker(rng);
	workload.groups[0].max_active = sometimes(rng, 10, 3, 12);
	for (uint32_t i = 1; i < WORKLOAD_GROUPS_MAX; i++) {
		workload.groups[i].members = between(rng, 1, (1u << workload.workers) - 1);
		workload.groups[i].max_active = sometimes(rng, limited_percent / 2, 1, 6);
		workload.groups[i].policy = (enum group_policy)rng_below(rng, POLICY_COUNT);
	}
	for (uint32_t i = 0; i < RANDOM_OWNERS; i++)
		if (random_percent(rng, limited_percent))
			workload.limits[i] = draw_limits(rng);
	workload.fair_share = random_percent(rng, 50);
	workload.failover_interval_us = sometimes(rng, 40, 100, 1000) * SECOND_US;
	workload.exit_us = rng_below(rng, 3) * KILL_AFTER_US / 2;
	workload.is_batched = random_percent(rng, 50);
	return workload;
}

struct job_mix random_exact_mix(struct rng *rng)
{
	struct job_mix mix = {.to_us = 3 * LONGEST_US};

	mix.owners = between(rng, 1, RANDOM_OWNERS);
	mix.priorities = random_percent(rng, 25) ? 1 : between(rng, 2, 5);
	mix.grain_us = random_percent(rng, 50) ? FINE_GRAIN_US : COARSE_GRAIN_US;
	mix.array_percent = sometimes(rng, 70, 20, 80);
	mix.steps_percent = sometimes(rng, 70, 10, 50);
	mix.is_pinned = random_percent(rng, 20);
	return mix;
}

struct job_mix random_mix(struct rng *rng)
{
	struct job_mix mix = random_exact_mix(rng);

	mix.untimed_percent = sometimes(rng, 50, 5, 60);
	mix.preemptible_percent = sometimes(rng, 50, 10, 40);
	mix.ends_early = random_percent(rng, 70);
	return mix;
}

uint32_t random_job_count(struct rng *rng)
{
	return rng_below(rng, 8) ? between(rng, 8, 60) : between(rng, 200, 400);
}

uint64_t random_time_us(struct rng *rng, const struct job_mix *mix, uint64_t from_us,
			uint64_t to_us)
{
	return mix->grain_us *
	       rng_between(rng, howmany(from_us, mix->grain_us), to_us / mix->grain_us);
}

static uint64_t draw_run_us(struct rng *rng, const struct job_mix *mix, uint64_t longest_us)
{
	return random_time_us(rng, mix, COARSE_GRAIN_US, longest_us);
}

static void draw_size(struct rng *rng, const struct workload *workload, struct workload_job *job)
{
	job->nodes = 1 + sometimes(rng, 35, 1, workload->workers - 1);
	job->exclusive = random_percent(rng, 12);
	job->tasks_per_node = job->exclusive ? 0 : sometimes(rng, 10, 2, 3);
	job->cores = sometimes(rng, 60, 1, 4);
	job->memory_gib = sometimes(rng, 35, 1, 12);
	job->gpus = sometimes(rng, 25, 1, 4);
}

static void draw_workers(struct rng *rng, const struct workload *workload,
			 const struct job_mix *mix, struct workload_job *job)
{
	const uint32_t all = (1u << workload->workers) - 1;

	job->group = mix->group ? mix->group : sometimes(rng, 30, 1, WORKLOAD_GROUPS_MAX - 1);
	job->excluded = sometimes(rng, 30, 1, all) | (mix->workers ? all & ~mix->workers : 0);
	while (mix->is_pinned && !room_is_pinned(workload, job))
		job->excluded |= 1u << rng_below(rng, workload->workers);
}

struct workload_job random_job(struct rng *rng, const struct workload *workload,
			       const struct job_mix *mix)
{
	struct workload_job job = {0};

	job.owner = mix->first_owner + between(rng, 0, mix->owners - 1);
	job.priority = mix->lowest_priority + between(rng, 0, mix->priorities - 1);
	job.preemptible = random_percent(rng, mix->preemptible_percent);
	job.submit_us = random_time_us(rng, mix, mix->from_us, mix->to_us);
	job.run_us = draw_run_us(rng, mix, LONGEST_US);
	job.limit_us = random_percent(rng, mix->untimed_percent) ? 0 : job.run_us;
	if (mix->ends_early && random_percent(rng, 70))
		job.run_us = draw_run_us(rng, mix, job.run_us);
	do {
		draw_size(rng, workload, &job);
		draw_workers(rng, workload, mix, &job);
	} while (!room_fits_alone(workload, &job));
	if (job.nodes == 1 && !job.tasks_per_node)
		job.steps = sometimes(rng, mix->steps_percent, 2, 3);
	return job;
}

void random_add_copies(struct rng *rng, struct workload *workload, const struct job_mix *mix,
		       struct workload_job job, uint32_t count)
{
	if (count > 1 && random_percent(rng, mix->array_percent)) {
		job.array = workload->count + 1;
		job.max_parallel = sometimes(rng, 30, 1, 4);
	}
	for (uint32_t i = 0; i < count; i++) {
		workload_add(workload, job);
		if (mix->ends_early)
			job.run_us =
				draw_run_us(rng, mix, job.limit_us ? job.limit_us : LONGEST_US);
	}
}

void random_add_jobs(struct rng *rng, struct workload *workload, const struct job_mix *mix,
		     uint32_t count)
{
	for (uint32_t added = 0; added < count;) {
		const struct workload_job job = random_job(rng, workload, mix);
		const uint32_t copies =
			random_percent(rng, 20) ? between(rng, 2, 4 + count / 16) : 1;

		random_add_copies(rng, workload, mix, job, copies);
		added += copies;
	}
}
