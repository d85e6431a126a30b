/* Leaving out a plan changes no start. The linker puts this file between the director and
 * trivial_plan.c, so that a second run can make every plan. */
#include <stdlib.h>

#include "sched/director/placement/trivial_plan.h"
#include "test/sim/schedule/check.h"
#include "test/sim/schedule/cluster.h"
#include "test/sim/schedule/compare.h"
#include "test/sim/schedule/random.h"

typedef struct trivial_plan plan_finder(const struct plan_request *request);

plan_finder __real_trivial_plan_find, __real_trivial_plan_find_for_one;
plan_finder __wrap_trivial_plan_find, __wrap_trivial_plan_find_for_one;

static bool makes_every_plan;
static uint32_t starts_from_queue; /* without a plan, while other jobs waited */

struct trivial_plan __wrap_trivial_plan_find(const struct plan_request *request)
{
	if (makes_every_plan)
		return (struct trivial_plan){.kind = TRIVIAL_PLAN_UNKNOWN};
	const struct trivial_plan plan = __real_trivial_plan_find(request);

	starts_from_queue += plan.kind == TRIVIAL_PLAN_ONE_START;
	return plan;
}

struct trivial_plan __wrap_trivial_plan_find_for_one(const struct plan_request *request)
{
	if (makes_every_plan)
		return (struct trivial_plan){.kind = TRIVIAL_PLAN_UNKNOWN};
	return __real_trivial_plan_find_for_one(request);
}

/* Most jobs are made simple, because one waiting multi-node job causes a plan at each change. */
static struct workload draw_simple_jobs(struct rng *rng)
{
	struct workload workload = random_cluster(rng);
	struct job_mix mix = random_mix(rng);
	const uint32_t count = random_job_count(rng);
	const uint32_t complex_percent = random_percent(rng, 50) ? 0 : 10;
	const bool is_unconstrained = random_percent(rng, 50);

	mix.is_pinned = false;
	while (workload.count < count) {
		struct workload_job job = random_job(rng, &workload, &mix);

		if (!random_percent(rng, complex_percent)) {
			job.nodes = 1;
			job.exclusive = job.preemptible = false;
		}
		if (is_unconstrained)
			job.excluded = job.gpus = 0;
		random_add_copies(rng, &workload, &mix, job, random_percent(rng, 20) ? 4 : 1);
	}
	return workload;
}

static bool starts_are_those_of_a_plan(struct workload *workload)
{
	struct workload planned = workload_copy(workload);

	starts_from_queue = 0;
	cluster_run(&(struct cluster){.workload = workload});
	makes_every_plan = true;
	cluster_run(&(struct cluster){.workload = &planned});
	makes_every_plan = false;
	compare_expect_same(workload, &planned, "with every plan");
	free(planned.jobs);
	return starts_from_queue > 0;
}

const struct check trivial_checks[] = {
	{"trivial.same", 300, draw_simple_jobs, starts_are_those_of_a_plan},
	{0},
};
