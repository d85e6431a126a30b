/* Steps that run beside each other: where each begins, what becomes of the others, and what a person does meanwhile. */
#include "test/unit/sched/director_plan.h"

static const uint8_t on_w1[] = "\x91\xa7node=w1";

/* One step, then three beside each other, then one. */
static const struct job_step diamond[5] = {{.name = "build"},
					   {.name = "unit"},
					   {.name = "lint", .with_previous = true, .retries = 1},
					   {.name = "docs", .with_previous = true},
					   {.name = "deploy"}};

static struct id hand_in_diamond(struct world *w, enum on_lost on_lost)
{
	return submitted_id(w, hand_in(w, (struct plan){diamond, 5, on_lost, 0, false}));
}

static void world_slots(struct world *w, int i, uint32_t slots)
{
	w->worker[i].slots = slots;
	world_connect(w, i);
}

/* How many attempts of this step the worker holds, and the last of them. */
static uint32_t holds(const struct world *w, int i, struct id job, uint32_t step,
		      struct attempt *out)
{
	const struct fake *f = &w->worker[i];
	uint32_t count = 0;

	for (uint32_t k = 0; k < f->count; k++) {
		if (!id_equal(f->held[k].attempt.job, job) || f->held[k].attempt.step != step)
			continue;
		*out = f->held[k].attempt;
		count++;
	}
	return count;
}

static void end_step(struct world *w, int i, struct id job, uint32_t step, int32_t code)
{
	struct attempt a = {.number = 0};

	assert_int_equal(holds(w, i, job, step, &a), 1);
	fake_find(&w->worker[i], a)->state = HELD_ENDED;
	fake_report(w, &w->worker[i], a, REPORT_ENDED, code);
	world_pump(w);
}

static void runs(const struct world *w, int i, struct id job, uint32_t step, bool expected)
{
	struct attempt a;

	assert_int_equal(holds(w, i, job, step, &a), expected);
}

static void a_skip_says_which_of_several(void **state)
{
	struct world *w = upgraded();
	struct id job;

	(void)state;
	world_slots(w, 0, 4);
	job = hand_in_diamond(w, ON_LOST_RESTART);
	end_step(w, 0, job, 0, 0);
	act_refused(w, job, JOB_ACTION_SKIP, "", "specify which");
	act_refused(w, job, JOB_ACTION_SKIP, "lint", "is running");
	act_refused(w, job, JOB_ACTION_SKIP, "build", "already succeeded");
	act_refused(w, job, JOB_ACTION_SKIP, "paint", "no such step");
	world_close(w);
}

/* --- all is well --- */

static void a_block_runs_at_once_in_one_directory_and_the_next_waits_for_all(void **state)
{
	struct world *w = upgraded();
	struct id job;

	(void)state;
	world_slots(w, 0, 4);
	world_slots(w, 1, 4);
	job = hand_in_diamond(w, ON_LOST_RESTART);
	end_step(w, 0, job, 0, 0);
	for (uint32_t step = 1; step <= 3; step++)
		runs(w, 0, job, step, true);
	assert_int_equal(w->worker[0].run, 1);
	assert_false(w->worker[0].begins);
	end_step(w, 0, job, 2, 0);
	end_step(w, 0, job, 1, 0);
	state_is(w, job, JOB_EXECUTING, "");
	runs(w, 0, job, 4, false);
	assert_int_equal(w->worker[0].over, 0);
	end_step(w, 0, job, 3, 0);
	runs(w, 0, job, 4, true);
	end_step(w, 0, job, 4, 0);
	state_is(w, job, JOB_DONE, "");
	assert_int_equal(w->worker[0].over, 1);
	assert_int_equal(w->worker[1].count, 0);
	world_close(w);
}

static void with_one_slot_a_block_is_run_in_order(void **state)
{
	struct world *w = upgraded();
	struct id job;

	(void)state;
	world_slots(w, 0, 1);
	job = hand_in_diamond(w, ON_LOST_RESTART);
	for (uint32_t step = 0; step < 5; step++) {
		assert_int_equal(w->worker[0].count, 1);
		end_step(w, 0, job, step, 0);
	}
	state_is(w, job, JOB_DONE, "");
	world_close(w);
}

