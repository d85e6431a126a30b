/* Jobs of several steps, and what a person does with them. */
#include "test/unit/sched/director_plan.h"

/* --- refusals --- */

static void a_time_that_has_passed_is_refused(void **state)
{
	struct world *w = upgraded();
	struct heard_answer *a;

	(void)state;
	a = answer_of(w, hand_in(w, (struct plan){three, 3, 0, WALL - 3600 * SECOND, false}));
	assert_int_equal(a->code, EXIT_USAGE);
	assert_non_null(strstr(a->why, "has passed"));
	world_close(w);
}

static void an_act_that_the_state_does_not_allow_is_refused_with_the_reason(void **state)
{
	struct world *w = upgraded();
	struct id job = three_steps(w, ON_LOST_RESTART);

	(void)state;
	act_refused(w, job, JOB_ACTION_ABORT, "", "is not running");
	act_refused(w, job, JOB_ACTION_ARCHIVE, "", "has not ended");
	act_refused(w, job, JOB_ACTION_SKIP, "paint", "no such step");
	world_connect(w, 0);
	act_refused(w, job, JOB_ACTION_SKIP, "", "is running");
	end_job(w, 0, job, 0);
	act_refused(w, job, JOB_ACTION_SKIP, "build", "already succeeded");
	world_cut(w, 0);
	act_refused(w, job, JOB_ACTION_STOP, "", "is unreachable");
	act_refused(w, job, JOB_ACTION_RETRY, "", "is unreachable");
	act_refused(w, job, JOB_ACTION_RESUME, "", "is unreachable");
	act_refused(w, job, JOB_ACTION_ARCHIVE, "", "has not ended");
	world_close(w);
}

/* --- steps --- */

static void steps_run_in_order_on_one_worker_in_one_directory(void **state)
{
	struct world *w = upgraded();
	struct id job;
	uint32_t commits;

	(void)state;
	world_connect(w, 0);
	world_connect(w, 1);
	job = three_steps(w, ON_LOST_RESTART);
	for (uint32_t i = 0; i < 3; i++) {
		const struct fake *f = &w->worker[0];

		assert_int_equal(f->ordered.step, i);
		assert_int_equal(f->ordered.number, 1);
		assert_int_equal(f->run, 1);
		assert_int_equal(f->begins, i == 0);
		assert_int_equal(f->over, 0);
		commits = w->commits;
		end_job(w, 0, job, 0);
		assert_int_equal(w->commits, commits + 1); /* the result and the next order */
	}
	assert_int_equal(w->worker[0].over, 1);
	assert_int_equal(w->worker[1].count, 0);
	state_is(w, job, JOB_DONE, "");
	world_close(w);
}

static void a_failed_step_is_tried_again_later_and_then_it_was_all(void **state)
{
	const struct job_step step[2] = {{.name = "flaky", .retries = 2, .backoff_ms = 1000},
					 {.name = "last"}};
	struct world *w = upgraded();
	struct id job;

	(void)state;
	world_connect(w, 0);
	job = submitted_id(w, hand_in(w, (struct plan){.step = step, .steps = 2}));
	end_job(w, 0, job, 3);
	state_is(w, job, JOB_SCHEDULED, "try 1 of 3 of step flaky ended with code 3");
	world_pass(w, SECOND - 1000);
	assert_int_equal(w->worker[0].count, 0);
	world_pass(w, 2000);
	assert_int_equal(w->worker[0].ordered.number, 2);
	assert_false(w->worker[0].begins);
	end_job(w, 0, job, 3);
	world_pass(w, SECOND + 1000);
	assert_int_equal(w->worker[0].count, 0); /* twice as long */
	world_pass(w, SECOND);
	end_job(w, 0, job, 4);
	state_is(w, job, JOB_FAILED, "");
	assert_int_equal(look(w, job).exit_code, 4);
	act_good(w, job, JOB_ACTION_RETRY, "");
	assert_int_equal(w->worker[0].ordered.number, 4);
	end_job(w, 0, job, 0);
	end_job(w, 0, job, 0);
	state_is(w, job, JOB_DONE, "");
	world_close(w);
}

