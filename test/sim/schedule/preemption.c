/* Preemptible jobs are invisible to ordinary ones, and stopping one costs at most kill_after. */
#include <err.h>
#include <stdlib.h>
#include <sys/param.h>

#include "test/sim/schedule/check.h"
#include "test/sim/schedule/cluster.h"
#include "test/sim/schedule/compare.h"
#include "test/sim/schedule/deadlines.h"
#include "test/sim/schedule/random.h"
#include "test/sim/schedule/requests.h"
#include "test/sim/schedule/victims.h"

static struct workload draw(struct rng *rng, uint64_t exit_us)
{
	struct workload workload = random_cluster(rng);
	struct job_mix mix = random_mix(rng);

	workload.exit_us = exit_us;
	mix.preemptible_percent = (uint32_t)rng_between(rng, 20, 60);
	mix.is_pinned = random_percent(rng, 50);
	mix.to_us *= rng_between(rng, 1, 4);
	random_add_jobs(rng, &workload, &mix, random_job_count(rng));
	return workload;
}

/* Every event then has the same time with and without preemptible jobs. */
static struct workload draw_instant_exits(struct rng *rng)
{
	struct workload workload = draw(rng, 0);

	compare_prepare(&workload);
	return workload;
}

static struct workload draw_slow_exits(struct rng *rng)
{
	return draw(rng, KILL_AFTER_US);
}

static bool is_preemptible(const struct workload *workload, const struct workload_job *job)
{
	(void)workload;
	return job->preemptible;
}

/* Whether a task on a worker that the job did not get may have been stopped for a reason: for a limit,
 * with its job's task on one of the job's own workers, or for another job. */
static bool explains_other_stops(const struct workload *workload, const struct workload_job *job)
{
	if (room_limits(workload, job) || (job->workers & job->vacated))
		return true;
	for (const struct workload_job *other = workload->jobs;
	     other < workload->jobs + workload->count; other++)
		if (other != job && !other->preemptible && other->start_us == job->start_us)
			return true;
	return false;
}

/* The job got another worker, and a preemptible job had the one that it would have had. */
static bool has_moved(const struct workload *workload, const struct workload_job *job,
		      const struct workload_job *was)
{
	const uint32_t avoided = was->workers & ~job->workers;

	if (job->start_us != was->start_us)
		return false;
	return (avoided & job->spared) ||
	       ((avoided & job->vacated) && explains_other_stops(workload, job));
}

/* From this time on, the runs may differ: see exception.spared. */
static uint64_t find_divergence_us(const struct workload *workload, const struct workload *without)
{
	uint64_t first_us = NEVER;

	for (uint32_t i = 0; i < workload->count; i++)
		if (!workload->jobs[i].preemptible &&
		    has_moved(workload, &workload->jobs[i], &without->jobs[i]))
			first_us = MIN(first_us, workload->jobs[i].start_us);
	return first_us;
}

static bool ordinary_jobs_start_alike(struct workload *workload)
{
	struct workload without = compare_run_without(workload, is_preemptible);
	const uint64_t divergence_us = find_divergence_us(workload, &without);
	bool has_preempted = false;

	for (uint32_t i = 0; i < workload->count; i++) {
		const struct workload_job *job = &workload->jobs[i];
		struct workload_job *was = &without.jobs[i];

		if (MIN(was->start_us, job->start_us) >= divergence_us)
			was->start_us = NEVER;
		has_preempted |= was->start_us != NEVER && job->has_preempted;
	}
	compare_expect_same(workload, &without, "without preemptible jobs");
	free(without.jobs);
	return has_preempted;
}

static bool preemption_takes_kill_after(struct workload *workload)
{
	return deadlines_check(workload).has_preempted;
}

static struct workload draw_any_exits(struct rng *rng)
{
	return draw(rng, rng_below(rng, 2) * KILL_AFTER_US);
}

static bool every_stop_is_needed(struct workload *workload)
{
	return victims_check(workload) > 0;
}

static struct workload draw_exec(struct rng *rng)
{
	struct workload workload = random_cluster(rng);
	struct job_mix mix = random_mix(rng);
	const uint32_t all = (1u << workload.workers) - 1;

	mix.preemptible_percent = 100;
	random_add_jobs(rng, &workload, &mix, random_job_count(rng));
	for (uint32_t i = 0; i < workload.workers; i++) {
		struct workload_job job = {.run_us = COARSE_GRAIN_US, .nodes = 1, .is_exec = true};

		job.submit_us = random_time_us(rng, &mix, 0, mix.to_us);
		job.owner = (uint32_t)rng_below(rng, RANDOM_OWNERS);
		job.excluded = all & ~(1u << i);
		workload_add(&workload, job);
	}
	return workload;
}

static void check_none_stopped(struct cluster *c)
{
	for (uint32_t i = 0; i < c->workload->workers; i++)
		if (c->killed_us[i] != NEVER)
			errx(1, "a job on w%u is stopped at %.3f s", i, seconds(c->killed_us[i]));
}

/* The precondition is that one had to wait. */
static bool exec_preempts_nothing(struct workload *workload)
{
	bool has_waited = false;

	for (uint32_t i = 0; i < workload->count; i++)
		if (!workload->jobs[i].preemptible && !workload->jobs[i].is_exec)
			return false;
	cluster_run(&(struct cluster){.workload = workload, .observe = check_none_stopped});
	for (const struct workload_job *job = workload->jobs;
	     job < workload->jobs + workload->count; job++)
		has_waited |= job->is_exec && job->start_us > job->submit_us;
	return has_waited;
}

const struct check preemption_checks[] = {
	{"preemption.same", 100, draw_instant_exits, ordinary_jobs_start_alike},
	{"preemption.cost", 100, draw_slow_exits, preemption_takes_kill_after},
	{"preemption.needed", 100, draw_any_exits, every_stop_is_needed},
	{"preemption.exec", 40, draw_exec, exec_preempts_nothing},
	{0},
};
