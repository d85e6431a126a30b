/* A maintenance window keeps its workers free, and holds no job that ends before it. */
#include "test/sim/schedule/windows.h"

#include <err.h>
#include <stdlib.h>
#include <sys/param.h>

#include "test/sim/schedule/check.h"
#include "test/sim/schedule/cluster.h"
#include "test/sim/schedule/compare.h"

/* Jobs that are longer than the time until a distant window have owners of their own. */
#define FIRST_LONG_OWNER (RANDOM_OWNERS / 2)

static struct workload_window random_window(struct rng *rng, const struct workload *workload,
					    const struct job_mix *mix)
{
	struct workload_window window = {
		.start_us = random_time_us(rng, mix, mix->grain_us, mix->to_us + 2 * LONGEST_US)};

	window.end_us = window.start_us + random_time_us(rng, mix, mix->grain_us, 2 * LONGEST_US);
	if (random_percent(rng, 60))
		window.workers = (uint32_t)rng_between(rng, 1, (1u << workload->workers) - 1);
	return window;
}

void windows_add_random(struct rng *rng, struct workload *workload, const struct job_mix *mix)
{
	const uint32_t count = (uint32_t)rng_between(rng, 1, WORKLOAD_WINDOWS_MAX);

	for (uint32_t i = 0; i < count; i++)
		workload->windows[i] = random_window(rng, workload, mix);
}

static bool has_worker(const struct workload_window *window, uint32_t worker)
{
	return window->workers == 0 || window->workers >> worker & 1;
}

/* --- No job starts in a window, and none with a timeout runs in one --- */

static struct workload draw_any(struct rng *rng)
{
	struct workload workload = random_cluster(rng);
	const struct job_mix mix = random_mix(rng);

	windows_add_random(rng, &workload, &mix);
	random_add_jobs(rng, &workload, &mix, random_job_count(rng));
	return workload;
}

struct watch {
	uint64_t due_us; /* by then a running task must have ended, or have been stopped */
	bool has_held;
};

static void watch_task(struct cluster *c, const struct task *task,
		       const struct workload_window *window)
{
	struct watch *watch = c->context;
	const ptrdiff_t job = task->job - c->workload->jobs;

	if (task->job->start_us >= window->start_us)
		errx(1, "job %td starts in a window at %.3f s", job, seconds(task->start_us));
	if (task->was_killed || (!task->job->limit_us && !task->job->preemptible))
		return;
	if (c->now_us >= window->start_us)
		errx(1, "job %td runs in a window at %.3f s", job, seconds(c->now_us));
	watch->due_us = MIN(watch->due_us, window->start_us);
}

static void watch_windows(struct cluster *c)
{
	struct watch *watch = c->context;

	if (c->now_us > watch->due_us)
		errx(1, "a job has run into the window at %.3f s", seconds(watch->due_us));
	watch->due_us = NEVER;
	for (uint32_t k = 0; k < WORKLOAD_WINDOWS_MAX; k++) {
		const struct workload_window *window = &c->workload->windows[k];

		for (uint32_t i = 0; i < c->running.count && c->now_us < window->end_us; i++)
			if (has_worker(window, c->running.items[i].worker))
				watch_task(c, &c->running.items[i], window);
		for (uint32_t i = 0; i < c->submitted && c->now_us == window->end_us; i++)
			watch->has_held |= c->workload->jobs[i].start_us == c->now_us;
	}
}

/* The precondition is that a job starts when a window ends. */
static bool windows_stay_empty(struct workload *workload)
{
	struct watch watch = {.due_us = NEVER};

	cluster_run(&(struct cluster){
		.workload = workload, .observe = watch_windows, .context = &watch});
	return watch.has_held;
}

/* --- Before a window, an idle cluster has no waiting job that would end in time --- */

static struct workload draw_one_window(struct rng *rng)
{
	struct workload workload = random_cluster(rng);
	struct job_mix mix = random_exact_mix(rng);