static void a_job_may_begin_with_a_block_and_steps_may_go_elsewhere(void **state)
{
	const struct job_step step[3] = {
		{.name = "a"},
		{.name = "b", .with_previous = true, .constraints = {on_w1, 9}},
		{.name = "c", .with_previous = true}};
	struct world *w = upgraded();
	struct id job;

	(void)state;
	for (int i = 0; i < WORKERS; i++)
		world_member(w, i, MEMBER_ALIVE);
	world_slots(w, 0, 2);
	world_slots(w, 1, 2);
	job = submitted_id(w, hand_in(w, (struct plan){step, 3, ON_LOST_RESTART, 0, false}));
	runs(w, 0, job, 0, true);
	runs(w, 1, job, 1, true);
	runs(w, 0, job, 2, true);
	assert_int_equal(w->worker[1].run, 0); /* a directory of its own */
	end_step(w, 1, job, 1, 0);
	end_step(w, 0, job, 2, 0);
	end_step(w, 0, job, 0, 0);
	state_is(w, job, JOB_DONE, "");
	assert_int_equal(look(w, job).step, 0); /* whose result it has */
	world_close(w);
}

static void results_of_one_moment_are_all_taken_at_once(void **state)
{
	struct world *w = upgraded();
	struct id job;
	struct attempt a;

	(void)state;
	world_slots(w, 0, 4);
	job = hand_in_diamond(w, ON_LOST_RESTART);
	end_step(w, 0, job, 0, 0);
	for (uint32_t step = 1; step <= 3; step++) {
		assert_int_equal(holds(w, 0, job, step, &a), 1);
		fake_find(&w->worker[0], a)->state = HELD_ENDED;
		fake_report(w, &w->worker[0], a, REPORT_ENDED, 0);
	}
	world_pump(w); /* no time passes */
	runs(w, 0, job, 4, true);
	world_close(w);
}

/* --- what fails --- */

static void one_that_fails_leaves_the_others_alone_and_is_begun_again_alone(void **state)
{
	struct world *w = upgraded();
	struct id job;

	(void)state;
	world_slots(w, 0, 4);
	job = hand_in_diamond(w, ON_LOST_RESTART);
	end_step(w, 0, job, 0, 0);
	end_step(w, 0, job, 1, 7);
	state_is(w, job, JOB_FAILING, "");
	act_refused(w, job, JOB_ACTION_RETRY, "", "wait until it has ended");
	end_step(w, 0, job, 2, 5);
	runs(w, 0, job, 2, true); /* its second try */
	end_step(w, 0, job, 3, 0);
	state_is(w, job, JOB_FAILING, "");
	end_step(w, 0, job, 2, 0);
	state_is(w, job, JOB_FAILED, "");
	assert_int_equal(look(w, job).exit_code, 7);
	assert_int_equal(w->ends, 0);
	act_good(w, job, JOB_ACTION_RETRY, "");
	assert_int_equal(w->worker[0].count, 1);
	end_step(w, 0, job, 1, 0);
	end_step(w, 0, job, 4, 0);
	state_is(w, job, JOB_DONE, "");
	assert_int_equal(look(w, job).exit_code, 0);
	world_close(w);
}

static void the_failed_one_may_be_skipped(void **state)
{
	struct world *w = upgraded();
	struct id job;

	(void)state;
	world_slots(w, 0, 4);
	job = hand_in_diamond(w, ON_LOST_RESTART);
	end_step(w, 0, job, 0, 0);
	end_step(w, 0, job, 1, 7);
	end_step(w, 0, job, 2, 0);
	end_step(w, 0, job, 3, 0);
	act_good(w, job, JOB_ACTION_SKIP, "unit");
	state_is(w, job, JOB_FAILED, "");
	act_good(w, job, JOB_ACTION_RETRY, "");
	runs(w, 0, job, 4, true);
	end_step(w, 0, job, 4, 0);
	state_is(w, job, JOB_DONE, "");
	world_close(w);
}

/* --- a person --- */

static void a_stop_lets_run_what_runs_and_a_resume_goes_on(void **state)
{
	struct world *w = upgraded();
	struct id job;

	(void)state;
	world_slots(w, 0, 2);
	job = hand_in_diamond(w, ON_LOST_RESTART);
	end_step(w, 0, job, 0, 0);
	act_good(w, job, JOB_ACTION_STOP, "");
	state_is(w, job, JOB_STOPPING, "");
	end_step(w, 0, job, 1, 0);
	runs(w, 0, job, 3, false);
	end_step(w, 0, job, 2, 0);
	state_is(w, job, JOB_STOPPED, "witan job resume");
	act_good(w, job, JOB_ACTION_RESUME, "");
	runs(w, 0, job, 3, true);
	act_good(w, job, JOB_ACTION_STOP, "");
	end_step(w, 0, job, 3, 0);
	state_is(w, job, JOB_STOPPED, "stopped before step deploy");
	act_good(w, job, JOB_ACTION_RESUME, "");
	end_step(w, 0, job, 4, 0);
	state_is(w, job, JOB_DONE, "");
	world_close(w);
}

