#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "core/base/backoff.h"
#include "core/base/minmax.h"

static void delay_doubles_from_minimum_to_maximum(void **state)
{
	static const uint32_t expected[] = {50, 100, 200, 333, 333};
	uint32_t delay = 0;

	(void)state;
	for (uint32_t i = 0; i < sizeof(expected) / sizeof(*expected); i++) {
		delay = backoff_next(delay, 50, 333);
		assert_int_equal(delay, expected[i]);
		assert_int_equal(backoff_nth(50, i, 333), expected[i]);
	}
}

static void doubling_does_not_overflow(void **state)
{
	(void)state;
	assert_int_equal(backoff_next(UINT32_MAX - 1, 0, UINT32_MAX), UINT32_MAX);
	assert_int_equal(backoff_nth(UINT32_MAX, 64, 7), 7);
	assert_int_equal(backoff_nth(1, UINT32_MAX, UINT32_MAX), UINT32_MAX);
	assert_int_equal(backoff_nth(0, UINT32_MAX, 7), 0);
}

static void jitter_spans_the_upper_half(void **state)
{
	uint64_t shortest = UINT64_MAX, longest = 0;
	struct rng rng;

	(void)state;
	rng_init(&rng, 1);
	for (int i = 0; i < 1000; i++) {
		const uint64_t delay = backoff_jitter(&rng, 20);

		shortest = min_u64(shortest, delay);
		longest = max_u64(longest, delay);
	}
	assert_int_equal(shortest, 10);
	assert_int_equal(longest, 20);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(delay_doubles_from_minimum_to_maximum),
		cmocka_unit_test(doubling_does_not_overflow),
		cmocka_unit_test(jitter_spans_the_upper_half),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
