/* The queue's rules on a cluster where several jobs wait, and what `why` and `plan` say about them. */
#define WORLD_WORKERS 4

#include "core/base/text.h"
#include "test/unit/sched/director_queue.h"

/* --- Reservations --- */

static void every_job_of_a_higher_priority_keeps_its_room(void **state)
{
	struct world *w = world_with_workers(state, 3, 4);
	const struct job_entry *running[3], *urgent[3];

	for (int i = 0; i < 3; i++)
		running[i] = SUBMIT(ALICE, .reserved_cpu_percent = 300, .timeout_ms = MINUTE_MS);
	for (int i = 0; i < 3; i++)
		urgent[i] = SUBMIT(ALICE, .priority = 90, .reserved_cpu_percent = 400,
				   .timeout_ms = HOUR_MS);
	const struct job_entry *later =
		SUBMIT(ALICE, .reserved_cpu_percent = 100, .timeout_ms = DAY_MS);

	assert_int_equal(later->state, JOB_QUEUED);
	for (int i = 0; i < 3; i++) {
		report_exit(w, running[i], 0);
		assert_int_equal(urgent[i]->state, JOB_EXECUTING);
	}
}

static void multi_node_job_reserves_beside_a_job_that_waits_for_days(void **state)
{
	struct world *w = world_with_workers(state, 3, 2);

	for (int i = 0; i < 2; i++)
		SUBMIT(ALICE, .constraints = ON_W0, .reserved_cpu_percent = 200,
		       .timeout_ms = 2 * DAY_MS);
	const struct job_entry *running =
		SUBMIT(ALICE, .reserved_cpu_percent = 100, .timeout_ms = MINUTE_MS);
	const struct job_entry *wide =
		SUBMIT(ALICE, .nodes = 2, .reserved_cpu_percent = 200, .timeout_ms = MINUTE_MS);

	advance(w, SECOND);
	const struct job_entry *later =
		SUBMIT(ALICE, .reserved_cpu_percent = 100, .timeout_ms = MINUTE_MS);

	assert_int_equal(later->state, JOB_QUEUED);
	report_exit(w, running, 0);
	assert_int_equal(wide->state, JOB_EXECUTING);
}

static enum job_state submit_three_steps(struct world *w, uint64_t step_timeout_ms)
{
	struct job_step steps[3];

	for (int i = 0; i < 3; i++) {
		steps[i] = three[i];
		steps[i].timeout_ms = step_timeout_ms;
	}
	return submitted(w, hand_in(w, (struct plan){.step = steps, .steps = 3}))->state;
}

static void steps_are_backfilled_by_the_sum_of_their_timeouts(void **state)
{
	struct world *w = world_with_workers(state, 2, 2);

	SUBMIT(ALICE, .timeout_ms = HOUR_MS);
	SUBMIT(ALICE, .nodes = 2, .exclusive = true, .timeout_ms = MINUTE_MS);
	assert_int_equal(submit_three_steps(w, 21 * MINUTE_MS), JOB_QUEUED);
	assert_int_equal(submit_three_steps(w, 19 * MINUTE_MS), JOB_EXECUTING);
}

static void fair_share_keeps_no_room_behind_endless_jobs(void **state)
{
	struct world *w = world_with_workers(state, 2, 4);

	set_limit(w, "default", LIMIT_FAIR_SHARE, 1);
	SUBMIT(ALICE, .constraints = ON_W0);
	SUBMIT(ALICE, .constraints = ON_W1);
	advance(w, 5 * (uint64_t)SECOND);
	for (int i = 0; i < 2; i++)
		assert_int_equal(SUBMIT(BOB, .exclusive = true, .timeout_ms = HOUR_MS)->state,
				 JOB_QUEUED);
	assert_int_equal(SUBMIT(ALICE, .timeout_ms = MINUTE_MS)->state, JOB_EXECUTING);
}

static void job_that_waits_for_days_holds_its_limit_only_from_then(void **state)
{
	struct world *w = world_with_workers(state, 2, 4);

	set_limit(w, "1000", LIMIT_CPU, 400);
	SUBMIT(BOB, .constraints = ON_W0, .reserved_cpu_percent = 400, .timeout_ms = 2 * DAY_MS);
	SUBMIT(ALICE, .reserved_cpu_percent = 100, .timeout_ms = HOUR_MS);
	SUBMIT(ALICE, .constraints = ON_W0, .reserved_cpu_percent = 400, .timeout_ms = HOUR_MS);
	assert_int_equal(SUBMIT(ALICE, .reserved_cpu_percent = 100, .timeout_ms = DAY_MS)->state,
			 JOB_EXECUTING);
	assert_int_equal(
		SUBMIT(ALICE, .reserved_cpu_percent = 100, .timeout_ms = 3 * DAY_MS)->state,
		JOB_QUEUED);
}

