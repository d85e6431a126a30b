/* An idle agent that is about to exit takes no attempt, which the next agent would have to call lost. */
#include "test/unit/sched/worker_world.h"

static void idle_agent_waits_for_a_lease_before_it_stops(void **state)
{
	struct world *w = world_make();

	(void)state;
	join(w, 4);
	worker_set_accepting(w->worker, w->now_us, false, w->outbox);
	worker_does(w);
	say_attached(w, anna, 4);
	assert_true(worker_is_drained(w->worker));
	assert_false(worker_can_stop(w->worker));
	say_lease(w, anna, 4);
	assert_true(worker_can_stop(w->worker));
	world_end(w);
}

static void exiting_agent_does_not_attach_again(void **state)
{
	struct world *w = world_make();

	(void)state;
	join(w, 4);
	worker_prepare_exit(w->worker);
	forget_posts(w);
	say_direct(w, anna, 4);
	pass(w, SECOND);
	assert_int_equal(count_posts(w, FRAME_ATTACH), 0);
	world_end(w);
}

static void exiting_agent_gives_an_assignment_back(void **state)
{
	struct world *w = world_make();
	struct attempt_report report;

	(void)state;
	join(w, 4);
	worker_prepare_exit(w->worker);
	say_order(w, anna, 4, 1);
	assert_int_equal(reported_kind(w, 1, &report), REPORT_REFUSED);
	assert_int_equal(report.code, REFUSAL_WORKER_FAULT);
	assert_int_equal(w->spawns, 0);
	world_end(w);
}

static void agent_with_jobs_attaches_until_it_exits(void **state)
{
	struct world *w = world_make();

	(void)state;
	join(w, 4);
	say_order(w, anna, 4, 1);
	worker_prepare_exit(w->worker);
	forget_posts(w);
	say_direct(w, anna, 4);
	assert_int_equal(last_attach(w).held_count, 1);
	world_end(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(idle_agent_waits_for_a_lease_before_it_stops),
		cmocka_unit_test(exiting_agent_does_not_attach_again),
		cmocka_unit_test(exiting_agent_gives_an_assignment_back),
		cmocka_unit_test(agent_with_jobs_attaches_until_it_exits),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