static void a_clock_that_is_set_back_does_not_keep_a_try_waiting(void **state)
{
	const struct job_step step[1] = {{.retries = 1, .backoff_ms = 1000}};
	struct world *w = upgraded();
	struct id job;

	(void)state;
	world_connect(w, 0);
	job = submitted_id(w, hand_in(w, (struct plan){.step = step, .steps = 1}));
	end_job(w, 0, job, 3);
	w->wall_us -= UINT64_C(7200) * SECOND;
	world_pass(w, 2 * SECOND);
	end_job(w, 0, job, 0);
	state_is(w, job, JOB_DONE, "");
	world_close(w);
}

static void a_pause_waits_for_a_person_and_gives_the_slot_up(void **state)
{
	const struct job_step step[2] = {{.name = "build"},
					 {.name = "deploy", .pause_before = true}};
	struct world *w = upgraded();
	struct id job;

	(void)state;
	world_connect(w, 0);
	world_connect(w, 1);
	job = submitted_id(w, hand_in(w, (struct plan){.step = step, .steps = 2}));
	end_job(w, 0, job, 0);
	state_is(w, job, JOB_STOPPED, "paused before step deploy: witan job resume ");
	assert_int_equal(w->worker[0].over, 0);
	act_good(w, job, JOB_ACTION_RESUME, "");
	act_good(w, job, JOB_ACTION_RESUME, "");        /* its answer was lost */
	assert_int_equal(w->worker[0].ordered.step, 1); /* where its directory is */
	assert_int_equal(w->worker[0].run, 1);
	end_job(w, 0, job, 0);
	state_is(w, job, JOB_DONE, "");
	world_close(w);
}

static void a_stop_ends_at_the_steps_border(void **state)
{
	struct world *w = upgraded();
	struct id job;

	(void)state;
	world_connect(w, 0);
	job = three_steps(w, ON_LOST_RESTART);
	act_good(w, job, JOB_ACTION_STOP, "");
	state_is(w, job, JOB_STOPPING, "");
	act_good(w, job, JOB_ACTION_RESUME, ""); /* taken back */
	act_good(w, job, JOB_ACTION_STOP, "");
	end_job(w, 0, job, 0);
	state_is(w, job, JOB_STOPPED, "stopped before step test");
	assert_int_equal(w->worker[0].count, 0);
	act_good(w, job, JOB_ACTION_SKIP, "");
	act_good(w, job, JOB_ACTION_RESUME, "");
	assert_int_equal(w->worker[0].ordered.step, 2);
	end_job(w, 0, job, 0);
	state_is(w, job, JOB_DONE, "");
	world_close(w);
}

static void an_abort_ends_the_step_and_a_retry_begins_it_again(void **state)
{
	struct world *w = upgraded();
	struct id job;

	(void)state;
	world_connect(w, 0);
	job = three_steps(w, ON_LOST_RESTART);
	end_job(w, 0, job, 0);
	act_good(w, job, JOB_ACTION_ABORT, "");
	state_is(w, job, JOB_ABORTED, "");
	assert_int_equal(w->ends, 1);
	act_good(w, job, JOB_ACTION_RETRY, "");
	assert_int_equal(w->worker[0].ordered.step, 1);
	assert_int_equal(w->worker[0].ordered.number, 2);
	assert_int_equal(w->worker[0].run, 1);
	world_close(w);
}

static void what_is_left_may_be_skipped_whole(void **state)
{
	struct world *w = upgraded();
	struct id job;

	(void)state;
	world_connect(w, 0);
	job = three_steps(w, ON_LOST_RESTART);
	act_good(w, job, JOB_ACTION_SKIP, "deploy");
	end_job(w, 0, job, 0);
	end_job(w, 0, job, 1);
	state_is(w, job, JOB_FAILED, "");
	act_good(w, job, JOB_ACTION_SKIP, "2");
	state_is(w, job, JOB_DONE, "skipped");
	assert_int_equal(look(w, job).exit_code, 0);
	world_close(w);
}

