/* What is cancelled, in each state. */
#include "test/unit/sched/director_talk.h"

static void a_queued_job_is_cancelled_where_it_waits(void **state)
{
	struct world *w = world_open(100);
	struct id job = submit_good(w, ON_LOST_RESTART);

	(void)state;
	assert_int_equal(answer_of(w, cancel(w, job))->code, EXIT_OK);
	assert_int_equal(look(w, job).state, JOB_CANCELLED);
	world_connect(w, 0);
	assert_int_equal(w->orders, 0);
	assert_int_equal(answer_of(w, cancel(w, job))->code, EXIT_OK); /* twice is harmless */
	world_close(w);
}

static void a_running_job_is_ended_by_its_worker_and_then_cancelled(void **state)
{
	struct world *w = world_open(100);
	struct id job;

	(void)state;
	world_connect(w, 0);
	job = submit_good(w, ON_LOST_RESTART);
	assert_int_equal(answer_of(w, cancel(w, job))->code, EXIT_OK);
	assert_int_equal(w->ends, 1);
	assert_int_equal(look(w, job).state, JOB_CANCELLED);
	assert_int_equal(look(w, job).exit_code, 143);
	assert_int_equal(w->reported, 1);
	world_close(w);
}

static void a_cancel_that_meets_a_commit_in_flight_waits_for_it(void **state)
{
	struct world *w = world_open(100);
	uint64_t request;
	struct id job = submit_good(w, ON_LOST_RESTART);

	(void)state;
	w->store = STORE_SLOW;
	world_connect(w, 0);
	world_release(w, STORE_GOOD);
	assert_int_equal(look(w, job).state, JOB_EXECUTING);
	w->store = STORE_SLOW;
	w->worker[0].held[0].state = HELD_ENDED;
	fake_report(w, &w->worker[0], w->worker[0].held[0].attempt, REPORT_ENDED, 0);
	world_pump(w);
	request = cancel(w, job);
	assert_false(answer_of(w, request)->came);
	world_release(w, STORE_GOOD);
	assert_int_equal(answer_of(w, request)->code, EXIT_ERROR);
	assert_string_equal(answer_of(w, request)->why, "the job has already ended");
	assert_int_equal(look(w, job).state, JOB_DONE);
	world_close(w);
}

static void a_job_that_ended_can_not_be_cancelled(void **state)
{
	struct world *w = world_open(100);
	struct id job;

	(void)state;
	world_connect(w, 0);
	job = submit_good(w, ON_LOST_RESTART);
	end_job(w, 0, job, 0);
	assert_int_equal(answer_of(w, cancel(w, job))->code, EXIT_ERROR);
	assert_int_equal(look(w, job).state, JOB_DONE);
	world_close(w);
}

static void a_cancelled_job_of_a_lost_worker_is_cancelled_when_its_lease_is_over(void **state)
{
	struct world *w = world_open(100);
	struct id job, hold;

	(void)state;
	world_connect(w, 0);
	job = submit_good(w, ON_LOST_RESTART);
	hold = submit_good(w, ON_LOST_HOLD);
	world_cut(w, 0);
	cancel(w, job);
	cancel(w, hold);
	assert_int_equal(look(w, job).state, JOB_CANCELLING);
	world_pass(w, LEASE_OVER_US + 1000);
	assert_int_equal(look(w, job).state, JOB_CANCELLED);
	assert_int_equal(look(w, hold).state, JOB_CANCELLING); /* it may still run */
	cancel(w, hold);
	assert_int_equal(look(w, hold).state, JOB_CANCELLED); /* a person said it twice */
	world_close(w);
}

/* It runs where nobody reaches, and another directs since. */
static struct id cancel_unheard(struct world *w)
{
	struct id job;

	world_connect(w, 0);
	job = submit_good(w, ON_LOST_RESTART);
	world_cut(w, 0);
	cancel(w, job);
	assert_int_equal(w->ends, 0);
	world_fail_over(w);
	return job;
}

static void a_cancel_reaches_the_worker_when_it_comes_back(void **state)
{
	struct world *w = world_open(100);
	struct id job = cancel_unheard(w);

	(void)state;
	world_connect(w, 0);
	assert_int_equal(w->ends, 1);
	assert_int_equal(look(w, job).state, JOB_CANCELLED);
	world_close(w);
}

/* It was sent before the last director's order, and read after that one's end. */
static void an_inventory_of_before_the_order_does_not_end_a_cancelled_job(void **state)
{
	struct world *w = world_open(100);
	struct id job = cancel_unheard(w);

	(void)state;
	w->worker[0].spool_lost = true;
	w->worker[0].mute = true;
	world_connect(w, 0);
	assert_int_equal(w->ends, 1); /* the worker is asked, and it still runs there */
	assert_int_equal(look(w, job).state, JOB_CANCELLING);
	w->worker[0].spool_lost = false;
	w->worker[0].mute = false;
	fake_attach(w, &w->worker[0]);
	world_pump(w);
	assert_int_equal(w->ends, 2);
	assert_int_equal(look(w, job).state, JOB_CANCELLED);
	world_close(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_queued_job_is_cancelled_where_it_waits),
		cmocka_unit_test(a_running_job_is_ended_by_its_worker_and_then_cancelled),
		cmocka_unit_test(a_cancel_that_meets_a_commit_in_flight_waits_for_it),
		cmocka_unit_test(a_job_that_ended_can_not_be_cancelled),
		cmocka_unit_test(
			a_cancelled_job_of_a_lost_worker_is_cancelled_when_its_lease_is_over),
		cmocka_unit_test(a_cancel_reaches_the_worker_when_it_comes_back),
		cmocka_unit_test(an_inventory_of_before_the_order_does_not_end_a_cancelled_job),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
