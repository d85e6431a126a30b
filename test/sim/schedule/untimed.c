/* The queue's rules hold for jobs without timeouts, which are the default. */
#include <err.h>
#include <stdlib.h>

#include "core/base/must.h"
#include "test/sim/schedule/check.h"
#include "test/sim/schedule/cluster.h"
#include "test/sim/schedule/random.h"

#define URGENT_JOBS_MAX 3u

static struct job_mix untimed_mix(struct rng *rng)
{
	struct job_mix mix = random_mix(rng);

	mix.untimed_percent = 100;
	mix.preemptible_percent = 0;
	return mix;
}

/* --- A lower priority never takes a higher one's room --- */

/* Each urgent job has a priority of its own, and no choice of workers. */
static struct workload draw_urgent_jobs(struct rng *rng)
{
	struct workload workload = random_cluster(rng);
	struct job_mix mix = untimed_mix(rng);
	const uint32_t urgent_jobs = (uint32_t)rng_between(rng, 1, URGENT_JOBS_MAX);

	mix.priorities = 1;
	mix.to_us = LONGEST_US / rng_between(rng, 1, 4); /* often before any job has ended */
	random_add_jobs(rng, &workload, &mix, random_job_count(rng));
	mix.is_pinned = true;
	mix.steps_percent = 0;
	mix.from_us = mix.to_us / 2;
	for (mix.lowest_priority = 1; mix.lowest_priority <= urgent_jobs; mix.lowest_priority++)
		workload_add(&workload, random_job(rng, &workload, &mix));
	return workload;
}

struct most_urgent {
	const struct workload_job *job; /* of those that wait, or NULL */
	uint64_t since_us;
	bool has_kept_room; /* a lower job waited although it fitted */
};

static const struct workload_job *find_most_urgent(const struct cluster *c)
{
	const struct workload_job *found = NULL;

	for (uint32_t i = 0; i < c->submitted; i++) {
		const struct workload_job *job = &c->workload->jobs[i];

		if (job->start_us == NEVER && job->priority > (found ? found->priority : 0))
			found = job;
	}
	return found;
}

/* Those of a lower priority that have started since it became the most urgent. */
static bool fits_without_later_jobs(const struct cluster *c, const struct most_urgent *urgent)
{
	struct tasks earlier = {.items = must_calloc(c->running.count + 1, sizeof(struct task))};

	for (uint32_t i = 0; i < c->running.count; i++) {
		const struct workload_job *job = c->running.items[i].job;

		if (job->start_us <= urgent->since_us || job->priority > urgent->job->priority)
			earlier.items[earlier.count++] = c->running.items[i];
	}
	const bool fits = room_fits_at(c->workload, &earlier, urgent->job, c->now_us);

	free(earlier.items);
	return fits;
}

static bool waits_beside_room(const struct cluster *c, const struct workload_job *job)
{
	return job->start_us == NEVER && room_fits_at(c->workload, &c->running, job, c->now_us);
}

static void check_most_urgent(struct cluster *c)
{
	struct most_urgent *urgent = c->context;
	const struct workload_job *job = find_most_urgent(c);

	if (job != urgent->job) {
		urgent->job = job;
		urgent->since_us = c->now_us;
	}
	if (!job || waits_beside_room(c, job))
		return;
	if (fits_without_later_jobs(c, urgent))
		errx(1, "at %.3f s, lower jobs that started after %.3f s have the room of job %td",
		     seconds(c->now_us), seconds(urgent->since_us), job - c->workload->jobs);
	for (uint32_t i = 0; i < c->submitted && !urgent->has_kept_room; i++)
		urgent->has_kept_room = waits_beside_room(c, &c->workload->jobs[i]);
}

static bool urgent_jobs_keep_their_room(struct workload *workload)
{
	struct most_urgent urgent = {0};

	cluster_run(&(struct cluster){
		.workload = workload, .observe = check_most_urgent, .context = &urgent});
	return urgent.has_kept_room;
}

/* --- Equal jobs at their limit keep only the room that they use --- */

#define URGENT_OWNER       0u
#define THROTTLED_PRIORITY 1u