static void an_abort_ends_all_and_a_retry_begins_what_is_not_done(void **state)
{
	struct world *w = upgraded();
	struct id job;

	(void)state;
	world_slots(w, 0, 2);
	job = hand_in_diamond(w, ON_LOST_RESTART);
	end_step(w, 0, job, 0, 0);
	end_step(w, 0, job, 1, 0);
	act_good(w, job, JOB_ACTION_ABORT, "");
	state_is(w, job, JOB_ABORTED, "");
	assert_int_equal(w->ends, 2);
	assert_int_equal(w->worker[0].count, 0);
	act_good(w, job, JOB_ACTION_RETRY, "");
	runs(w, 0, job, 1, false);
	end_step(w, 0, job, 2, 0);
	end_step(w, 0, job, 3, 0);
	end_step(w, 0, job, 4, 0);
	state_is(w, job, JOB_DONE, "");
	world_close(w);
}

static void a_cancel_ends_all_for_good(void **state)
{
	struct world *w = upgraded();
	struct id job;

	(void)state;
	world_slots(w, 0, 2);
	job = hand_in_diamond(w, ON_LOST_RESTART);
	end_step(w, 0, job, 0, 0);
	cancel(w, job);
	state_is(w, job, JOB_CANCELLED, "");
	assert_int_equal(w->worker[0].count, 0);
	assert_int_equal(w->worker[0].over, 1);
	world_close(w);
}

/* --- what is lost --- */

static void one_that_rests_within_a_block_is_cancelled_at_once(void **state)
{
	struct world *w = upgraded();
	struct id job;

	(void)state;
	world_slots(w, 0, 2);
	job = hand_in_diamond(w, ON_LOST_RESTART);
	end_step(w, 0, job, 0, 0);
	act_good(w, job, JOB_ACTION_STOP, "");
	end_step(w, 0, job, 1, 0);
	end_step(w, 0, job, 2, 0);
	state_is(w, job, JOB_STOPPED, "");
	cancel(w, job);
	state_is(w, job, JOB_CANCELLED, "");
	world_close(w);
}

static void with_the_directory_all_is_lost_but_not_before_the_last_has_ended(void **state)
{
	const struct job_step step[3] = {
		{.name = "a"},
		{.name = "b", .with_previous = true, .constraints = {on_w1, 9}},
		{.name = "c", .with_previous = true}};
	struct world *w = upgraded();
	struct id job;

	(void)state;
	for (int i = 0; i < WORKERS; i++)
		world_member(w, i, MEMBER_ALIVE);
	world_slots(w, 0, 2);
	world_slots(w, 1, 2);
	job = submitted_id(w, hand_in(w, (struct plan){step, 3, ON_LOST_RESTART, 0, false}));
	w->worker[0].count = 0; /* its machine starts anew */
	w->worker[0].boot++;
	w->worker[0].machine_boot[0]++;
	world_cut(w, 0);
	world_connect(w, 0);
	assert_int_equal(w->worker[0].count, 0);
	runs(w, 1, job, 1, true);
	end_step(w, 1, job, 1, 0);
	runs(w, 0, job, 0, true);
	runs(w, 1, job, 1, true); /* it is of the new beginning */
	runs(w, 0, job, 2, true);
	end_step(w, 1, job, 1, 0);
	end_step(w, 0, job, 0, 0);
	end_step(w, 0, job, 2, 0);
	state_is(w, job, JOB_DONE, "");
	world_close(w);
}

static void where_its_lease_is_over_a_block_is_lost_whole(void **state)
{
	struct world *w = upgraded();
	struct id again, once;

	(void)state;
	world_slots(w, 0, 8);
	again = hand_in_diamond(w, ON_LOST_RESTART);
	once = hand_in_diamond(w, ON_LOST_FAIL);
	end_step(w, 0, again, 0, 0);
	end_step(w, 0, once, 0, 0);
	world_cut(w, 0);
	world_pass(w, LEASE_OVER_US + 1000);
	w->worker[0].count = 0;
	for (int i = 0; i < 8; i++)
		world_pass(w, 10000);
	state_is(w, once, JOB_FAILED, "was lost");
	world_slots(w, 1, 4);
	assert_int_equal(w->worker[1].count, 1);
	runs(w, 1, again, 0, true);
	world_close(w);
}

