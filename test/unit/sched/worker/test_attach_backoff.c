/* During a mass start, an idle worker does not repeat its requests to a busy scheduler. */
#include "test/unit/sched/worker_world.h"

#define MAX_WAIT_S 60u

static uint32_t attach_requests_in(struct world *w, uint32_t seconds, bool back_off)
{
	for (uint32_t i = 0; i < seconds; i++) {
		worker_back_off(w->worker, back_off, MAX_WAIT_S * SECOND);
		pass(w, SECOND);
	}
	const uint32_t count = count_posts(w, FRAME_ATTACH);

	forget_posts(w);
	return count;
}

static void idle_worker_asks_once_and_answers_announcements(void **state)
{
	struct world *w = world_make();

	(void)state;
	worker_back_off(w->worker, true, MAX_WAIT_S * SECOND);
	meet(w, anna, "anna");
	assert_int_equal(attach_requests_in(w, 20, true), 1);
	say_direct(w, anna, 4);
	assert_int_equal(attach_requests_in(w, 20, true), 1);
	assert_true(attach_requests_in(w, 20, false) > 1);
	world_end(w);
}

static void only_a_worker_with_jobs_gives_up_a_silent_director(void **state)
{
	(void)state;
	for (uint8_t jobs = 0; jobs <= 1; jobs++) {
		struct world *w = world_make();

		join(w, 4);
		if (jobs > 0)
			say_order(w, anna, 4, 1);
		forget_posts(w);
		assert_int_equal(attach_requests_in(w, 25, true) > 0, jobs > 0);
		world_end(w);
	}
}

static void endless_overload_delays_the_search_for_a_limited_time(void **state)
{
	struct world *w = world_make();

	(void)state;
	pass(w, 10 * MAX_WAIT_S * SECOND);
	join(w, 4);
	forget_posts(w);
	assert_int_equal(attach_requests_in(w, MAX_WAIT_S - 5, true), 0);
	assert_true(attach_requests_in(w, MAX_WAIT_S, true) > 1);
	assert_false(worker_back_off(w->worker, true, MAX_WAIT_S * SECOND));
	world_end(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(idle_worker_asks_once_and_answers_announcements),
		cmocka_unit_test(only_a_worker_with_jobs_gives_up_a_silent_director),
		cmocka_unit_test(endless_overload_delays_the_search_for_a_limited_time),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
