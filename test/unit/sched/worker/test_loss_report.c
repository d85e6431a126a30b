/* A worker remembers a lost attempt until a director has committed the loss. */
#include "test/unit/sched/worker_world.h"

static void renew_lease_for(struct world *w, uint32_t seconds)
{
	for (uint32_t i = 0; i < seconds; i++) {
		pass(w, SECOND);
		if (count_posts(w, FRAME_LEASE_REQUEST) > 0)
			say_lease(w, anna, 4);
	}
}

static void loss_is_reported_until_it_is_acknowledged(void **state)
{
	struct world *w = world_make();
	struct attempt_report report;

	(void)state;
	join(w, 4);
	say_order(w, anna, 4, 1);
	keeper_dies(w);
	forget_posts(w);
	pass(w, SECOND);
	say_attached(w, anna, 4);
	renew_lease_for(w, 12);
	assert_int_equal(reported_kind(w, 1, &report), REPORT_REFUSED);
	assert_int_equal(report.code, CODE_LOST);
	say_reported(w, anna, 4, 1);
	forget_posts(w);
	renew_lease_for(w, 12);
	assert_int_equal(reported_kind(w, 1, &report), -1);
	world_end(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(loss_is_reported_until_it_is_acknowledged),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
