/* The rule of shortage_rule.h. */
#include "sched/worker/keeper/shortage_rule.h"

#include "core/base/minmax.h"
#include "core/base/must.h"

#define NO_JOB UINT32_MAX
/* A job is stopped in place of the fastest grower only if it grows at least a quarter as fast. */
#define SUBSTITUTE_DIVISOR 4u
/* Up to this part of the total, what other programs hold is taken to be the worker's own need. */
#define OVERHEAD_DIVISOR 8u

struct totals {
	uint64_t held, growth;
	uint32_t fastest;
};

static bool explains(uint64_t part, uint64_t whole)
{
	return part > 0 && part >= whole - whole / 3;
}

static bool is_most_of(uint64_t part, uint64_t whole)
{
	return part >= whole - whole / 5 * 2;
}

static struct totals add_up(const struct shortage_job *jobs, uint32_t count)
{
	struct totals totals = {0};

	for (uint32_t i = 0; i < count; i++) {
		totals.held += jobs[i].held;
		totals.growth += jobs[i].growth;
		if (jobs[i].growth > jobs[totals.fastest].growth)
			totals.fastest = i;
	}
	return totals;
}

bool shortage_honours(uint64_t reserved, uint64_t total, uint64_t held_by_others)
{
	return reserved != 0 &&
	       reserved <= total - min_u64(held_by_others, total / OVERHEAD_DIVISOR);
}

bool shortage_is_from_job(const struct shortage *shortage, const struct shortage_job *jobs,
			  uint32_t count, uint32_t index)
{
	must(index < count);
	const struct totals totals = add_up(jobs, count);
	const struct shortage_job *job = &jobs[index];

	return !job->is_reserved && explains(job->growth, shortage->lost) &&
	       explains(job->growth, totals.growth) &&
	       is_most_of(job->held, totals.held + shortage->held_by_others);
}

static bool harms_others(const struct shortage *shortage, const struct shortage_job *jobs,
			 uint32_t count, uint32_t index)
{
	for (uint32_t i = 0; i < count; i++)
		if (i != index && jobs[i].is_exposed)
			return true;
	return shortage->harms_worker || (shortage->stalls_worker && !jobs[index].is_reserved);
}

static bool is_repeatable_grower(const struct shortage_job *job, uint64_t min_growth)
{
	return !job->is_reserved && !job->runs_once && job->growth > min_growth;
}

static uint32_t find_fastest_repeatable(const struct shortage_job *jobs, uint32_t count,
					uint64_t min_growth)
{
	uint32_t found = NO_JOB;

	for (uint32_t i = 0; i < count; i++) {
		if (!is_repeatable_grower(&jobs[i], min_growth))
			continue;
		if (found == NO_JOB || jobs[i].growth > jobs[found].growth)
			found = i;
	}
	return found;
}

static uint32_t find_largest_unreserved(const struct shortage_job *jobs, uint32_t count,
					uint64_t min_held)
{
	uint32_t found = NO_JOB;

	for (uint32_t i = 0; i < count; i++) {
		if (jobs[i].is_reserved || jobs[i].held < min_held)
			continue;
		if (found == NO_JOB || jobs[i].held > jobs[found].held)
			found = i;
	}
	return found;
}

static uint32_t choose_job_to_requeue(const struct shortage *shortage,
				      const struct shortage_job *jobs, uint32_t count,
				      uint32_t fastest)
{
	uint32_t chosen =
		find_fastest_repeatable(jobs, count, jobs[fastest].growth / SUBSTITUTE_DIVISOR);

	/* A job that grows into its reservation gets the room from one that has none. */
	if (chosen == NO_JOB && jobs[fastest].is_reserved)
		chosen = find_largest_unreserved(jobs, count, shortage->margin);
	return chosen == NO_JOB ? fastest : chosen;
}

struct shortage_decision shortage_decide(const struct shortage *shortage,
					 const struct shortage_job *jobs, uint32_t count)
{
	const struct shortage_decision wait = {.action = SHORTAGE_WAIT};
	const struct totals totals = add_up(jobs, count);

	if (!explains(totals.growth, shortage->lost) || totals.held < shortage->margin)
		return wait;
	/* If the worker ends, so does the job that would have been spared. */
	if (totals.held < shortage->held_by_others && !shortage->harms_worker)
		return wait;
	if (shortage_is_from_job(shortage, jobs, count, totals.fastest)) {
		if (!harms_others(shortage, jobs, count, totals.fastest))
			return wait;
		return (struct shortage_decision){SHORTAGE_FAIL, totals.fastest};
	}
	const uint32_t chosen = choose_job_to_requeue(shortage, jobs, count, totals.fastest);
	const bool has_neighbours = totals.held - jobs[chosen].held >= shortage->margin;
	const bool is_cheap_to_stop = !jobs[chosen].runs_once && !jobs[chosen].is_reserved;

	if ((has_neighbours && is_cheap_to_stop) || harms_others(shortage, jobs, count, chosen))
		return (struct shortage_decision){SHORTAGE_REQUEUE, chosen};
	return wait;
}

bool shortage_prefer_growers(const struct shortage *shortage, const struct shortage_job *jobs,
			     uint32_t count, bool *is_preferred)
{
	const struct totals totals = add_up(jobs, count);

	if (!explains(totals.growth, shortage->lost) || totals.held < shortage->held_by_others)
		return false;
	const struct shortage_job *fastest = &jobs[totals.fastest];
	const uint64_t min_growth = fastest->growth / SUBSTITUTE_DIVISOR;

	if (totals.held - fastest->held < shortage->margin)
		return false; /* there is no neighbour to protect */
	for (uint32_t i = 0; i < count; i++)
		is_preferred[i] = is_repeatable_grower(&jobs[i], min_growth);
	if (find_fastest_repeatable(jobs, count, min_growth) != NO_JOB)
		return true;
	is_preferred[totals.fastest] = !fastest->is_reserved;
	return !fastest->is_reserved;
}
