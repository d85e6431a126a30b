#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "gossip/rtt.h"

static void before_anybody_answered_patience_is_the_longest(void **state)
{
	struct rtt_estimator t = {0};
	(void)state;

	assert_int_equal(rtt_timeout_ms(&t, 500), 500);
}

static void quick_answers_do_not_bring_it_below_a_fifth(void **state)
{
	struct rtt_estimator t = {0};
	(void)state;

	for (int i = 0; i < 100; i++)
		rtt_add_sample(&t, i % 2 ? 200 : 900);
	assert_int_equal(rtt_timeout_ms(&t, 500), 100);
}

static void far_members_are_given_the_time_they_need(void **state)
{
	struct rtt_estimator t = {0};
	(void)state;

	for (int i = 0; i < 100; i++)
		rtt_add_sample(&t, i % 2 ? 1000 : 101000); /* half of them in another town */
	assert_in_range(rtt_timeout_ms(&t, 500), 200, 300);
	for (int i = 0; i < 100; i++)
		rtt_add_sample(&t, 3000000);
	assert_int_equal(rtt_timeout_ms(&t, 500), 500);
}

static void one_late_answer_is_soon_forgotten(void **state)
{
	struct rtt_estimator t = {0};
	(void)state;

	rtt_add_sample(&t, 500);
	rtt_add_sample(&t, UINT64_MAX);
	assert_int_equal(rtt_timeout_ms(&t, 500), 500);
	for (int i = 0; i < 60; i++)
		rtt_add_sample(&t, 500);
	assert_int_equal(rtt_timeout_ms(&t, 500), 100);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(before_anybody_answered_patience_is_the_longest),
		cmocka_unit_test(quick_answers_do_not_bring_it_below_a_fifth),
		cmocka_unit_test(far_members_are_given_the_time_they_need),
		cmocka_unit_test(one_late_answer_is_soon_forgotten),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