static void who_fails_when_lost_begins_no_step_without_the_directory(void **state)
{
	struct world *w = upgraded();
	struct id job;

	(void)state;
	world_slots(w, 0, 2);
	job = hand_in_diamond(w, ON_LOST_FAIL);
	end_step(w, 0, job, 0, 0);
	runs(w, 0, job, 3, false); /* waits for a slot there */
	w->worker[0].count = 0;
	w->worker[0].boot++;
	w->worker[0].machine_boot[0]++;
	world_cut(w, 0);
	world_slots(w, 1, 4);
	world_connect(w, 0);
	world_pass(w, 10000);
	state_is(w, job, JOB_FAILED, "attempt was lost on its worker");
	assert_int_equal(look(w, job).exit_code, EXIT_RUN_FAILED);
	assert_int_equal(w->worker[1].count, 0);
	act_good(w, job, JOB_ACTION_RETRY, "");
	assert_int_equal(w->worker[0].count + w->worker[1].count, 1);
	runs(w, w->worker[1].count ? 1 : 0, job, 0, true);
	world_close(w);
}

static void an_order_that_was_never_taken_is_said_again(void **state)
{
	struct world *w = upgraded();
	struct id job;
	struct attempt before, after;

	(void)state;
	world_slots(w, 0, 4);
	job = hand_in_diamond(w, ON_LOST_RESTART);
	end_step(w, 0, job, 0, 0);
	assert_int_equal(holds(w, 0, job, 2, &before), 1);
	w->worker[0].count = 2; /* of the third it never heard */
	world_fail_over(w);
	world_connect(w, 0);
	assert_int_equal(w->worker[0].count, 3);
	assert_int_equal(holds(w, 0, job, 2, &after), 1);
	assert_int_equal(before.number, after.number);
	world_close(w);
}

static void a_change_of_director_disturbs_no_block(void **state)
{
	struct world *w = upgraded();
	struct id job;

	(void)state;
	world_slots(w, 0, 4);
	job = hand_in_diamond(w, ON_LOST_RESTART);
	end_step(w, 0, job, 0, 0);
	end_step(w, 0, job, 3, 0);
	world_fail_over(w);
	world_connect(w, 0);
	assert_int_equal(w->worker[0].count, 2);
	end_step(w, 0, job, 1, 0);
	end_step(w, 0, job, 2, 0);
	end_step(w, 0, job, 4, 0);
	state_is(w, job, JOB_DONE, "");
	assert_int_equal(w->orders, 5);
	world_close(w);
}

/* Their worker was removed and came back with both. */
static void a_person_restores_all_steps_of_a_job_at_one_time(void **state)
{
	struct world *w = upgraded();
	struct id job;

	(void)state;
	world_slots(w, 0, 4);
	world_member(w, 0, MEMBER_ALIVE);
	job = hand_in_diamond(w, ON_LOST_HOLD);
	end_step(w, 0, job, 0, 0);
	world_cut(w, 0);
	world_pass(w, LEASE_OVER_US);
	assert_int_equal(decide(w, "remove", "w0")->code, EXIT_OK);
	world_connect(w, 0);
	assert_true(look(w, job).unknown);
	assert_int_equal(decide(w, "restore", "w0")->code, EXIT_OK);
	assert_false(look(w, job).unknown);
	world_close(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_skip_says_which_of_several),
		cmocka_unit_test(a_block_runs_at_once_in_one_directory_and_the_next_waits_for_all),
		cmocka_unit_test(with_one_slot_a_block_is_run_in_order),
		cmocka_unit_test(a_job_may_begin_with_a_block_and_steps_may_go_elsewhere),
		cmocka_unit_test(results_of_one_moment_are_all_taken_at_once),
		cmocka_unit_test(one_that_fails_leaves_the_others_alone_and_is_begun_again_alone),
		cmocka_unit_test(the_failed_one_may_be_skipped),
		cmocka_unit_test(a_stop_lets_run_what_runs_and_a_resume_goes_on),
		cmocka_unit_test(an_abort_ends_all_and_a_retry_begins_what_is_not_done),
		cmocka_unit_test(a_cancel_ends_all_for_good),
		cmocka_unit_test(one_that_rests_within_a_block_is_cancelled_at_once),
		cmocka_unit_test(with_the_directory_all_is_lost_but_not_before_the_last_has_ended),
		cmocka_unit_test(where_its_lease_is_over_a_block_is_lost_whole),
		cmocka_unit_test(who_fails_when_lost_begins_no_step_without_the_directory),
		cmocka_unit_test(an_order_that_was_never_taken_is_said_again),
		cmocka_unit_test(a_change_of_director_disturbs_no_block),
		cmocka_unit_test(a_person_restores_all_steps_of_a_job_at_one_time),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