static void who_skips_a_step_does_not_skip_the_pause_behind_it(void **state)
{
	const struct job_step step[2] = {{.name = "build", .retries = 2, .backoff_ms = 3600000},
					 {.name = "deploy", .pause_before = true}};
	struct world *w = upgraded();
	struct id job;

	(void)state;
	world_connect(w, 0);
	job = submitted_id(w, hand_in(w, (struct plan){.step = step, .steps = 2}));
	end_job(w, 0, job, 1);
	act_good(w, job, JOB_ACTION_SKIP, "");
	state_is(w, job, JOB_STOPPED, "paused before step deploy");
	assert_int_equal(w->worker[0].count, 0);
	act_good(w, job, JOB_ACTION_RESUME, "");
	assert_int_equal(w->worker[0].ordered.step, 1);
	world_close(w);
}

static void who_skips_a_step_between_two_tries_does_not_wait_for_the_next(void **state)
{
	const struct job_step step[2] = {{.name = "build", .retries = 2, .backoff_ms = 3600000},
					 {.name = "test"}};
	struct world *w = upgraded();
	struct id job;

	(void)state;
	world_connect(w, 0);
	job = submitted_id(w, hand_in(w, (struct plan){.step = step, .steps = 2}));
	end_job(w, 0, job, 1);
	state_is(w, job, JOB_SCHEDULED, "try 1 of 3");
	act_good(w, job, JOB_ACTION_SKIP, "");
	assert_int_equal(w->worker[0].ordered.step, 1);
	end_job(w, 0, job, 0);
	state_is(w, job, JOB_DONE, "");
	world_close(w);
}

/* --- what is lost --- */

static void with_its_worker_the_job_begins_anew_elsewhere(void **state)
{
	struct world *w = upgraded();
	struct id job;

	(void)state;
	world_connect(w, 0);
	job = three_steps(w, ON_LOST_RESTART);
	end_job(w, 0, job, 0);
	world_cut(w, 0);
	world_pass(w, LEASE_OVER_US + 1000);
	w->worker[0].count = 0; /* its keeper ended it */
	world_connect(w, 1);
	assert_int_equal(w->worker[1].ordered.step, 0);
	assert_int_equal(w->worker[1].ordered.number, 2);
	assert_int_equal(w->worker[1].run, 2);
	assert_true(w->worker[1].begins);
	world_close(w);
}

static void an_agent_that_restarts_between_two_steps_loses_none(void **state)
{
	struct world *w = upgraded();
	struct id job;

	(void)state;
	world_connect(w, 0);
	job = three_steps(w, ON_LOST_RESTART);
	end_job(w, 0, job, 0);
	w->worker[0].count = 0; /* the order for the second had just come */
	w->worker[0].boot++;
	world_cut(w, 0);
	world_connect(w, 0);
	assert_int_equal(w->worker[0].ordered.step, 1);
	assert_int_equal(w->worker[0].ordered.number, 2);
	assert_int_equal(w->worker[0].run, 1);
	world_close(w);
}

static void a_machine_that_restarts_loses_all(void **state)
{
	struct world *w = upgraded();
	struct id job;

	(void)state;
	world_connect(w, 0);
	job = three_steps(w, ON_LOST_RESTART);
	end_job(w, 0, job, 0);
	w->worker[0].count = 0;
	w->worker[0].boot++;
	w->worker[0].machine_boot[0]++;
	world_cut(w, 0);
	world_connect(w, 0);
	assert_int_equal(w->worker[0].ordered.step, 0);
	assert_true(w->worker[0].begins);
	world_close(w);
}

