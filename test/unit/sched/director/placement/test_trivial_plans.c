/* Leaving out a plan changes no start. */
#include "core/base/rng.h"
#include "test/unit/sched/director_queue.h"

enum { HISTORY_JOBS = 60, SEEDS = 10 };

/* Where a job ran, and after how many jobs' submission. */
struct outcome {
	uint32_t round, worker;
};

static const struct director *director_of(const struct world *w)
{
	return w->director[w->leader];
}

/* A job that has ended is NULL. */
static bool is_running(const struct job_entry *job)
{
	return job && job_state_is_assigned(job->state);
}

static void expect_on(const struct world *w, const struct job_entry *job, int worker)
{
	assert_true(job_state_is_assigned(job->state));
	assert_true(id_equal(job->worker->id, w->worker[worker].id));
}

static struct job_spec draw_spec(struct rng *rng)
{
	struct job_spec spec = {.priority = rng_between(rng, 0, 3) == 0 ? 90 : 50};

	switch (rng_between(rng, 0, 7)) {
	case 0:
	case 1:
		spec.constraints = ON_W0;
		break;
	case 2:
		spec.constraints = ON_W1;
		break;
	case 3:
		snprintf(spec.affinity, sizeof(spec.affinity), "key%u",
			 (unsigned)rng_between(rng, 0, 9));
		break;
	case 4:
		spec.exclusive = rng_between(rng, 0, 3) == 0;
		break;
	default:
		break;
	}
	return spec;
}

static void note_starts(const struct world *w, const struct id *jobs, uint32_t count,
			struct outcome *outcomes)
{
	for (uint32_t i = 0; i < count; i++) {
		const struct job_entry *job = find_job(w, jobs[i]);

		if (outcomes[i].round != 0 || !is_running(job))
			continue;
		outcomes[i].round = count;
		while (!id_equal(w->worker[outcomes[i].worker].id, job->worker->id))
			outcomes[i].worker++;
	}
}

/* Each round submits a job and ends some others. */
static void run_history(struct world *w, uint64_t seed, struct outcome outcomes[HISTORY_JOBS])
{
	struct id jobs[HISTORY_JOBS];
	struct rng rng;

	rng_init(&rng, seed);
	for (uint32_t count = 1; count <= HISTORY_JOBS; count++) {
		const struct job_spec spec = draw_spec(&rng);
		const uint32_t uid = (uint32_t)rng_between(&rng, ALICE, CAROL);

		jobs[count - 1] = submitted_id(w, send_spec(w, RPC_SUBMIT, uid, &spec));
		note_starts(w, jobs, count, outcomes);
		for (uint32_t i = 0; i < count; i++) {
			const struct job_entry *job = find_job(w, jobs[i]);

			if (rng_between(&rng, 0, 3) != 0 || !is_running(job))
				continue;
			report_exit(w, job, 0);
			note_starts(w, jobs, count, outcomes);
		}
	}
}

/* A multi-node job that can never start makes the director plan each change. */
static void starts_are_those_of_a_plan(void **state)
{
	for (uint64_t seed = 1; seed <= SEEDS; seed++) {
		struct outcome outcomes[2][HISTORY_JOBS] = {0};

		for (int always_plans = 0; always_plans < 2; always_plans++) {
			if (*state)
				close_world(state);
			struct world *w = world_with_workers(state, 3, 2);

			if (always_plans)
				SUBMIT(CAROL + 1, .nodes = 4);
			run_history(w, seed, outcomes[always_plans]);
		}
		assert_memory_equal(outcomes[0], outcomes[1], sizeof(outcomes[0]));
	}
}

static void job_for_a_full_worker_starts_when_that_has_room(void **state)
{
	struct world *w = world_with_workers(state, 2, 1);
	const struct job_entry *first = SUBMIT(ALICE, .constraints = ON_W0);
	const struct job_entry *second = SUBMIT(ALICE, .constraints = ON_W0);

	for (int i = 0; i < 3; i++) {
		const struct job_entry *other = SUBMIT(BOB, .priority = 10);

		expect_on(w, other, 1);
		report_exit(w, other, 0);
	}
	assert_int_equal(director_of(w)->jobs.fair_queue.count, 1);
	report_exit(w, first, 0);
	expect_on(w, second, 0);
}

static void only_job_keeps_to_its_owners_limit(void **state)
{
	struct world *w = world_with_workers(state, 2, 1);

	set_limit(w, "default", LIMIT_RUNNING, 1);
	SUBMIT(ALICE, .priority = 50);
	assert_int_equal(SUBMIT(ALICE, .priority = 50)->state, JOB_QUEUED);
}

static void job_leaves_a_free_slot_that_is_reserved(void **state)
{
	struct world *w = world_with_workers(state, 1, 2);

	SUBMIT(ALICE, .timeout_ms = MINUTE_MS);
	SUBMIT(ALICE, .exclusive = true, .timeout_ms = MINUTE_MS);
	assert_int_equal(SUBMIT(BOB, .timeout_ms = HOUR_MS)->state, JOB_QUEUED);
}

static void end_after(struct world *w, const struct job_entry *job, uint64_t run_us)
{
	advance(w, run_us);
	report_exit(w, job, 0);
}

/* Bob has used more than Alice when both queue behind Carol's job. */
static void new_weight_counts_for_the_next_start(void **state)
{
	struct world *w = world_with_workers(state, 1, 1);

	set_limit(w, "default", LIMIT_FAIR_SHARE, 1);
	end_after(w, SUBMIT(ALICE, .priority = 50), 1000000);
	end_after(w, SUBMIT(BOB, .priority = 50), 2000000);
	const struct job_entry *running = SUBMIT(CAROL, .priority = 50);
	const struct job_entry *urgent = SUBMIT(CAROL, .priority = 90);

	SUBMIT(ALICE, .priority = 50);
	const struct job_entry *bobs = SUBMIT(BOB, .priority = 50);

	set_limit(w, bobs->flow->submitter->owner->key, LIMIT_WEIGHT, 10);
	end_after(w, running, 1000000); /* the first start after a new limit is always planned */
	end_after(w, urgent, 1000000);
	expect_on(w, bobs, 0);
}

static void limit_bounds_the_demand_of_exclusive_jobs_in_a_full_cluster(void **state)
{
	struct world *w = world_with_workers(state, 1, 1);
	const struct job_entry *urgent[3];

	set_limit(w, "default", LIMIT_CPU, 100);
	for (int i = 0; i < 3; i++)
		urgent[i] = SUBMIT(ALICE, .priority = 60);
	report_exit(w, urgent[0], 0);
	for (int i = 0; i < 10; i++)
		SUBMIT(BOB, .priority = 50, .exclusive = true);
	report_exit(w, urgent[1], 0);
	assert_int_equal(director_demand(w->director[w->leader])->groups[0]->demand[DEMAND_SLOTS],
			 1);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		trace_test(starts_are_those_of_a_plan),
		trace_test(job_for_a_full_worker_starts_when_that_has_room),
		trace_test(new_weight_counts_for_the_next_start),
		trace_test(limit_bounds_the_demand_of_exclusive_jobs_in_a_full_cluster),
		trace_test(only_job_keeps_to_its_owners_limit),
		trace_test(job_leaves_a_free_slot_that_is_reserved),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
