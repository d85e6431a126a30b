/* Every job that fits the cluster starts in bounded time, and endless jobs keep no room idle. */
#include <err.h>
#include <sys/param.h>

#include "test/sim/schedule/check.h"
#include "test/sim/schedule/cluster.h"
#include "test/sim/schedule/random.h"

#define LARGE_JOBS    3u
#define STREAM_OWNERS 2u
/* Each large job, and a job of each other owner, may go first. Without timeouts it takes up to three
 * times the longest run to make room for one, and it then runs itself. */
#define WAIT_MAX_US ((LARGE_JOBS + STREAM_OWNERS) * 4 * LONGEST_US)
/* The jobs that are checked are submitted by then, before a long queue has formed. */
#define EARLY_US LONGEST_US

/* Small jobs, a little faster than the slots can run them. */
static void add_stream(struct rng *rng, struct workload *workload, struct job_mix mix)
{
	uint32_t slots = 0;

	for (uint32_t i = 0; i < workload->workers; i++)
		slots += workload->kinds[i].of[SLOTS];
	mix.owners = STREAM_OWNERS;
	mix.is_pinned = false;
	for (uint64_t time_us = 0; time_us < workload->until_us;
	     time_us += LONGEST_US / 3 / slots) {
		struct workload_job job = random_job(rng, workload, &mix);

		workload_add(workload, (struct workload_job){.submit_us = time_us / 1000 * 1000,
							     .run_us = job.run_us,
							     .limit_us = job.limit_us,
							     .nodes = 1,
							     .cores = MIN(job.cores, 1),
							     .steps = job.steps,
							     .owner = job.owner,
							     .priority = job.priority,
							     .preemptible = job.preemptible});
	}
}

static void add_endless_job(struct rng *rng, struct workload *workload, const struct job_mix *mix,
			    uint32_t excluded)
{
	struct workload_job job = {.run_us = NEVER, .nodes = 1, .cores = 1, .excluded = excluded};

	job.submit_us = random_time_us(rng, mix, 0, EARLY_US);
	job.owner = random_percent(rng, 50) ? RANDOM_OWNERS : 0;
	job.priority = mix->priorities - 1;
	workload_add(workload, job);
}

/* Jobs of any size at the highest priority, among an endless stream of small ones. */
static struct workload draw_stream(struct rng *rng)
{
	struct workload workload = random_cluster(rng);
	struct job_mix mix = random_mix(rng);

	workload.until_us = EARLY_US + WAIT_MAX_US + SECOND_US;
	mix.priorities = (uint32_t)rng_between(rng, 1, 2);
	mix.untimed_percent = 50 * (uint32_t)rng_below(rng, 3);
	add_stream(rng, &workload, mix);
	if (random_percent(rng, 40))
		add_endless_job(rng, &workload, &mix, 0);
	mix.preemptible_percent = 0;
	mix.from_us = EARLY_US / 2;
	mix.to_us = EARLY_US;
	for (uint32_t i = 0; i < LARGE_JOBS; i++) {
		struct workload_job job;

		if (workload.fair_share) { /* less use counts as a higher priority */
			mix.first_owner = STREAM_OWNERS + i;
			mix.owners = 1;
		}
		do
			job = random_job(rng, &workload, &mix);
		while (job.nodes == 1 && !job.exclusive && job.cores <= 1);
		job.priority = mix.priorities - 1;
		workload_add(&workload, job);
	}
	return workload;
}

static uint32_t highest_priority(const struct workload *workload)
{
	uint32_t priority = 0;

	for (uint32_t i = 0; i < workload->count; i++)
		priority = MAX(priority, workload->jobs[i].priority);
	return priority;
}

static bool is_large(const struct workload_job *job)
{
	return job->nodes > 1 || job->exclusive || job->cores > 1;
}

static void check_waits(struct cluster *c)
{
	const uint32_t *priority = c->context;

	c->is_finished = c->now_us > EARLY_US;
	for (uint32_t i = 0; i < c->submitted && c->workload->jobs[i].submit_us <= EARLY_US; i++) {
		const struct workload_job *job = &c->workload->jobs[i];

		if (job->start_us != NEVER || job->priority < *priority || !is_large(job) ||
		    (c->workload->fair_share && job->owner < STREAM_OWNERS) ||
		    !room_fits_eventually(c->workload, &c->running, job))
			continue;
		if (c->now_us > job->submit_us + WAIT_MAX_US)
			errx(1, "job %u still waits at %.3f s", i, seconds(c->now_us));
		c->is_finished = false;
	}
}

/* The precondition is that a later job passed a large one. */
static bool large_jobs_start(struct workload *workload)
{
	uint32_t priority = highest_priority(workload);
	uint64_t last_large_us = 0;
	bool was_passed = false;

	cluster_run(&(struct cluster){
		.workload = workload, .observe = check_waits, .context = &priority});
	for (const struct workload_job *job = workload->jobs;
	     job < workload->jobs + workload->count; job++)
		if (is_large(job) && job->start_us != NEVER)
			last_large_us = MAX(last_large_us, job->start_us);
		else if (!job->preemptible)
			was_passed |= job->start_us < last_large_us;
	return was_passed;
}