static void who_waits_for_a_lost_worker_begins_anew_or_fails(void **state)
{
	struct world *w = upgraded();
	struct id again, once, holds;

	(void)state;
	world_connect(w, 0);
	w->worker[0].slots = 3;
	fake_attach(w, &w->worker[0]);
	world_pump(w);
	again = three_steps(w, ON_LOST_RESTART);
	once = three_steps(w, ON_LOST_FAIL);
	holds = three_steps(w, ON_LOST_HOLD);
	act_good(w, again, JOB_ACTION_STOP, "");
	act_good(w, once, JOB_ACTION_STOP, "");
	act_good(w, holds, JOB_ACTION_STOP, "");
	end_job(w, 0, again, 0);
	end_job(w, 0, once, 0);
	end_job(w, 0, holds, 0);
	world_connect(w, 1);
	world_cut(w, 0);
	act_good(w, again, JOB_ACTION_RESUME, "");
	act_good(w, once, JOB_ACTION_RESUME, "");
	act_good(w, holds, JOB_ACTION_RESUME, "");
	assert_int_equal(w->worker[1].count, 0);
	world_pass(w, LEASE_OVER_US + 1000);
	world_connect(w, 1);
	assert_int_equal(w->worker[1].count, 1);
	assert_true(id_equal(w->worker[1].ordered.job, again));
	assert_int_equal(w->worker[1].ordered.step, 0);
	state_is(w, once, JOB_FAILED, "was lost");
	state_is(w, holds, JOB_QUEUED, "resumed");
	world_connect(w, 0);
	assert_true(id_equal(w->worker[0].ordered.job, holds));
	assert_int_equal(w->worker[0].ordered.step, 1);
	world_close(w);
}

static void a_retry_whose_directory_was_lost_begins_anew(void **state)
{
	struct world *w = upgraded();
	struct id lost, failed;

	(void)state;
	world_connect(w, 0);
	lost = three_steps(w, ON_LOST_FAIL);
	failed = three_steps(w, ON_LOST_FAIL);
	end_job(w, 0, lost, 0);
	end_job(w, 0, failed, 0);
	end_job(w, 0, failed, 1);
	world_cut(w, 0);
	world_pass(w, LEASE_OVER_US + 1000);
	w->worker[0].count = 0; /* its keeper ended what ran */
	state_is(w, lost, JOB_FAILED, "was lost");
	world_connect(w, 1);
	act_good(w, lost, JOB_ACTION_RETRY, "");
	assert_true(id_equal(w->worker[1].ordered.job, lost));
	assert_int_equal(w->worker[1].ordered.step, 0);
	assert_true(w->worker[1].begins);
	act_good(w, failed, JOB_ACTION_RETRY, "");
	assert_true(id_equal(w->worker[1].ordered.job, failed));
	assert_int_equal(w->worker[1].ordered.step, 0);
	assert_true(w->worker[1].begins);
	world_close(w);
}

static void a_change_of_director_goes_on_with_the_same_step(void **state)
{
	struct world *w = upgraded();
	struct id job;

	(void)state;
	world_connect(w, 0);
	job = three_steps(w, ON_LOST_RESTART);
	end_job(w, 0, job, 0);
	world_fail_over(w);
	world_connect(w, 0);
	assert_int_equal(w->worker[0].count, 1);
	end_job(w, 0, job, 0);
	end_job(w, 0, job, 0);
	state_is(w, job, JOB_DONE, "");
	assert_int_equal(w->orders, 3);
	world_close(w);
}

/* --- a step on another worker --- */

/* Builds here, signs where the key is, and goes on here. */
static struct id with_a_satellite(struct world *w)
{
	static const uint8_t there[] = "\x91\xa7node=w1";
	const struct job_step step[3] = {
		{.name = "build"},
		{.name = "sign", .constraints = {there, sizeof(there) - 1}},
		{.name = "deploy"},
	};

	for (int i = 0; i < WORKERS; i++)
		world_member(w, i, MEMBER_ALIVE);
	return submitted_id(w, hand_in(w, (struct plan){.step = step, .steps = 3}));
}

