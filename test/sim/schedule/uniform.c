/* Two checks on up to 16 equal workers, with jobs of seconds to days. */
#include <err.h>

#include "test/sim/schedule/check.h"
#include "test/sim/schedule/cluster.h"
#include "test/sim/schedule/deadlines.h"
#include "test/sim/schedule/trace.h"

/* The length of a stream, in its longest runs. */
#define STREAM_UNITS 30u

static uint32_t worker_cores(const struct workload *workload)
{
	return workload->kinds[0].of[CORES];
}

static struct workload draw_workers(struct rng *rng)
{
	const uint32_t workers = (uint32_t)rng_between(rng, 2, WORKER_KINDS_MAX);

	return workload_uniform(workers, 1u << rng_below(rng, 4));
}

static struct workload draw_trace(struct rng *rng)
{
	const struct workload empty = draw_workers(rng);
	struct workload workload =
		workload_generate(rng_next(rng), 300, empty.workers, worker_cores(&empty));
	const bool preempts = rng_below(rng, 2);

	for (uint32_t i = 0; i < workload.count; i++) {
		workload.jobs[i].owner = 0;
		workload.jobs[i].preemptible = preempts && rng_below(rng, 4) == 0;
	}
	workload.failover_interval_us = rng_between(rng, 5, 50) * HOUR_US;
	return workload;
}

static bool backfilling_never_delays_the_oldest_job(struct workload *workload)
{
	bool has_backfilled = false;

	(void)deadlines_check(workload); /* with one owner and priority, the oldest job is first */
	for (const struct workload_job *job = workload->jobs + 1;
	     job < workload->jobs + workload->count; job++)
		has_backfilled |= !job[-1].preemptible && job->start_us < job[-1].start_us;
	return has_backfilled;
}

/* Small jobs of up to `longest_us`, a little faster than the cluster can run them. */
static void add_stream(struct workload *workload, struct rng *rng, uint64_t longest_us,
		       uint64_t from_us, uint64_t to_us)
{
	const uint64_t gap_us = longest_us / 2 / workload->workers / worker_cores(workload);
	const uint64_t limited_of_two = rng_below(rng, 3);

	for (uint64_t time_us = from_us; time_us < to_us; time_us += gap_us) {
		struct workload_job job = {.submit_us = time_us, .nodes = 1, .cores = 1};

		job.run_us = rng_between(rng, longest_us / 10, longest_us);
		job.limit_us = rng_below(rng, 2) < limited_of_two ? longest_us : 0;
		job.owner = (uint32_t)rng_below(rng, 3);
		workload_add(workload, job);
	}
}

static struct workload draw_stream(struct rng *rng)
{
	struct workload workload = draw_workers(rng);
	const uint64_t unit_us = SECOND_US << rng_between(rng, 2, 16);
	const uint64_t endless_us = unit_us + rng_below(rng, unit_us);
	struct workload_job large = {.submit_us = unit_us,
				     .run_us = unit_us,
				     .nodes = workload.workers,
				     .cores = worker_cores(&workload)};

	if (rng_below(rng, 4))
		large.nodes = (uint32_t)rng_between(rng, 1, workload.workers);
	workload.until_us = STREAM_UNITS * unit_us;
	workload.failover_interval_us = rng_between(rng, unit_us, 9 * unit_us);
	add_stream(&workload, rng, unit_us, 0, unit_us);
	workload_add(&workload, large);
	add_stream(&workload, rng, unit_us, unit_us, endless_us);
	workload_add(&workload,
		     (struct workload_job){
			     .submit_us = endless_us, .run_us = NEVER, .nodes = 1, .cores = 1});
	add_stream(&workload, rng, unit_us, endless_us, workload.until_us);
	return workload;
}

/* One job never ends. The large job starts if it can do without that worker, and otherwise must not
 * keep the small ones waiting. */
static bool no_job_starves(struct workload *workload)
{
	const uint64_t end_us = workload->until_us, unit_us = end_us / STREAM_UNITS;
	bool endless_runs = false;

	cluster_run(&(struct cluster){.workload = workload});
	for (uint32_t i = 0; i < workload->count; i++)
		endless_runs |=
			workload->jobs[i].run_us == NEVER && workload->jobs[i].start_us != NEVER;
	for (uint32_t i = 0; i < workload->count && workload->jobs[i].submit_us < end_us / 5; i++) {
		const struct workload_job *job = &workload->jobs[i];
		const bool is_large = job->submit_us == unit_us && job->run_us == unit_us;

		if (!is_large && job->start_us == NEVER)
			errx(1, "small job %u starves", i);
		if (is_large && (job->nodes < workload->workers || !endless_runs) &&
		    job->start_us > end_us / 2)
			errx(1, "a job for %u of %u workers starves", job->nodes,
			     workload->workers);
	}
	return endless_runs;
}

const struct check uniform_checks[] = {
	{"uniform.oldest", 100, draw_trace, backfilling_never_delays_the_oldest_job},
	{"uniform.stream", 100, draw_stream, no_job_starves},
	{0},
};
