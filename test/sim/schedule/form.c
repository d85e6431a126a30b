/* Arrays and jobs with steps are planned like the single jobs that they stand for. */
#include <err.h>
#include <stdlib.h>

#include "test/sim/schedule/check.h"
#include "test/sim/schedule/cluster.h"
#include "test/sim/schedule/compare.h"
#include "test/sim/schedule/random.h"

/* Whether the job started while an older one of no lower priority waited, or the reverse. */
static bool was_reordered(const struct workload *workload, const struct workload_job *job)
{
	for (const struct workload_job *other = workload->jobs;
	     other < workload->jobs + workload->count; other++) {
		const struct workload_job *older = other < job ? other : job;
		const struct workload_job *newer = other < job ? job : other;

		if (older->priority >= newer->priority && newer->start_us < older->start_us &&
		    (older->workers & newer->workers) && !older->preemptible)
			return true;
	}
	return false;
}

/* A step that ends early tells the planner more than a single command can, and a preempted job
 * repeats only one step. Jobs with steps do neither here. */
static struct workload draw_steps(struct rng *rng)
{
	struct workload workload = random_cluster(rng);
	struct job_mix mix = random_mix(rng);

	mix.steps_percent = 60;
	random_add_jobs(rng, &workload, &mix, random_job_count(rng));
	for (struct workload_job *job = workload.jobs; job < workload.jobs + workload.count;
	     job++) {
		if (job->preemptible)
			job->steps = 0;
		if (job->steps && job->limit_us)
			job->run_us = job->limit_us;
	}
	compare_prepare(&workload);
	return workload;
}

static bool steps_count_as_their_sum(struct workload *workload)
{
	struct workload single = workload_copy(workload);
	bool has_reordered = false;

	for (uint32_t i = 0; i < single.count; i++)
		single.jobs[i].steps = 0;
	compare_run(workload, &single);
	compare_expect_same(workload, &single, "with commands for steps");
	free(single.jobs);
	for (uint32_t i = 0; i < workload->count && !has_reordered; i++)
		has_reordered =
			workload->jobs[i].steps && was_reordered(workload, &workload->jobs[i]);
	return has_reordered;
}

/* An array takes turns with its owner's other jobs, so each has an owner of its own here. It joins the
 * queue one commit later than a single job would, so no other job arrives or ends at that instant. */
static struct workload draw_arrays(struct rng *rng)
{
	struct workload workload = random_cluster(rng);
	struct job_mix mix = random_mix(rng);
	const uint32_t count = random_job_count(rng), arrays = (uint32_t)rng_between(rng, 1, 3);

	workload.exit_us = 0; /* or an element that starts at once would get the lower index */
	mix.array_percent = 0;
	mix.first_owner = arrays;
	random_add_jobs(rng, &workload, &mix, count / 2);
	mix.owners = 1;
	if (workload.failover_interval_us) /* see exception.element */
		mix.preemptible_percent = 0;
	for (mix.first_owner = 0; mix.first_owner < arrays; mix.first_owner++) {
		struct workload_job job = random_job(rng, &workload, &mix);

		job.array = mix.first_owner + 1;
		job.submit_us += job.array * UINT64_C(1000);
		random_add_copies(rng, &workload, &mix, job, (uint32_t)rng_between(rng, 2, count));
	}
	compare_prepare(&workload);
	return workload;
}

static bool arrays_are_separate(const struct workload *workload)
{
	for (uint32_t i = 0; i < workload->count; i += workload_array_size(workload, i)) {
		const struct workload_job *array = &workload->jobs[i];

		if (!array->array)
			continue;
		if (array->submit_us % FINE_GRAIN_US == 0)
			return false;
		for (uint32_t k = 0; k < workload->count; k++)
			if (workload->jobs[k].owner == array->owner &&
			    workload->jobs[k].array != array->array)
				return false;
	}
	return true;
}

static bool elements_count_as_jobs(struct workload *workload)
{
	bool has_reordered = false;

	if (!arrays_are_separate(workload))
		return false;
	struct workload single = workload_copy(workload);

	for (uint32_t i = 0; i < single.count; i++)
		single.jobs[i].array = 0;
	compare_run(workload, &single);
	compare_expect_same(workload, &single, "with single jobs for arrays");
	free(single.jobs);
	for (uint32_t i = 0; i < workload->count && !has_reordered; i++)
		has_reordered =
			workload->jobs[i].array && was_reordered(workload, &workload->jobs[i]);
	return has_reordered;
}

/* An array, and a later job that is like its elements. */
static struct workload draw_turns(struct rng *rng)
{
	struct workload workload = random_cluster(rng);
	struct job_mix mix = random_mix(rng);
	const uint32_t count = random_job_count(rng);

	random_add_jobs(rng, &workload, &mix, count / 2);
	mix.preemptible_percent = 0;
	mix.array_percent = 100;
	struct workload_job job = random_job(rng, &workload, &mix);

	random_add_copies(rng, &workload, &mix, job, 10 + count / 2);
	job.submit_us += random_time_us(rng, &mix, 1, LONGEST_US);
	workload_add(&workload, job);
	return workload;
}

/* Returns whether the job passed an element. */
static bool check_turn(const struct workload *workload, uint32_t index, uint32_t first_element)
{
	const struct workload_job *job = &workload->jobs[index];
	const uint32_t end = first_element + workload_array_size(workload, first_element);
	const uint64_t interval_us =
		workload->failover_interval_us ? workload->failover_interval_us : NEVER;
	/* A new director does not know whose turn it is. */
	const uint64_t failovers = job->start_us / interval_us - job->submit_us / interval_us;
	uint32_t before = 0;

	for (uint32_t i = first_element; i < end; i++)
		before += workload->jobs[i].start_us > job->submit_us &&
			  workload->jobs[i].start_us < job->start_us;
	if (before > 1 + failovers)
		errx(1, "%u elements of the array at job %u start while job %u waits", before,
		     first_element, index);
	return workload->jobs[end - 1].start_us > job->start_us;
}

static bool arrays_take_turns(struct workload *workload)
{
	bool has_passed = false;

	cluster_run(&(struct cluster){.workload = workload});
	for (uint32_t i = 0; i < workload->count; i += workload_array_size(workload, i))
		for (uint32_t k = i; k < workload->count && workload->jobs[i].array; k++)
			if (!workload->jobs[k].array && !workload->jobs[k].preemptible &&
			    workload_jobs_are_alike(&workload->jobs[i], &workload->jobs[k]))
				has_passed |= check_turn(workload, k, i);
	return has_passed;
}

const struct check form_checks[] = {
	{"form.steps", 60, draw_steps, steps_count_as_their_sum},
	{"form.array", 60, draw_arrays, elements_count_as_jobs},
	{"form.turns", 60, draw_turns, arrays_take_turns},
	{0},
};