static void a_step_runs_elsewhere_and_the_job_returns(void **state)
{
	struct world *w = upgraded();
	struct id job;

	(void)state;
	world_connect(w, 0);
	job = with_a_satellite(w);
	end_job(w, 0, job, 0);
	state_is(w, job, JOB_QUEUED, "continuing with step sign");
	world_connect(w, 1);
	assert_int_equal(w->worker[1].ordered.step, 1);
	assert_int_equal(w->worker[1].run, 0); /* in a directory of its own */
	end_job(w, 1, job, 0);
	assert_int_equal(w->worker[0].ordered.step, 2);
	assert_int_equal(w->worker[0].run, 1);
	assert_false(w->worker[0].begins);
	end_job(w, 0, job, 0);
	state_is(w, job, JOB_DONE, "");
	world_close(w);
}

static void a_step_that_asks_for_a_worker_has_its_own_directory_at_home_too(void **state)
{
	static const uint8_t here[] = "\x91\xa7node=w0";
	const struct job_step step[2] = {{.name = "build"},
					 {.name = "sign", .constraints = {here, sizeof(here) - 1}}};
	struct world *w = upgraded();
	struct id job;

	(void)state;
	world_member(w, 0, MEMBER_ALIVE);
	world_connect(w, 0);
	job = submitted_id(w, hand_in(w, (struct plan){.step = step, .steps = 2}));
	assert_int_equal(w->worker[0].run, 1);
	end_job(w, 0, job, 0);
	assert_int_equal(w->worker[0].ordered.step, 1);
	assert_int_equal(w->worker[0].run, 0);
	world_close(w);
}

static void with_a_satellite_only_its_step_is_lost(void **state)
{
	struct world *w = upgraded();
	struct id job;

	(void)state;
	world_connect(w, 0);
	world_connect(w, 1);
	job = with_a_satellite(w);
	end_job(w, 0, job, 0);
	world_cut(w, 1);
	w->worker[1].count = 0;
	world_pass(w, LEASE_OVER_US + 1000);
	state_is(w, job, JOB_QUEUED, "was lost");
	world_connect(w, 0);
	world_connect(w, 1);
	assert_int_equal(w->worker[1].ordered.step, 1);
	assert_int_equal(w->worker[1].ordered.number, 3);
	end_job(w, 1, job, 0);
	assert_int_equal(w->worker[0].ordered.step, 2);
	world_close(w);
}

static void a_satellite_whose_job_moved_on_is_acknowledged_and_changes_nothing(void **state)
{
	struct world *w = upgraded();
	struct fake *away = &w->worker[1];
	struct id job;

	(void)state;
	world_connect(w, 0);
	world_connect(w, 1);
	job = with_a_satellite(w);
	end_job(w, 0, job, 0);
	struct attempt old = away->ordered;
	world_cut(w, 1);
	world_pass(w, LEASE_OVER_US + 1000);
	away->held[0].state = HELD_ENDED; /* well, and nobody heard it in time */
	world_connect(w, 0);
	world_connect(w, 1);
	assert_int_equal(away->ordered.number, old.number + 1);
	w->reported = 0;
	fake_report(w, away, old, REPORT_ENDED, 0);
	world_pump(w);
	assert_int_equal(w->reported, 1);
	assert_int_equal(away->count, 1);
	assert_int_equal(w->worker[0].ordered.step, 0);
	end_job(w, 1, job, 0);
	assert_int_equal(w->worker[0].ordered.step, 2);
	world_close(w);
}

static void with_its_home_the_job_begins_anew_though_a_satellite_ran(void **state)
{
	struct world *w = upgraded();
	struct id job;

	(void)state;
	world_connect(w, 0);
	world_connect(w, 1);
	job = with_a_satellite(w);
	end_job(w, 0, job, 0);
	world_cut(w, 0);
	world_pass(w, 4 * SECOND);
	end_job(w, 1, job, 0);
	state_is(w, job, JOB_QUEUED, "continuing with step deploy");
	world_pass(w, LEASE_OVER_US);
	world_connect(w, 2);
	assert_int_equal(w->worker[2].ordered.step, 0);
	assert_true(w->worker[2].begins);
	world_close(w);
}

