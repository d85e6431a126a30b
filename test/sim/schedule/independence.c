/* Jobs that share no worker and no limit never keep each other from a reservation or a preemption. */
#include <stdlib.h>

#include "test/sim/schedule/check.h"
#include "test/sim/schedule/compare.h"
#include "test/sim/schedule/deadlines.h"
#include "test/sim/schedule/random.h"
#include "test/sim/schedule/room.h"

/* The jobs under test have a group to themselves, because a group's workers take turns. */
#define OWN_GROUP 1u
#define BACKLOG   16u

/* Other jobs, which are older and of no lower priority, wait for the workers outside the group. */
static struct workload draw_parts(struct rng *rng, struct job_mix mix, bool shares_owners)
{
	struct workload workload = random_cluster(rng);
	struct job_mix others = random_mix(rng);
	const uint32_t all = (1u << workload.workers) - 1;
	const uint32_t own = (uint32_t)rng_between(rng, 1, all - 1);

	workload.groups[0].max_active = 0;
	workload.groups[OWN_GROUP].members = own;
	mix.group = OWN_GROUP;
	mix.owners = (uint32_t)rng_between(rng, 1, RANDOM_OWNERS / 2);
	others.workers = all & ~own;
	others.first_owner = shares_owners ? 0 : RANDOM_OWNERS / 2;
	others.lowest_priority = random_percent(rng, 50) ? mix.priorities - 1 : mix.priorities;
	others.to_us = LONGEST_US / 4;
	for (uint32_t i = 0; i < mix.owners && shares_owners; i++)
		workload.limits[i] = (struct amounts){{0}};
	random_add_jobs(rng, &workload, &others, BACKLOG + random_job_count(rng));
	random_add_jobs(rng, &workload, &mix, (uint32_t)rng_between(rng, 8, 40));
	return workload;
}

static struct workload draw_shared_owners(struct rng *rng)
{
	return draw_parts(rng, random_mix(rng), true);
}

static bool first_job_ignores_backlog(struct workload *workload)
{
	return deadlines_check(workload).most_ahead > BACKLOG;
}

/* An owner's turn, use and estimate depend on all of that owner's jobs, and a new owner's estimate
 * on everyone's. The parts therefore have separate owners, and the jobs under test have timeouts. */
static struct workload draw_separate_owners(struct rng *rng)
{
	struct job_mix mix = random_mix(rng);

	mix.untimed_percent = 0;
	struct workload workload = draw_parts(rng, mix, false);

	compare_prepare(&workload);
	return workload;
}

static bool is_other(const struct workload *workload, const struct workload_job *job)
{
	(void)workload;
	return job->group != OWN_GROUP;
}

static bool parts_are_separate(const struct workload *workload)
{
	uint64_t needs[2] = {0}, owners[2] = {0};

	for (const struct workload_job *job = workload->jobs;
	     job < workload->jobs + workload->count; job++) {
		needs[is_other(workload, job)] |= room_needs(workload, job);
		owners[is_other(workload, job)] |= 1u << job->owner;
	}
	return !(needs[0] & needs[1]) && !(owners[0] & owners[1]);
}

/* The precondition is that a job under test waited, and started while the backlog was still there. */
static bool backlog_changes_nothing(struct workload *workload)
{
	bool has_waited = false;

	if (!parts_are_separate(workload))
		return false;
	struct workload alone = compare_run_without(workload, is_other);

	compare_expect_same(workload, &alone, "without the other workers' jobs");
	free(alone.jobs);
	for (const struct workload_job *job = workload->jobs;
	     job < workload->jobs + workload->count; job++) {
		uint32_t ahead = 0;

		if (is_other(workload, job) || job->start_us == job->submit_us)
			continue;
		for (const struct workload_job *other = workload->jobs; other < job; other++)
			ahead += is_other(workload, other) && other->start_us > job->start_us;
		has_waited |= ahead > BACKLOG;
	}
	return has_waited;
}

const struct check independence_checks[] = {
	{"independence.first", 60, draw_shared_owners, first_job_ignores_backlog},
	{"independence.same", 60, draw_separate_owners, backlog_changes_nothing},
	{0},
};
