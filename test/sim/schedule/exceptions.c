/* The smallest known cases in which a property does not hold as one might read it. If one disappears,
 * the check of its property can become stricter. */
#include <err.h>
#include <stdlib.h>

#include "test/sim/schedule/check.h"
#include "test/sim/schedule/cluster.h"
#include "test/sim/schedule/compare.h"
#include "test/sim/schedule/requests.h"

#define W0 1u
#define W1 2u
#define W2 4u

/* Every job runs until its timeout. */
static void add(struct workload *workload, uint32_t submit_s, uint32_t run_s,
		struct workload_job job)
{
	job.submit_us = submit_s * SECOND_US;
	job.run_us = job.limit_us = run_s * SECOND_US;
	job.nodes = job.nodes ? job.nodes : 1;
	workload_add(workload, job);
}

static struct workload cluster_of(uint32_t workers, uint32_t slots)
{
	struct workload workload = workload_uniform(workers, slots);

	workload.is_batched = true;
	workload.exit_us = 0;
	return workload;
}

/* The job `delayed` starts at `with_s`, but without the job `cause` at `without_s`. */
struct delay {
	uint32_t cause, delayed;
	uint32_t with_s, without_s;
};

static bool expect_delay(struct workload *workload, struct delay delay)
{
	if (delay.cause >= workload->count || delay.delayed >= workload->count)
		return false;
	struct workload without = workload_copy(workload);

	workload_remove(&without, delay.cause, 1);
	compare_run(workload, &without);
	const uint64_t with_us = workload->jobs[delay.delayed].start_us;
	const uint64_t without_us =
		without.jobs[delay.delayed - (delay.cause < delay.delayed)].start_us;

	if (with_us != delay.with_s * SECOND_US || without_us != delay.without_s * SECOND_US)
		errx(1,
		     "job %u starts at %.3f s, and without job %u at %.3f s; expected %u and %u s",
		     delay.delayed, seconds(with_us), delay.cause, seconds(without_us),
		     delay.with_s, delay.without_s);
	free(without.jobs);
	return true;
}

/* Priority. Job 1 waits for a limit and reserves w0, so job 2 is planned behind it, and job 3 may take
 * w1. Without job 3, job 1 starts on w1, whose turn it is. */
static struct workload draw_worker_choice(struct rng *rng)
{
	struct workload workload = cluster_of(2, 1);

	(void)rng;
	workload.limits[0].of[SLOTS] = 1;
	add(&workload, 0, 60, (struct workload_job){0});
	add(&workload, 6, 60, (struct workload_job){.priority = 2});
	add(&workload, 6, 60, (struct workload_job){.owner = 1, .priority = 1, .excluded = W1});
	add(&workload, 12, 60, (struct workload_job){.owner = 2});
	return workload;
}

static bool reserved_worker_delays_higher_job(struct workload *workload)
{
	return expect_delay(workload, (struct delay){3, 2, 120, 60});
}

/* Priority. Job 3 is the first for w0, and reserves both workers before job 2. That leaves too little
 * time for job 4, and job 5 takes w0. Once job 2 is first for w1, job 4 would have fitted. */
static struct workload draw_order(struct rng *rng)
{
	struct workload workload = cluster_of(2, 1);

	(void)rng;
	for (uint32_t i = 0; i < 3; i++)
		add(&workload, 0, 60, (struct workload_job){.priority = 1, .excluded = W0});
	add(&workload, 0, 60, (struct workload_job){.priority = 1, .nodes = 2});
	add(&workload, 6, 120, (struct workload_job){.priority = 1, .excluded = W1});
	add(&workload, 12, 90, (struct workload_job){0});
	return workload;
}

static bool planned_order_delays_higher_job(struct workload *workload)
{
	return expect_delay(workload, (struct delay){5, 4, 240, 60});
}

/* Priority. Job 3 adds to its owner's use, which puts job 2 behind job 1. */
static struct workload draw_use(struct rng *rng)
{
	struct workload workload = cluster_of(3, 1);

