/* No job with a timeout delays the planned start of a job of higher priority. */
#include <err.h>
#include <stdlib.h>

#include "core/base/limits.h"
#include "test/sim/schedule/check.h"
#include "test/sim/schedule/compare.h"
#include "test/sim/schedule/deadlines.h"
#include "test/sim/schedule/random.h"
#include "test/sim/schedule/room.h"

static struct workload draw_any(struct rng *rng)
{
	struct workload workload = random_cluster(rng);
	struct job_mix mix = random_mix(rng);

	mix.priorities = random_percent(rng, 50) ? 4 : JOB_PRIORITY_MAX;
	mix.to_us *= rng_between(rng, 1, 4);
	random_add_jobs(rng, &workload, &mix, random_job_count(rng));
	return workload;
}

static bool first_job_starts_on_time(struct workload *workload)
{
	return deadlines_check(workload).was_passed;
}

/* Up to 100 priorities, each with copies of one job that has no choice of workers. */
static void add_pinned_jobs(struct rng *rng, struct workload *workload, struct job_mix mix,
			    uint32_t count)
{
	mix.is_pinned = true;
	for (uint32_t priority = 1; priority <= JOB_PRIORITY_MAX && workload->count < count;
	     priority++) {
		struct workload_job job = random_job(rng, workload, &mix);

		job.priority = priority;
		random_add_copies(rng, workload, &mix, job,
				  (uint32_t)rng_between(rng, 1, 3 + count / 16));
	}
}

/* Copies of one job for a single worker, in a busy cluster. */
static void add_sweep(struct rng *rng, struct workload *workload, struct job_mix mix,
		      uint32_t count)
{
	struct workload_job job;

	random_add_jobs(rng, workload, &mix, 10);
	do
		job = random_job(rng, workload, &mix);
	while (job.nodes > 1);
	job.priority = 1;
	job.submit_us = mix.to_us;
	random_add_copies(rng, workload, &mix, job, count);
}

/* A start is observable, but a reservation is not. The two are the same only if the order and the
 * workers of the higher jobs leave no choice; exceptions.c shows what happens otherwise. */
static struct workload draw_late_jobs(struct rng *rng)
{
	struct workload workload = random_cluster(rng);
	struct job_mix mix = random_exact_mix(rng);
	const uint32_t count = random_job_count(rng);

	mix.priorities = 1;
	mix.to_us = LONGEST_US / 2;
	if (random_percent(rng, 60))
		add_pinned_jobs(rng, &workload, mix, count);
	else
		add_sweep(rng, &workload, mix, count);
	mix.from_us = mix.to_us + 1;
	mix.to_us = 4 * LONGEST_US;
	mix.ends_early = true;
	random_add_jobs(rng, &workload, &mix, 20);
	compare_prepare(&workload);
	return workload;
}

static bool leaves_no_choice(const struct workload *workload)
{
	const struct workload_job *end = workload->jobs + workload->count;

	for (const struct workload_job *job = workload->jobs; job < end; job++) {
		const bool is_pinned = room_is_pinned(workload, job);

		for (const struct workload_job *other = workload->jobs;
		     other < end && job->priority > 0; other++) {
			if (other->priority == 0 || (other->priority != job->priority && is_pinned))
				continue;
			if (!workload_jobs_are_alike(job, other) || (!is_pinned && job->nodes > 1))
				return false;
		}
	}
	return true;
}

/* It has the lowest priority, and comes after all jobs with a higher one. */
static bool is_late(const struct workload *workload, const struct workload_job *job)
{
	for (const struct workload_job *later = job; later < workload->jobs + workload->count;
	     later++)
		if (later->priority > 0)
			return false;
	return true;
}

static bool late_jobs_delay_none(struct workload *workload)
{
	if (!leaves_no_choice(workload))
		return false;
	struct workload without = compare_run_without(workload, is_late);
	uint64_t first_late_us = NEVER;
	bool was_passed = false;

	for (uint32_t i = 0; i < workload->count; i++)
		if (without.jobs[i].start_us == NEVER && workload->jobs[i].start_us < first_late_us)
			first_late_us = workload->jobs[i].start_us;
	for (uint32_t i = 0; i < workload->count; i++) {
		const struct workload_job *job = &workload->jobs[i];

		if (job->priority == 0)
			continue;
		if (job->start_us > without.jobs[i].start_us)
			errx(1,
			     "job %u starts at %.3f s, but without the last jobs of priority 0 at "
			     "%.3f s",
			     i, seconds(job->start_us), seconds(without.jobs[i].start_us));
		was_passed |= job->start_us > first_late_us;
	}
	free(without.jobs);
	return was_passed;
}

const struct check priority_checks[] = {
	{"priority.first", 100, draw_any, first_job_starts_on_time},
	{"priority.all", 100, draw_late_jobs, late_jobs_delay_none},
	{0},
};
