/* Runs and compares variants of a workload. */
#include "test/sim/schedule/compare.h"

#include <err.h>
#include <stdlib.h>

#include "core/base/grow.h"
#include "test/sim/schedule/cluster.h"

struct instants {
	uint64_t *times_us;
	uint32_t count, capacity;
};

void compare_prepare(struct workload *workload)
{
	bool has_preemptible = false;

	/* The order of one instant's events would matter. */
	workload->is_batched = true;
	/* A failover loses the use since it was last saved, and any job can cause a save. */
	if (workload->fair_share)
		workload->failover_interval_us = 0;
	/* While one element waits for a preemption, the next takes its index. */
	for (uint32_t i = 0; i < workload->count; i++)
		has_preemptible |= workload->jobs[i].preemptible;
	for (struct workload_job *job = workload->jobs + 1;
	     has_preemptible && job < workload->jobs + workload->count; job++)
		if (job->array && job->array == job[-1].array)
			job->run_us = job[-1].run_us;
}

static void add_instant(struct instants *instants, uint64_t time_us)
{
	if (instants->count > 0 && instants->times_us[instants->count - 1] == time_us)
		return;
	GROW(instants->times_us, instants->capacity, instants->count + 1, 64);
	instants->times_us[instants->count++] = time_us;
}

static void record_instant(struct cluster *c)
{
	add_instant(c->context, c->now_us);
}

void compare_run(struct workload *workload, struct workload *other)
{
	struct instants instants = {0};
	bool always_plans = workload->fair_share;

	for (uint32_t i = 0; i < workload->count; i++)
		always_plans |= !workload->jobs[i].limit_us;
	cluster_run(&(struct cluster){.workload = workload,
				      .observe = always_plans ? record_instant : NULL,
				      .context = &instants,
				      .always_plans = always_plans});
	add_instant(&instants, NEVER);
	if (other->count > 0)
		cluster_run(&(struct cluster){.workload = other,
					      .always_plans = always_plans,
					      .extra_events_us = instants.times_us});
	free(instants.times_us);
}

struct workload compare_run_without(struct workload *workload, job_filter *is_left_out)
{
	struct workload rest = workload_copy(workload), result = workload_copy(workload);

	rest.count = 0;
	for (uint32_t i = 0; i < workload->count; i++)
		if (!is_left_out(workload, &workload->jobs[i]))
			rest.jobs[rest.count++] = workload->jobs[i];
	compare_run(workload, &rest);
	for (uint32_t i = 0, next = 0; i < workload->count; i++)
		if (is_left_out(workload, &workload->jobs[i]))
			result.jobs[i].start_us = NEVER;
		else
			result.jobs[i] = rest.jobs[next++];
	free(rest.jobs);
	return result;
}

/* Elements that start together are interchangeable. `arrays` tells which jobs are elements. */
static uint32_t workers_of(const struct workload *run, const struct workload *arrays,
			   uint32_t index)
{
	const uint32_t array = arrays->jobs[index].array;
	uint32_t workers = run->jobs[index].workers;

	for (uint32_t i = 0; array && i < run->count; i++)
		if (arrays->jobs[i].array == array &&
		    run->jobs[i].start_us == run->jobs[index].start_us)
			workers |= run->jobs[i].workers;
	return workers;
}

void compare_expect_same(const struct workload *workload, const struct workload *other,
			 const char *difference)
{
	for (uint32_t i = 0; i < workload->count; i++) {
		const struct workload_job *job = &workload->jobs[i], *was = &other->jobs[i];

		if (was->start_us != NEVER &&
		    (job->start_us != was->start_us ||
		     workers_of(workload, workload, i) != workers_of(other, workload, i)))
			errx(1,
			     "job %u starts at %.3f s on the workers %#x, but %s at %.3f s on %#x",
			     i, seconds(job->start_us), workers_of(workload, workload, i),
			     difference, seconds(was->start_us), workers_of(other, workload, i));
	}
}