/* The urgent jobs come first, and so reach their limit at once. The others are equal too. */
static struct workload draw_throttled_jobs(struct rng *rng)
{
	const uint32_t workers = (uint32_t)rng_between(rng, 1, 3);
	struct workload workload = workload_uniform(workers, 4);
	const struct job_mix mix = untimed_mix(rng);
	const uint32_t limit = (uint32_t)rng_between(rng, 1, workers + 1);
	struct workload_job urgent = {
		.nodes = 1, .owner = URGENT_OWNER, .priority = THROTTLED_PRIORITY};
	struct workload_job other = {.nodes = 1, .owner = URGENT_OWNER + 1, .submit_us = SECOND_US};

	urgent.cores = (uint32_t)rng_between(rng, 0, 2);
	other.cores = (uint32_t)rng_between(rng, 0, 1);
	urgent.array = random_percent(rng, 70);
	if (urgent.array && random_percent(rng, 50))
		urgent.max_parallel = limit;
	else if (urgent.cores > 0 && random_percent(rng, 50))
		workload.limits[URGENT_OWNER].of[CORES] = limit * urgent.cores;
	else
		workload.limits[URGENT_OWNER].of[SLOTS] = limit;
	for (uint32_t i = 0; i < 20; i++) {
		urgent.run_us = random_time_us(rng, &mix, COARSE_GRAIN_US, LONGEST_US);
		workload_add(&workload, urgent);
	}
	for (uint32_t i = 0; i < 60; i++) {
		other.run_us = random_time_us(rng, &mix, COARSE_GRAIN_US, LONGEST_US);
		workload_add(&workload, other);
	}
	return workload;
}

static void check_no_room_is_idle(struct cluster *c)
{
	for (uint32_t i = 0; i < c->submitted; i++)
		if (waits_beside_room(c, &c->workload->jobs[i]))
			errx(1, "job %u waits beside free room at %.3f s", i, seconds(c->now_us));
}

static bool throttled_jobs_keep_no_room(struct workload *workload)
{
	struct workload alone = workload_copy(workload);

	while (alone.count > 0 && alone.jobs[alone.count - 1].owner != URGENT_OWNER)
		alone.count--;
	cluster_run(&(struct cluster){.workload = workload, .observe = check_no_room_is_idle});
	if (alone.count > 0)
		cluster_run(&(struct cluster){.workload = &alone});
	for (uint32_t i = 0; i < alone.count; i++)
		if (alone.jobs[i].start_us != workload->jobs[i].start_us)
			errx(1, "a lower priority delays job %u", i);
	free(alone.jobs);
	return alone.count < workload->count;
}

/* --- Owners take turns in backfilling --- */

/* Each worker's only GPU is taken, and a further GPU job waits. The others differ only in their owners,
 * and each owner's jobs have a typical length. */
static struct workload draw_sweeps(struct rng *rng)
{
	const uint32_t workers = (uint32_t)rng_between(rng, 1, 3);
	struct workload workload = workload_uniform(workers, (uint32_t)rng_between(rng, 2, 4));
	struct job_mix mix = untimed_mix(rng);
	const uint32_t owners = (uint32_t)rng_between(rng, 2, RANDOM_OWNERS);
	struct workload_job gpu_job = {
		.run_us = 40 * LONGEST_US, .nodes = 1, .gpus = 1, .owner = RANDOM_OWNERS};

	/* Behind an overdue job, the next ones count as first too, and so are not backfilled. */
	gpu_job.limit_us = random_percent(rng, 75) ? gpu_job.run_us : 0;
	for (uint32_t i = 0; i < workers; i++)
		workload.kinds[i].of[GPUS] = 1;
	for (uint32_t i = 0; i <= workers; i++)
		workload_add(&workload, gpu_job);
	mix.ends_early = false;
	for (uint32_t owner = 0; owner < owners; owner++) {
		struct workload_job job = {.nodes = 1, .owner = owner};

		job.submit_us = random_time_us(rng, &mix, mix.grain_us, LONGEST_US);
		job.run_us = random_time_us(rng, &mix, COARSE_GRAIN_US, LONGEST_US);
		job.array = random_percent(rng, 50) ? workload.count + 1 : 0;
		for (uint64_t left = rng_between(rng, 5, 20); left > 0; left--)
			workload_add(&workload, job);
	}
	return workload;
}

