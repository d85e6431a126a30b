/* A director sends a task again once its refusal is no longer listed. The removal of its directory
 * must be over by then, because it would delete the files of the running task. */
#include "test/unit/sched/worker_world.h"

/* Job 1 was given back, and its directory has yet to be removed. */
static int set_up(void **state)
{
	struct world *w = world_make();
	struct attempt_report report;

	join(w, 4);
	worker_stop_jobs(w->worker, w->now_us, w->outbox);
	worker_does(w);
	w->disk_holds = true;
	say_order(w, anna, 4, 1);
	assert_int_equal(reported_kind(w, 1, &report), REPORT_REFUSED);
	*state = w;
	return 0;
}

static int tear_down(void **state)
{
	world_end(*state);
	return 0;
}

static bool is_listed(struct world *w)
{
	say_direct(w, anna, 4);
	const uint32_t count = last_attach(w).held_count;

	say_attached(w, anna, 4);
	return count > 0;
}

static void refusal_is_listed_until_its_directory_is_gone(void **state)
{
	struct world *w = *state;

	say_reported(w, anna, 4, 1);
	assert_true(is_listed(w));
	release_disk(w);
	assert_false(is_listed(w));
}

static void refusal_is_listed_until_it_is_acknowledged(void **state)
{
	struct world *w = *state;

	release_disk(w);
	assert_true(is_listed(w));
	say_reported(w, anna, 4, 1);
	assert_false(is_listed(w));
}

#define worker_test(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		worker_test(refusal_is_listed_until_its_directory_is_gone),
		worker_test(refusal_is_listed_until_it_is_acknowledged),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