/* Endless jobs on some or all workers, jobs of any priority that wait for them, and later ones. */
static struct workload draw_endless(struct rng *rng)
{
	struct workload workload = random_cluster(rng);
	struct job_mix mix = random_mix(rng);
	const uint32_t all = (1u << workload.workers) - 1;
	const uint32_t occupied =
		random_percent(rng, 30) ? all : (uint32_t)rng_between(rng, 1, all);

	workload.until_us = 40 * LONGEST_US;
	workload.long_running_after_s = LONGEST_US / SECOND_US;
	for (uint32_t i = 0; i < workload.workers; i++)
		if (occupied & 1u << i)
			add_endless_job(rng, &workload, &mix, all & ~(1u << i));
	mix.to_us = 2 * LONGEST_US;
	random_add_jobs(rng, &workload, &mix, random_job_count(rng));
	mix.to_us = workload.until_us;
	random_add_jobs(rng, &workload, &mix, 30);
	return workload;
}

struct idling {
	uint64_t since_us; /* or NEVER */
	uint32_t job;      /* that could have started since then */
	bool was_passed;   /* a job started beside a higher one that waits for an endless job */
};

/* An overdue job is expected to last as long again as it is overdue. A job that waits for it holds its
 * room against others until that exceeds both their timeouts, and its own earlier wait. */
static uint64_t holds_end_us(const struct cluster *c)
{
	uint64_t latest_us = 0;

	for (uint32_t i = 0; i < c->running.count; i++)
		if (c->running.items[i].job->run_us == NEVER)
			latest_us = MAX(latest_us, c->running.items[i].start_us);
	return 2 * latest_us + 3 * LONGEST_US;
}

static bool waits(const struct workload_job *job)
{
	return job->start_us == NEVER && !job->preemptible;
}

/* The workers and limits that may be held for a start that can happen: those of the jobs that wait
 * only for jobs that end, and those of their competitors, whose starts may then be planned too. */
static uint64_t find_held(const struct cluster *c)
{
	uint64_t held = 0, before;

	do {
		before = held;
		for (uint32_t i = 0; i < c->submitted; i++) {
			const struct workload_job *job = &c->workload->jobs[i];
			const uint64_t needs = waits(job) ? room_needs(c->workload, job) : 0;

			if ((needs & ~held) &&
			    room_fits_eventually(c->workload, &c->running, job) &&
			    ((needs & held) ||
			     !room_fits_at(c->workload, &c->running, job, c->now_us)))
				held |= needs;
		}
	} while (held != before);
	return held;
}

static bool passes_blocked_job(const struct cluster *c, const struct workload_job *started)
{
	for (const struct workload_job *job = c->workload->jobs; job < started; job++)
		if (waits(job) && job->priority >= started->priority &&
		    (room_eligible(c->workload, job) & started->workers) &&
		    !room_fits_eventually(c->workload, &c->running, job))
			return true;
	return false;
}

static void check_idling(struct cluster *c)
{
	struct idling *idling = c->context;
	uint32_t idle_job = UINT32_MAX;

	if (idling->since_us != NEVER && c->now_us > idling->since_us + c->workload->exit_us)
		errx(1,
		     "job %u fits at %.3f s and would delay no job that can start, but waits until "
		     "%.3f s",
		     idling->job, seconds(idling->since_us), seconds(c->now_us));
	if (c->now_us < holds_end_us(c)) {
		idling->since_us = NEVER;
		return;
	}
	const uint64_t held = find_held(c);
	bool has_started = false;

	for (uint32_t i = 0; i < c->submitted; i++) {
		const struct workload_job *job = &c->workload->jobs[i];

		if (job->start_us == c->now_us && !job->preemptible) {
			has_started = true;
			idling->was_passed = idling->was_passed || passes_blocked_job(c, job);
		} else if (idle_job == UINT32_MAX && waits(job) &&
			   !(room_needs(c->workload, job) & held) &&
			   room_fits_at(c->workload, &c->running, job, c->now_us)) {
			idle_job = i;
		}
	}
	if (idle_job == UINT32_MAX)
		idling->since_us = NEVER;
	else if (idling->since_us == NEVER || idle_job != idling->job || has_started)
		idling->since_us = c->now_us;
	idling->job = idle_job;
}

static bool no_room_stays_idle(struct workload *workload)
{
	struct idling idling = {.since_us = NEVER};

	cluster_run(&(struct cluster){
		.workload = workload, .observe = check_idling, .context = &idling});
	return idling.was_passed;
}

const struct check starvation_checks[] = {
	{"starvation.wait", 100, draw_stream, large_jobs_start},
	{"starvation.idle", 100, draw_endless, no_room_stays_idle},
	{0},
};