/* --- Preemption --- */

static void jobs_that_wait_for_another_worker_prevent_no_preemption(void **state)
{
	struct world *w = world_with_workers(state, 2, 2);

	SUBMIT(ALICE, .constraints = ON_W0, .reserved_cpu_percent = 200, .timeout_ms = 2 * DAY_MS);
	const struct job_entry *victim =
		SUBMIT(ALICE, .preemptible = true, .reserved_cpu_percent = 200);

	for (uint64_t i = 1; i <= 40; i++)
		SUBMIT(ALICE, .constraints = ON_W0, .reserved_cpu_percent = 200,
		       .timeout_ms = i * HOUR_MS);
	mute_workers(w);
	const struct job_entry *job =
		SUBMIT(ALICE, .reserved_cpu_percent = 100, .timeout_ms = MINUTE_MS);

	assert_int_equal(w->ends, 1);
	report_exit(w, victim, 143);
	assert_int_equal(job->state, JOB_EXECUTING);
}

/* Alice can run two jobs, and the workers have room for more. */
static void expect_preemption_within_the_limit(struct world *w)
{
	const struct job_entry *older = SUBMIT(ALICE, .preemptible = true);

	advance(w, SECOND);
	const struct job_entry *victim = SUBMIT(ALICE, .preemptible = true);
	const struct job_entry *waiting = SUBMIT(ALICE, .preemptible = true);

	mute_workers(w);
	const struct job_entry *job = SUBMIT(ALICE, .timeout_ms = HOUR_MS);

	assert_int_equal(w->ends, 1);
	assert_int_equal(job->state, JOB_QUEUED);
	assert_true(says(why(w, job), "it starts once preemptible jobs have exited"));
	assert_false(says(why(w, job), "expected to start"));
	report_exit(w, victim, 143);
	assert_int_equal(job->state, JOB_EXECUTING);
	assert_int_equal(older->state, JOB_EXECUTING);
	assert_int_equal(victim->state, JOB_QUEUED);
	assert_int_equal(waiting->state, JOB_QUEUED);
}

static void job_preempts_within_its_owners_limit(void **state)
{
	struct world *w = world_with_workers(state, 2, 4);

	set_limit(w, "1000", LIMIT_RUNNING, 2);
	expect_preemption_within_the_limit(w);
}

static void job_preempts_within_max_active(void **state)
{
	struct world *w = world_with_workers(state, 2, 4);

	assert_int_equal(set_group(w, "all", POLICY_ROUND_ROBIN, "", 2)->code, EXIT_OK);
	expect_preemption_within_the_limit(w);
}

/* --- Explanations --- */

static void plan_names_every_worker_of_a_multi_node_job(void **state)
{
	struct world *w = world_with_workers(state, 3, 1);

	SUBMIT(BOB, .constraints = ON_W1);
	assert_true(says(PLAN(ALICE, .nodes = 2), "it would run on w0, w2"));
}

/* Valid until the next call. */
static const char *expected_at(uint64_t wall_us)
{
	static char text[64];

	snprintf(text, sizeof(text), "; expected to start by %s",
		 text_time(wall_us + SECOND - 1).s);
	return text;
}

static void start_behind_timeouts_is_exact(void **state)
{
	struct world *w = world_with_workers(state, 1, 1);
	const uint64_t begin_us = w->wall_us;

	SUBMIT(ALICE, .timeout_ms = HOUR_MS);
	const struct job_entry *second = SUBMIT(ALICE, .timeout_ms = HOUR_MS);
	const struct job_entry *third = SUBMIT(ALICE, .priority = 0);

	advance(w, 5 * (uint64_t)SECOND);
	assert_true(says(why(w, second), "; it holds a reservation"));
	assert_true(says(why(w, second), expected_at(begin_us + 1000 * HOUR_MS)));
	assert_true(says(why(w, third), expected_at(begin_us + 2000 * HOUR_MS)));
	assert_false(says(why(w, third), "estimate"));
}

static void expected_start_is_never_too_early(void **state)
{
	struct world *w = world_with_workers(state, 1, 1);

	advance(w, SECOND - w->wall_us % SECOND);
	const uint64_t begin_us = w->wall_us;

	SUBMIT(ALICE, .timeout_ms = MINUTE_MS + 400);
	const struct job_entry *job = SUBMIT(ALICE, .timeout_ms = HOUR_MS);

	assert_true(says(why(w, job), text_time(begin_us + 61 * (uint64_t)SECOND).s));
}