	(void)rng;
	workload.fair_share = true;
	add(&workload, 0, 60, (struct workload_job){.priority = 1, .excluded = W1 | W2});
	add(&workload, 0, 60, (struct workload_job){.priority = 1, .excluded = W1 | W2});
	add(&workload, 6, 60,
	    (struct workload_job){.owner = 1, .priority = 1, .excluded = W1 | W2});
	add(&workload, 6, 60, (struct workload_job){.owner = 1, .nodes = 2});
	return workload;
}

static bool use_delays_higher_job(struct workload *workload)
{
	return expect_delay(workload, (struct delay){3, 2, 120, 60});
}

/* Starvation. While job 0 makes its owner's use the higher one, every job of the other owner passes
 * job 2. */
static struct workload draw_heavy_owner(struct rng *rng)
{
	struct workload workload = cluster_of(3, 1);

	(void)rng;
	workload.fair_share = true;
	add(&workload, 0, 6000, (struct workload_job){.nodes = 2, .excluded = W0});
	add(&workload, 0, 60, (struct workload_job){.owner = 1, .excluded = W1 | W2});
	add(&workload, 6, 60, (struct workload_job){.excluded = W1 | W2});
	for (uint32_t i = 0; i < 49; i++)
		add(&workload, 30 + 60 * i, 60,
		    (struct workload_job){.owner = 1, .excluded = W1 | W2});
	return workload;
}

static bool heavy_owner_waits(struct workload *workload)
{
	return expect_delay(workload, (struct delay){0, 2, 3000, 60});
}

/* Independence. Job 2 takes its owner's turn on w1, which puts job 3 behind job 4 on w0. */
static struct workload draw_turn(struct rng *rng)
{
	struct workload workload = cluster_of(2, 1);

	(void)rng;
	add(&workload, 0, 60, (struct workload_job){.excluded = W1});
	add(&workload, 0, 30, (struct workload_job){.excluded = W0});
	add(&workload, 6, 60, (struct workload_job){.owner = 1, .excluded = W0});
	add(&workload, 6, 60, (struct workload_job){.owner = 1, .excluded = W1});
	add(&workload, 12, 60, (struct workload_job){.owner = 2, .excluded = W1});
	return workload;
}

static bool turn_delays_unrelated_job(struct workload *workload)
{
	return expect_delay(workload, (struct delay){2, 3, 120, 60});
}

/* Preemptible jobs. Job 1 spares job 0 by starting on w1, which job 2 later needs. */
static struct workload draw_spared(struct rng *rng)
{
	struct workload workload = cluster_of(2, 1);

	(void)rng;
	add(&workload, 0, 60, (struct workload_job){.preemptible = true, .excluded = W1});
	add(&workload, 6, 60, (struct workload_job){0});
	add(&workload, 12, 60, (struct workload_job){.excluded = W0});
	return workload;
}

static bool spared_job_delays_later_job(struct workload *workload)
{
	return expect_delay(workload, (struct delay){0, 2, 66, 12});
}

/* Preemptible jobs. Job 1 waits for job 0 to exit. A new director does not know that, and gives the
 * room to job 2. */
static struct workload draw_failover(struct rng *rng)
{
	struct workload workload = cluster_of(1, 1);

	(void)rng;
	workload.exit_us = KILL_AFTER_US;
	workload.failover_interval_us = 100 * SECOND_US + SECOND_US / 2;
	add(&workload, 0, 600, (struct workload_job){.preemptible = true});
	add(&workload, 99, 60, (struct workload_job){0});
	add(&workload, 100, 60, (struct workload_job){.priority = 1});
	return workload;
}

static bool failover_forgets_postponed_start(struct workload *workload)
{
	if (!expect_delay(workload, (struct delay){0, 1, 161, 99}))
		return false;
	workload->failover_interval_us = 0;
	return expect_delay(workload, (struct delay){0, 1, 101, 99});
}

/* Preemptible jobs. Job 3 just fits before job 2's reservation, but has to wait for job 1 to exit. */
static struct workload draw_late_backfill(struct rng *rng)
{
	struct workload workload = cluster_of(2, 1);

