/* Seeded workloads with failovers, and what must hold for each. */
#include "test/sim/schedule/checks.h"

#include <err.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

#include "core/base/rng.h"
#include "test/sim/schedule/cluster.h"

#define WORKER_COUNT_MAX 16u
/* For preempted tasks to exit, and for the last tasks of a job to follow the first. */
#define TOLERANCE_US (5 * SECOND_US)

static struct {
	uint64_t seed;
	uint32_t first;       /* the oldest job that waits and is not preemptible */
	uint64_t promised_us; /* the earliest start that the limits have guaranteed it */
} run;

/* Whether the job has room at that time, if all tasks run to their limits or are preempted. */
static bool fits_at(const struct cluster *c, const struct workload_job *job, uint64_t time_us)
{
	uint32_t used[WORKER_COUNT_MAX] = {0}, nodes = 0;

	for (const struct task *task = c->tasks; task < c->tasks + c->task_count; task++)
		if (!task->job->preemptible && task->job->start_us + task->job->limit_us > time_us)
			used[task->worker] += cluster_task_cores(c, task->job);
	for (uint32_t i = 0; i < c->workload->workers; i++)
		nodes += used[i] + cluster_task_cores(c, job) <= c->workload->cores;
	return nodes >= job->nodes;
}

static void check_first_job(struct cluster *c)
{
	const struct workload_job *jobs = c->workload->jobs;

	if (run.promised_us != NEVER && c->now_us > run.promised_us + TOLERANCE_US)
		errx(1,
		     "seed %" PRIu64 ": job %u could start at %" PRIu64 " s, but waits at %" PRIu64
		     " s",
		     run.seed, run.first, run.promised_us / SECOND_US, c->now_us / SECOND_US);
	while (run.first < c->submitted &&
	       (jobs[run.first].start_us != NEVER || jobs[run.first].preemptible)) {
		run.first++;
		run.promised_us = NEVER;
	}
	if (run.first == c->submitted)
		return;
	if (fits_at(c, &jobs[run.first], c->now_us))
		run.promised_us = MIN(run.promised_us, c->now_us);
	for (const struct task *task = c->tasks; task < c->tasks + c->task_count; task++) {
		const uint64_t end_us = task->job->start_us + task->job->limit_us;

		if (end_us < run.promised_us && fits_at(c, &jobs[run.first], end_us))
			run.promised_us = end_us;
	}
}

static void backfilling_never_delays_the_first_job(struct rng *rng, uint32_t workers,
						   uint32_t cores)
{
	struct workload workload = workload_generate(run.seed, 300, workers, cores);
	const bool preempts = rng_below(rng, 2);

	for (uint32_t i = 0; i < workload.count; i++) {
		workload.jobs[i].owner = 0;
		workload.jobs[i].preemptible = preempts && rng_below(rng, 4) == 0;
	}
	run.first = 0;
	run.promised_us = NEVER;
	cluster_run(&(struct cluster){.workload = &workload,
				      .failover_interval_us = rng_between(rng, 5, 50) * HOUR_US,
				      .observe = check_first_job});
	free(workload.jobs);
}

/* Small jobs of up to `longest_us`, a little faster than the cluster can run them. */
static void add_stream(struct workload *workload, struct rng *rng, uint64_t longest_us,
		       uint64_t from_us, uint64_t to_us)
{
	const uint64_t gap_us = longest_us / 2 / workload->workers / workload->cores;
	const uint64_t limited_of_two = rng_below(rng, 3);

	for (uint64_t time_us = from_us; time_us < to_us; time_us += gap_us) {
		struct workload_job job = {.submit_us = time_us, .nodes = 1, .cores = 1};

		job.run_us = rng_between(rng, longest_us / 10, longest_us);
		job.limit_us = rng_below(rng, 2) < limited_of_two ? longest_us : 0;
		job.owner = (uint32_t)rng_below(rng, 3);
		workload_add(workload, job);
	}
}

/* One job never ends. The large job starts if it can do without that worker, and otherwise must not
 * keep the small ones waiting. */
static void no_job_starves(struct rng *rng, uint32_t workers, uint32_t cores)
{
	const uint64_t unit_us = SECOND_US << rng_between(rng, 2, 16);
	const uint64_t endless_us = unit_us + rng_below(rng, unit_us), end_us = 30 * unit_us;
	const uint32_t nodes = rng_below(rng, 4) ? (uint32_t)rng_between(rng, 1, workers) : workers;
	struct workload workload = {.workers = workers, .cores = cores};

	add_stream(&workload, rng, unit_us, 0, unit_us);
	const uint32_t large = workload.count;

	workload_add(&workload, (struct workload_job){.submit_us = unit_us,
						      .run_us = unit_us,
						      .nodes = nodes,
						      .cores = cores});
	add_stream(&workload, rng, unit_us, unit_us, endless_us);
	const uint32_t endless = workload.count;

	workload_add(&workload, (struct workload_job){.submit_us = endless_us,
						      .run_us = 2 * end_us,
						      .nodes = 1,
						      .cores = 1});
	add_stream(&workload, rng, unit_us, endless_us, end_us);
	cluster_run(
		&(struct cluster){.workload = &workload,
				  .until_us = end_us,
				  .failover_interval_us = rng_between(rng, unit_us, 9 * unit_us)});
	const bool was_possible = nodes < workers || workload.jobs[endless].start_us == NEVER;

	if (was_possible && workload.jobs[large].start_us > end_us / 2)
		errx(1, "seed %" PRIu64 ": a job for %u of %u workers starves", run.seed, nodes,
		     workers);
	for (uint32_t i = 0; workload.jobs[i].submit_us < end_us / 5; i++)
		if (i != large && workload.jobs[i].start_us == NEVER)
			errx(1, "seed %" PRIu64 ": small job %u starves", run.seed, i);
	free(workload.jobs);
}

void checks_run(uint64_t seed)
{
	struct rng rng;

	run.seed = seed;
	rng_init(&rng, seed);
	const uint32_t workers = (uint32_t)rng_between(&rng, 2, WORKER_COUNT_MAX);
	const uint32_t cores = 1u << rng_below(&rng, 4);

	backfilling_never_delays_the_first_job(&rng, workers, cores);
	no_job_starves(&rng, workers, cores);
}
