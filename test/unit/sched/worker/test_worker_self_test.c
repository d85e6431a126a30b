/* What a worker does with its keeper's self-test. */
#include "test/unit/sched/worker_world.h"

#define DETAIL "cannot start jobs: close_range: Function not implemented"

static struct world *joined_with(enum self_test_result result)
{
	struct world *w = world_make();

	w->self_test = (struct self_test){.result = result, .detail = DETAIL};
	keeper_dies(w);
	assert_false(worker_health(w->worker).registered);
	join(w, 4);
	return w;
}

static void failed_worker_offers_no_slots_and_refuses_orders(void **state)
{
	struct world *w = joined_with(SELF_TEST_FAILED);
	struct attach_request attach = last_attach(w);
	struct attempt_report report;

	(void)state;
	assert_int_equal(attach.slots, 0);
	assert_int_equal(attach.self_test.result, SELF_TEST_FAILED);
	assert_string_equal(attach.self_test.detail, DETAIL);
	say_order(w, anna, 4, 1);
	pass(w, 2000000);
	assert_int_equal(w->spawns, 0);
	assert_int_equal(reported_kind(w, 1, &report), REPORT_REFUSED);
	assert_int_equal(report.code, REFUSAL_WORKER_FAULT);
	assert_string_equal(report.reason, DETAIL);
	world_end(w);
}

static void failed_test_is_repeated_until_it_passes(void **state)
{
	struct world *w = joined_with(SELF_TEST_FAILED);

	(void)state;
	w->self_test = (struct self_test){.result = SELF_TEST_PASSED};
	for (uint32_t i = 0; i < 11; i++) {
		say_lease(w, anna, 4);
		pass(w, SECOND);
	}
	assert_true(last_attach(w).slots > 0);
	assert_int_equal(last_attach(w).self_test.result, SELF_TEST_PASSED);
	const uint32_t keepers = w->keepers;
	pass(w, 11000000);
	assert_int_equal(w->keepers, keepers);
	world_end(w);
}

static void degraded_worker_runs_jobs(void **state)
{
	struct world *w = joined_with(SELF_TEST_DEGRADED);

	(void)state;
	assert_true(last_attach(w).slots > 0);
	assert_int_equal(last_attach(w).self_test.result, SELF_TEST_DEGRADED);
	say_order(w, anna, 4, 1);
	assert_int_equal(w->spawns, 1);
	world_end(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(failed_worker_offers_no_slots_and_refuses_orders),
		cmocka_unit_test(failed_test_is_repeated_until_it_passes),
		cmocka_unit_test(degraded_worker_runs_jobs),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
