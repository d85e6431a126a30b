/* A job fails once it has lost max_lost_attempts attempts. */
#include "sched/director/control/context.h"
#include "test/unit/sched/director_plan.h"

#define LIMIT 3u

static struct world *world_with_limit(uint32_t limit)
{
	struct world *w = upgraded();

	for (int i = 0; i < DIRECTORS; i++)
		w->director[i]->config.max_lost_attempts = limit;
	world_connect(w, 0);
	return w;
}

/* The worker's agent returns without its attempts. A reboot also loses their directories. */
static void crash_worker(struct world *w, bool reboot)
{
	struct fake *worker = &w->worker[0];

	assert_true(worker->count > 0);
	worker->count = 0;
	worker->boot++;
	worker->machine_boot[1] += reboot;
	world_connect(w, 0);
	world_pass(w, SECOND);
}

static void expect_failure_at_limit(struct world *w, struct id job, bool reboot)
{
	for (uint32_t i = 0; i < LIMIT; i++) {
		assert_int_equal(look(w, job).state, JOB_EXECUTING);
		crash_worker(w, reboot);
	}
	const struct job_status status = look(w, job);

	assert_int_equal(status.state, JOB_FAILED);
	assert_non_null(strstr(status.reason, "lost 3 attempts (max_lost_attempts): "));
	assert_int_equal(w->worker[0].count, 0);
}

static void retry_starts_a_new_count(void **state)
{
	struct world *w = world_with_limit(LIMIT);

	(void)state;
	const struct id job = submit_good(w, ON_LOST_RESTART);

	expect_failure_at_limit(w, job, false);
	act_good(w, job, JOB_ACTION_RETRY, "");
	expect_failure_at_limit(w, job, true);
	world_close(w);
}

static void count_survives_a_failover(void **state)
{
	struct world *w = world_with_limit(2);

	(void)state;
	const struct id job = submit_good(w, ON_LOST_RESTART);

	crash_worker(w, false);
	world_fail_over(w);
	world_connect(w, 0);
	assert_int_equal(look(w, job).state, JOB_EXECUTING);
	crash_worker(w, false);
	assert_int_equal(look(w, job).state, JOB_FAILED);
	world_close(w);
}

static void expired_lease_counts(void **state)
{
	struct world *w = world_with_limit(1);

	(void)state;
	const struct id job = submit_good(w, ON_LOST_RESTART);

	world_cut(w, 0);
	world_pass(w, UINT64_C(2000) * LEASE_MS);
	assert_int_equal(look(w, job).state, JOB_FAILED);
	world_close(w);
}

/* The keeper died before the director heard that the attempt had started. */
static void loss_reported_as_a_refusal_counts(void **state)
{
	struct world *w = world_with_limit(LIMIT);

	(void)state;
	const struct id job = submit_good(w, ON_LOST_RESTART);

	for (uint32_t i = 0; i < LIMIT; i++) {
		assert_int_equal(look(w, job).state, JOB_EXECUTING);
		w->worker[0].count = 0;
		fake_report(w, &w->worker[0], w->worker[0].ordered, REPORT_REFUSED, CODE_LOST);
		world_pass(w, 2 * SECOND);
	}
	assert_int_equal(look(w, job).state, JOB_FAILED);
	world_close(w);
}

static void repeating_an_earlier_step_does_not_reset_the_count(void **state)
{
	struct world *w = world_with_limit(LIMIT);

	(void)state;
	const struct id job = three_steps(w, ON_LOST_RESTART);

	for (uint32_t i = 0; i < LIMIT; i++) {
		end_job(w, 0, job, 0);
		assert_int_equal(w->worker[0].ordered.step, 1);
		crash_worker(w, true);
	}
	assert_int_equal(look(w, job).state, JOB_FAILED);
	world_close(w);
}

static void parallel_steps_lost_together_count_once(void **state)
{
	static const struct job_step steps[] = {{.name = "a"},
						{.name = "b", .with_previous = true}};

	(void)state;
	for (int reboot = 0; reboot < 2; reboot++) {
		struct world *w = world_with_limit(LIMIT);
		const struct id job =
			submitted_id(w, hand_in(w, (struct plan){.step = steps, .steps = 2}));

		world_pass(w, SECOND);
		assert_int_equal(w->worker[0].count, 2);
		expect_failure_at_limit(w, job, reboot);
		world_close(w);
	}
}

static void zero_means_no_limit(void **state)
{
	struct world *w = world_with_limit(0);

	(void)state;
	const struct id job = submit_good(w, ON_LOST_RESTART);

	for (uint32_t i = 0; i < 10; i++)
		crash_worker(w, false);
	assert_int_equal(look(w, job).state, JOB_EXECUTING);
	world_close(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(retry_starts_a_new_count),
		cmocka_unit_test(count_survives_a_failover),
		cmocka_unit_test(expired_lease_counts),
		cmocka_unit_test(loss_reported_as_a_refusal_counts),
		cmocka_unit_test(repeating_an_earlier_step_does_not_reset_the_count),
		cmocka_unit_test(parallel_steps_lost_together_count_once),
		cmocka_unit_test(zero_means_no_limit),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