	(void)rng;
	workload.exit_us = KILL_AFTER_US;
	add(&workload, 0, 72, (struct workload_job){.excluded = W1});
	add(&workload, 0, 600, (struct workload_job){.preemptible = true, .excluded = W0});
	add(&workload, 6, 60, (struct workload_job){.priority = 1, .nodes = 2});
	add(&workload, 12, 60, (struct workload_job){0});
	return workload;
}

static bool late_backfill_delays_reservation(struct workload *workload)
{
	return expect_delay(workload, (struct delay){1, 2, 74, 72});
}

/* Form. Job 2 preempts the first element. A new director knows only when that was created, and so
 * puts it behind the second. As a single job it stays ahead. */
static struct workload draw_preempted_element(struct rng *rng)
{
	struct workload workload = cluster_of(1, 1);

	(void)rng;
	workload.failover_interval_us = 50 * SECOND_US;
	for (uint32_t i = 0; i < 2; i++)
		add(&workload, 1, 60, (struct workload_job){.array = 1, .preemptible = true});
	add(&workload, 6, 60, (struct workload_job){.owner = 1});
	return workload;
}

static bool failover_reorders_elements(struct workload *workload)
{
	struct workload single = workload_copy(workload);

	for (uint32_t i = 0; i < single.count; i++)
		single.jobs[i].array = 0;
	compare_run(workload, &single);
	if (workload->jobs[0].start_us != 126 * SECOND_US ||
	    single.jobs[0].start_us != 66 * SECOND_US)
		errx(1,
		     "the first element restarts at %.3f s, and as a single job at %.3f s; "
		     "expected "
		     "126 and 66 s",
		     seconds(workload->jobs[0].start_us), seconds(single.jobs[0].start_us));
	free(single.jobs);
	return true;
}

/* The expected start. By the end of job 0's first step, its owner has used more than the other, so
 * job 3 passes job 2. The forecast makes no plan at that time. */
static struct workload draw_step_end(struct rng *rng)
{
	struct workload workload = cluster_of(3, 1);

	(void)rng;
	workload.fair_share = true;
	add(&workload, 0, 300, (struct workload_job){.steps = 2, .excluded = W0 | W1});
	add(&workload, 0, 90, (struct workload_job){.owner = 1, .nodes = 2, .excluded = W2});
	add(&workload, 6, 60, (struct workload_job){.nodes = 3});
	add(&workload, 6, 300, (struct workload_job){.owner = 1, .excluded = W1 | W2});
	return workload;
}

static void ask_about_last_job(struct cluster *c)
{
	uint64_t *expected_us = c->context;

	if (*expected_us == 0 && c->submitted == c->workload->count)
		*expected_us = cluster_expected_start_us(c, c->submitted - 1);
}

static bool step_end_moves_start(struct workload *workload)
{
	const struct workload_job *last = &workload->jobs[workload->count - 1];
	uint64_t expected_us = 0;

	cluster_run(&(struct cluster){
		.workload = workload, .observe = ask_about_last_job, .context = &expected_us});
	if (expected_us != 300 * SECOND_US || last->start_us != 150 * SECOND_US)
		errx(1,
		     "the last job was expected at %.3f s and starts at %.3f s, not at 300 and 150 "
		     "s",
		     seconds(expected_us), seconds(last->start_us));
	return true;
}

const struct check exception_checks[] = {
	{"exception.worker", 1, draw_worker_choice, reserved_worker_delays_higher_job},
	{"exception.order", 1, draw_order, planned_order_delays_higher_job},
	{"exception.use", 1, draw_use, use_delays_higher_job},
	{"exception.share", 1, draw_heavy_owner, heavy_owner_waits},
	{"exception.turn", 1, draw_turn, turn_delays_unrelated_job},
	{"exception.spared", 1, draw_spared, spared_job_delays_later_job},
	{"exception.failover", 1, draw_failover, failover_forgets_postponed_start},
	{"exception.backfill", 1, draw_late_backfill, late_backfill_delays_reservation},
	{"exception.element", 1, draw_preempted_element, failover_reorders_elements},
	{"exception.step", 1, draw_step_end, step_end_moves_start},
	{0},
};