static void start_behind_a_job_without_a_timeout_is_an_estimate(void **state)
{
	struct world *w = world_with_workers(state, 1, 1);
	const struct job_entry *earlier = SUBMIT(ALICE, .priority = 0);

	advance(w, 30 * (uint64_t)SECOND);
	report_exit(w, earlier, 0);
	SUBMIT(ALICE, .priority = 0);
	const struct job_entry *job = SUBMIT(ALICE, .timeout_ms = HOUR_MS);

	assert_true(says(why(w, job), expected_at(w->wall_us + 30 * (uint64_t)SECOND)));
	assert_true(says(why(w, job), " (an estimate: "));
}

static void job_behind_an_unknown_end_has_no_start_and_lets_a_short_job_pass(void **state)
{
	struct world *w = world_with_workers(state, 2, 2);

	SUBMIT(ALICE, .priority = 0);
	const struct job_entry *wide =
		SUBMIT(ALICE, .priority = 1, .nodes = 2, .exclusive = true, .timeout_ms = HOUR_MS);

	assert_true(says(why(w, wide), "; no expected start while jobs without a timeout run"));
	assert_int_equal(SUBMIT(ALICE, .timeout_ms = HOUR_MS)->state, JOB_EXECUTING);
}

static void preemptible_job_has_no_expected_start(void **state)
{
	struct world *w = world_with_workers(state, 1, 1);

	SUBMIT(ALICE, .timeout_ms = HOUR_MS);
	const struct job_entry *job = SUBMIT(ALICE, .preemptible = true, .timeout_ms = HOUR_MS);

	assert_true(says(why(w, job), "; a preemptible job has no expected start"));
}

static void job_far_down_the_queue_has_no_expected_start(void **state)
{
	struct world *w = world_with_workers(state, 1, 1);

	SUBMIT(ALICE, .priority = 1, .timeout_ms = SECOND_MS,
	       .array = {.first = 1, .last = 100000, .step = 1});
	const struct job_entry *job = SUBMIT(ALICE, .timeout_ms = HOUR_MS);

	assert_true(says(why(w, job), "; it is too far down the queue for an expected start"));
}

static void job_without_a_worker_gets_only_its_reason(void **state)
{
	struct world *w = world_with_workers(state, 1, 1);

	SUBMIT(ALICE, .timeout_ms = HOUR_MS);
	const struct job_entry *job = SUBMIT(ALICE, .constraints = ON_W1);

	assert_true(says(why(w, job), "it is queued: "));
	assert_false(says(why(w, job), "expected"));
}

/* The endless job is not what it waits for. */
static void job_without_a_worker_does_not_blame_an_endless_job(void **state)
{
	struct world *w = world_with_workers(state, 1, 1);

	SUBMIT(ALICE, .priority = 0);
	const struct job_entry *behind = SUBMIT(ALICE, .priority = 0);
	const struct job_entry *elsewhere = SUBMIT(ALICE, .constraints = ON_W1);
	const struct job_entry *too_wide = SUBMIT(ALICE, .nodes = 2);
	const struct job_entry *too_many_tasks = SUBMIT(ALICE, .nodes = 1, .tasks_per_node = 2);

	assert_true(says(why(w, behind), "no expected start"));
	assert_false(says(why(w, elsewhere), "expected"));
	assert_false(says(why(w, too_wide), "expected"));
	assert_false(says(why(w, too_many_tasks), "expected"));
	/* A member that offers no slots does not count. */
	world_member(w, 1, MEMBER_ALIVE);
	assert_false(says(why(w, too_wide), "expected"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		trace_test(every_job_of_a_higher_priority_keeps_its_room),
		trace_test(multi_node_job_reserves_beside_a_job_that_waits_for_days),
		trace_test(steps_are_backfilled_by_the_sum_of_their_timeouts),
		trace_test(fair_share_keeps_no_room_behind_endless_jobs),
		trace_test(job_that_waits_for_days_holds_its_limit_only_from_then),
		trace_test(jobs_that_wait_for_another_worker_prevent_no_preemption),
		trace_test(job_preempts_within_its_owners_limit),
		trace_test(job_preempts_within_max_active),
		trace_test(plan_names_every_worker_of_a_multi_node_job),
		trace_test(start_behind_timeouts_is_exact),
		trace_test(expected_start_is_never_too_early),
		trace_test(start_behind_a_job_without_a_timeout_is_an_estimate),
		trace_test(job_behind_an_unknown_end_has_no_start_and_lets_a_short_job_pass),
		trace_test(preemptible_job_has_no_expected_start),
		trace_test(job_far_down_the_queue_has_no_expected_start),
		trace_test(job_without_a_worker_gets_only_its_reason),
		trace_test(job_without_a_worker_does_not_blame_an_endless_job),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
