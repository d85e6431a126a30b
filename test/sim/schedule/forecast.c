/* The expected start is exact if no job arrives, and jobs run until their timeouts. Otherwise it is
 * marked as an estimate, or absent with the reason. */
#include <err.h>
#include <stdlib.h>
#include <sys/param.h>

#include "core/base/must.h"
#include "test/sim/schedule/check.h"
#include "test/sim/schedule/cluster.h"
#include "test/sim/schedule/random.h"
#include "test/sim/schedule/windows.h"

#define QUESTION_ROUNDS 3u
/* So many waiting jobs must all have an expected start. */
#define SHORT_QUEUE 16u
/* See draw_rank_change(). */
#define RANK_CHANGED_US (700 * SECOND_US)

struct answers {
	bool must_be_exact;
	uint64_t *starts_us; /* for each job; 0 if it had no exact one */
	uint64_t next_round_us;
	uint64_t extra_events_us[2]; /* so that the later rounds fall between two plans */
	uint32_t rounds, estimates;
};

static struct workload draw(struct rng *rng, bool is_exact)
{
	struct workload workload = random_cluster(rng);
	struct job_mix mix = random_exact_mix(rng);

	workload.is_batched = true;
	workload.failover_interval_us /= 10;
	mix.to_us = LONGEST_US;
	/* The end of a step causes a plan that the forecast lacks, and by then the use has changed. */
	if (workload.fair_share)
		mix.steps_percent = 0;
	if (!is_exact) {
		mix.untimed_percent = 10 * (uint32_t)rng_below(rng, 4);
		mix.preemptible_percent = 10 * (uint32_t)rng_below(rng, 3);
	}
	random_add_jobs(rng, &workload, &mix, random_job_count(rng));
	return workload;
}

static struct workload draw_timeouts(struct rng *rng)
{
	return draw(rng, true);
}

static struct workload draw_windows(struct rng *rng)
{
	struct workload workload = draw(rng, true);
	const struct job_mix mix = random_exact_mix(rng);

	windows_add_random(rng, &workload, &mix);
	return workload;
}

static struct workload draw_any(struct rng *rng)
{
	return draw(rng, false);
}

/* In this seed, a job may preempt only because those before it wait for overdue jobs. */
static struct workload draw_overdue(struct rng *rng)
{
	rng_init(rng, 1206);
	return draw_any(rng);
}

/* Of an array, only the next element has an expected start. */
static bool can_ask(const struct workload *workload, uint32_t index)
{
	const struct workload_job *job = &workload->jobs[index];

	if (job->start_us != NEVER)
		return false;
	return !job->array || index == 0 || job[-1].array != job->array ||
	       job[-1].start_us != NEVER;
}

/* The director limits its time for `why`, and no time passes between these questions. */
static bool why_differs(struct cluster *c, uint32_t job, const char *text, bool must_say)
{
	bool says;

	return cluster_try_why(c, job, text, &says) && says != must_say;
}

static void ask(struct cluster *c, uint32_t job, uint32_t waiting)
{
	struct answers *answers = c->context;
	const uint64_t start_us = cluster_expected_start_us(c, job);

	if (start_us == NEVER) {
		if (answers->must_be_exact && waiting <= SHORT_QUEUE)
			errx(1, "job %u has no expected start at %.3f s", job, seconds(c->now_us));
		if (why_differs(c, job, "expected start", true))
			errx(1, "at %.3f s, `why` does not say why job %u has no expected start",
			     seconds(c->now_us), job);
		return;
	}
	if (start_us < c->now_us)
		errx(1, "at %.3f s, job %u is expected in the past", seconds(c->now_us), job);
	const bool is_estimate = cluster_start_is_estimate(c, job);

	if (why_differs(c, job, "an estimate", is_estimate))
		errx(1, "`why` and `job show` differ on whether job %u has an estimate", job);
	if (is_estimate) {
		if (answers->must_be_exact)
			errx(1, "job %u has only an estimate at %.3f s", job, seconds(c->now_us));
		answers->estimates++;
		return;
	}
	if (answers->starts_us[job] && start_us != answers->starts_us[job])
		errx(1, "job %u was expected at %.3f s, but at %.3f s it is expected at %.3f s",
		     job, seconds(answers->starts_us[job]), seconds(c->now_us), seconds(start_us));
	answers->starts_us[job] = start_us;
}