static bool owner_starts_between(const struct workload *workload, uint32_t owner, uint64_t from_us,
				 uint64_t to_us)
{
	for (const struct workload_job *job = workload->jobs;
	     job < workload->jobs + workload->count; job++)
		if (job->owner == owner && from_us <= job->start_us && job->start_us <= to_us)
			return true;
	return false;
}

/* Returns whether another owner's job waited from before the first start until after the second. */
static bool check_two_turns(const struct workload *workload, const struct workload_job *first,
			    const struct workload_job *second)
{
	bool has_waited = false;

	for (const struct workload_job *job = workload->jobs;
	     job < workload->jobs + workload->count; job++) {
		if (job->gpus || job->owner == first->owner || job->submit_us >= first->start_us ||
		    job->start_us <= second->start_us)
			continue;
		if (!owner_starts_between(workload, job->owner, first->start_us, second->start_us))
			errx(1, "owner %u starts jobs at %.3f s and %.3f s, and owner %u none",
			     first->owner, seconds(first->start_us), seconds(second->start_us),
			     job->owner);
		has_waited = true;
	}
	return has_waited;
}

static bool owners_take_turns(struct workload *workload)
{
	const struct workload_job *previous[RANDOM_OWNERS] = {0};
	bool has_competed = false;

	cluster_run(&(struct cluster){.workload = workload});
	for (const struct workload_job *job = workload->jobs;
	     job < workload->jobs + workload->count; job++) {
		if (job->gpus)
			continue;
		if (previous[job->owner])
			has_competed |= check_two_turns(workload, previous[job->owner], job);
		previous[job->owner] = job;
	}
	return has_competed;
}

/* --- A window does not trust an estimate that running jobs have outlasted --- */

static struct workload draw_window(struct rng *rng)
{
	struct workload workload = random_cluster(rng);
	struct job_mix mix = untimed_mix(rng);

	mix.steps_percent = 0;
	mix.owners = (uint32_t)rng_between(rng, 1, 2);
	workload.windows[0].start_us = random_time_us(rng, &mix, LONGEST_US / 2, mix.to_us);
	workload.windows[0].end_us = workload.windows[0].start_us + LONGEST_US;
	random_add_jobs(rng, &workload, &mix, random_job_count(rng));
	return workload;
}

static bool owner_has_run_for_longer(const struct cluster *c, uint32_t owner, uint64_t time_us)
{
	for (uint32_t i = 0; i < c->running.count; i++)
		if (c->running.items[i].job->owner == owner &&
		    c->now_us - c->running.items[i].start_us > time_us)
			return true;
	return false;
}

static void check_starts_before_window(struct cluster *c)
{
	const uint64_t window_us = c->workload->windows[0].start_us;
	bool *has_held = c->context;

	c->is_finished = c->now_us >= window_us;
	for (uint32_t i = 0; i < c->submitted && !c->is_finished; i++) {
		const struct workload_job *job = &c->workload->jobs[i];

		if (!owner_has_run_for_longer(c, job->owner, window_us - c->now_us))
			continue;
		if (job->start_us == c->now_us)
			errx(1, "job %u starts at %.3f s, too close to the window", i,
			     seconds(c->now_us));
		*has_held |= waits_beside_room(c, job);
	}
}

static bool running_jobs_correct_estimates(struct workload *workload)
{
	bool has_held = false;

	cluster_run(&(struct cluster){
		.workload = workload, .observe = check_starts_before_window, .context = &has_held});
	return has_held;
}

const struct check untimed_checks[] = {
	{"untimed.priority", 100, draw_urgent_jobs, urgent_jobs_keep_their_room},
	{"untimed.throttled", 60, draw_throttled_jobs, throttled_jobs_keep_no_room},
	{"untimed.turns", 40, draw_sweeps, owners_take_turns},
	{"untimed.window", 60, draw_window, running_jobs_correct_estimates},
	{0},
};