	mix.grain_us = COARSE_GRAIN_US; /* so that some jobs fit exactly */
	workload.failover_interval_us = 0;
	workload.windows[0] = random_window(rng, &workload, &mix);
	workload.windows[0].workers = 0;
	random_add_jobs(rng, &workload, &mix, random_job_count(rng));
	return workload;
}

static void ask_waiting_jobs(struct cluster *c)
{
	const struct workload_window *window = &c->workload->windows[0];
	bool *has_held = c->context;

	for (uint32_t i = 0; i < c->submitted && c->running.count == 0; i++) {
		const struct workload_job *job = &c->workload->jobs[i];

		if (job->start_us != NEVER)
			continue;
		if (c->now_us + job->limit_us <= window->start_us || c->now_us >= window->end_us)
			errx(1, "job %u waits in an idle cluster at %.3f s", i, seconds(c->now_us));
		if (!cluster_why_says(c, i, "maintenance window"))
			errx(1, "at %.3f s, `why` names no window for job %u", seconds(c->now_us),
			     i);
		*has_held |= c->now_us < window->start_us;
	}
}

static bool jobs_that_fit_start(struct workload *workload)
{
	bool has_held = false;

	cluster_run(&(struct cluster){
		.workload = workload, .observe = ask_waiting_jobs, .context = &has_held});
	return has_held;
}

/* --- A distant window, and the jobs that it holds, change nothing for the others --- */

static struct workload draw_distant_window(struct rng *rng)
{
	struct workload workload = random_cluster(rng);
	struct job_mix mix = random_mix(rng);

	mix.untimed_percent = 0;
	mix.owners = MIN(mix.owners, FIRST_LONG_OWNER);
	random_add_jobs(rng, &workload, &mix, (uint32_t)rng_between(rng, 8, 60));
	const uint64_t start_us = (workload.count + 10) * (4 * LONGEST_US);

	workload.windows[0] = (struct workload_window){start_us, start_us + LONGEST_US, 0};
	mix.first_owner = FIRST_LONG_OWNER;
	mix.preemptible_percent = mix.steps_percent = 0;
	mix.to_us = LONGEST_US / 4;
	for (uint64_t left = rng_between(rng, 1, 6); left > 0; left--) {
		struct workload_job job = random_job(rng, &workload, &mix);

		job.limit_us = start_us + LONGEST_US;
		workload_add(&workload, job);
	}
	compare_prepare(&workload);
	return workload;
}

static bool is_long(const struct workload *workload, const struct workload_job *job)
{
	return job->limit_us > workload->windows[0].start_us;
}

static bool held_jobs_change_nothing(struct workload *workload)
{
	struct workload alone = compare_run_without(workload, is_long);
	bool has_waited = false;

	compare_expect_same(workload, &alone, "without the jobs that the window holds");
	for (uint32_t i = 0; i < alone.count; i++)
		has_waited |= alone.jobs[i].start_us != NEVER &&
			      alone.jobs[i].start_us > alone.jobs[i].submit_us;
	free(alone.jobs);
	return has_waited;
}

static bool distant_window_changes_nothing(struct workload *workload)
{
	struct workload without = workload_copy(workload);

	for (uint32_t i = without.count; i-- > 0;)
		if (is_long(workload, &without.jobs[i]))
			workload_remove(&without, i, 1);
	struct workload with = workload_copy(&without);

	without.windows[0] = (struct workload_window){0};
	compare_run(&with, &without);
	compare_expect_same(&with, &without, "without the window");
	free(with.jobs);
	free(without.jobs);
	return held_jobs_change_nothing(workload);
}

const struct check window_checks[] = {
	{"window.empty", 100, draw_any, windows_stay_empty},
	{"window.fits", 60, draw_one_window, jobs_that_fit_start},
	{"window.distant", 40, draw_distant_window, distant_window_changes_nothing},
	{0},
};