/* --- times --- */

static void a_job_waits_for_its_time_over_a_change_of_director(void **state)
{
	struct world *w = upgraded();
	struct id job;

	(void)state;
	world_connect(w, 0);
	job = submitted_id(w, hand_in(w, (struct plan){three, 1, 0, WALL + 30 * SECOND, false}));
	world_pass(w, 10 * SECOND);
	state_is(w, job, JOB_SCHEDULED, "");
	assert_int_equal(director_stats(w->director[0]).running, 0);
	world_fail_over(w);
	world_connect(w, 0);
	assert_int_equal(w->worker[0].count, 0);
	w->wall_us += 25 * SECOND; /* the clock is set */
	world_pass(w, SECOND);
	assert_int_equal(w->worker[0].count, 1);
	assert_int_equal(director_stats(w->director[1]).running, 1);
	world_close(w);
}

static void a_job_that_is_kept_is_archived_by_a_person(void **state)
{
	struct world *w = upgraded();
	struct id job, other;

	(void)state;
	world_connect(w, 0);
	job = submitted_id(w, hand_in(w, (struct plan){three, 1, 0, 0, true}));
	other = submitted_id(w, hand_in(w, (struct plan){three, 1, 0, 0, true}));
	end_job(w, 0, job, 0);
	end_job(w, 0, other, 0);
	state_is(w, job, JOB_EXECUTED, "");
	act_good(w, job, JOB_ACTION_ARCHIVE, "");
	act_good(w, job, JOB_ACTION_ARCHIVE, "");
	state_is(w, job, JOB_DONE, "");
	cancel(w, other);
	state_is(w, other, JOB_CANCELLED, "");
	world_close(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_time_that_has_passed_is_refused),
		cmocka_unit_test(an_act_that_the_state_does_not_allow_is_refused_with_the_reason),
		cmocka_unit_test(steps_run_in_order_on_one_worker_in_one_directory),
		cmocka_unit_test(a_failed_step_is_tried_again_later_and_then_it_was_all),
		cmocka_unit_test(a_clock_that_is_set_back_does_not_keep_a_try_waiting),
		cmocka_unit_test(a_pause_waits_for_a_person_and_gives_the_slot_up),
		cmocka_unit_test(a_stop_ends_at_the_steps_border),
		cmocka_unit_test(an_abort_ends_the_step_and_a_retry_begins_it_again),
		cmocka_unit_test(what_is_left_may_be_skipped_whole),
		cmocka_unit_test(who_skips_a_step_does_not_skip_the_pause_behind_it),
		cmocka_unit_test(who_skips_a_step_between_two_tries_does_not_wait_for_the_next),
		cmocka_unit_test(with_its_worker_the_job_begins_anew_elsewhere),
		cmocka_unit_test(an_agent_that_restarts_between_two_steps_loses_none),
		cmocka_unit_test(a_machine_that_restarts_loses_all),
		cmocka_unit_test(who_waits_for_a_lost_worker_begins_anew_or_fails),
		cmocka_unit_test(a_retry_whose_directory_was_lost_begins_anew),
		cmocka_unit_test(a_change_of_director_goes_on_with_the_same_step),
		cmocka_unit_test(a_step_runs_elsewhere_and_the_job_returns),
		cmocka_unit_test(a_step_that_asks_for_a_worker_has_its_own_directory_at_home_too),
		cmocka_unit_test(with_a_satellite_only_its_step_is_lost),
		cmocka_unit_test(
			a_satellite_whose_job_moved_on_is_acknowledged_and_changes_nothing),
		cmocka_unit_test(with_its_home_the_job_begins_anew_though_a_satellite_ran),
		cmocka_unit_test(a_job_waits_for_its_time_over_a_change_of_director),
		cmocka_unit_test(a_job_that_is_kept_is_archived_by_a_person),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