static void ask_in_rounds(struct cluster *c)
{
	struct answers *answers = c->context;
	uint32_t waiting = 0;

	if (c->submitted < c->workload->count || c->now_us < answers->next_round_us ||
	    answers->rounds == QUESTION_ROUNDS)
		return;
	answers->next_round_us = c->now_us + (LONGEST_US << 2 * answers->rounds) + SECOND_US;
	answers->rounds++;
	answers->extra_events_us[0] = answers->next_round_us;
	answers->extra_events_us[1] = NEVER;
	c->extra_events_us = answers->extra_events_us;
	c->next_failover_us = NEVER; /* a new director does not know whose turn it is */
	for (uint32_t i = 0; i < c->submitted; i++)
		waiting += c->workload->jobs[i].start_us == NEVER;
	for (uint32_t i = 0; i < c->submitted; i++)
		if (can_ask(c->workload, i))
			ask(c, i, waiting);
}

/* The precondition is an estimate, or else a start that follows from those of other waiting jobs. */
static bool check_answers(struct workload *workload, bool must_be_exact)
{
	struct answers answers = {.must_be_exact = must_be_exact,
				  .starts_us = must_calloc(workload->count, sizeof(uint64_t))};
	const uint64_t asked_us = workload->jobs[workload->count - 1].submit_us;
	bool is_distant = false;

	cluster_run(&(struct cluster){
		.workload = workload, .observe = ask_in_rounds, .context = &answers});
	for (uint32_t i = 0; i < workload->count; i++) {
		const uint64_t expected_us = answers.starts_us[i];

		if (expected_us && expected_us != roundup(workload->jobs[i].start_us, SECOND_US))
			errx(1, "job %u was expected at %.3f s, but starts at %.3f s", i,
			     seconds(expected_us), seconds(workload->jobs[i].start_us));
		is_distant |= expected_us > asked_us + LONGEST_US;
	}
	free(answers.starts_us);
	return must_be_exact ? is_distant : answers.estimates > 0;
}

static bool expected_start_is_exact(struct workload *workload)
{
	return check_answers(workload, true);
}

static bool estimates_are_marked(struct workload *workload)
{
	return check_answers(workload, false);
}

/* At 300 s, job 2 reserves both workers, because its owner has used less. By 700 s that is no longer so,
 * but nothing causes a plan until job 1 ends. */
static struct workload draw_rank_change(struct rng *rng)
{
	const struct workload_job jobs[] = {
		{.owner = 1, .nodes = 1, .limit_us = 300 * SECOND_US},
		{.submit_us = 290 * SECOND_US, .nodes = 1, .limit_us = 600 * SECOND_US},
		{.submit_us = 290 * SECOND_US, .nodes = 2, .limit_us = 60 * SECOND_US},
		{.submit_us = 290 * SECOND_US, .owner = 1, .nodes = 1, .limit_us = 900 * SECOND_US},
	};
	struct workload workload = workload_uniform(2, 1);

	(void)rng;
	workload.fair_share = true;
	for (size_t i = 0; i < sizeof(jobs) / sizeof(*jobs); i++) {
		workload_add(&workload, jobs[i]);
		workload.jobs[i].run_us = jobs[i].limit_us;
	}
	return workload;
}

static void ask_after_rank_change(struct cluster *c)
{
	uint64_t *expected_us = c->context;
	const uint32_t last = c->workload->count - 1;

	if (c->now_us != RANK_CHANGED_US)
		return;
	*expected_us = cluster_expected_start_us(c, last);
	if (!cluster_why_says(c, last, "keeping room for job"))
		errx(1, "`why` does not name the reservation that the last job waits for");
}

static bool start_is_exact_between_plans(struct workload *workload)
{
	const uint64_t events_us[] = {RANK_CHANGED_US, NEVER};
	const struct workload_job *last = &workload->jobs[workload->count - 1];
	uint64_t expected_us = 0;

	cluster_run(&(struct cluster){.workload = workload,
				      .observe = ask_after_rank_change,
				      .context = &expected_us,
				      .extra_events_us = events_us});
	if (expected_us != last->start_us)
		errx(1, "the last job was expected at %.3f s, but starts at %.3f s",
		     seconds(expected_us), seconds(last->start_us));
	return true;
}

const struct check forecast_checks[] = {
	{"forecast.between", 1, draw_rank_change, start_is_exact_between_plans},
	{"forecast.exact", 100, draw_timeouts, expected_start_is_exact},
	{"forecast.windows", 100, draw_windows, expected_start_is_exact},
	{"forecast.marked", 100, draw_any, estimates_are_marked},
	{"forecast.overdue", 1, draw_overdue, estimates_are_marked},
	{0},
};
