#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "core/base/rng.h"
#include "sched/director/model/timer_heap.h"

enum { MANY = 500 };

static void the_soonest_is_first_whoever_came_or_left(void **state)
{
	struct timer_node a[MANY] = {{0}};
	struct timer_heap s = {0};
	struct rng rng;

	(void)state;
	rng_init(&rng, 7);
	for (uint32_t round = 0; round < 20 * MANY; round++) {
		struct timer_node *one = &a[rng_below(&rng, MANY)];
		uint64_t soonest = UINT64_MAX;
		uint32_t count = 0;

		if (one->index)
			timer_heap_remove(&s, one);
		else
			timer_heap_add(&s, one, rng_between(&rng, 1, 1000));
		for (uint32_t i = 0; i < MANY; i++) {
			count += a[i].index > 0;
			if (a[i].index && a[i].due_us < soonest)
				soonest = a[i].due_us;
		}
		assert_int_equal(s.count, count);
		assert_int_equal(count ? timer_heap_first(&s)->due_us : UINT64_MAX, soonest);
	}
	timer_heap_fini(&s);
}

static void who_does_not_wait_may_leave(void **state)
{
	struct timer_node a = {0};
	struct timer_heap s = {0};

	(void)state;
	timer_heap_remove(&s, &a);
	assert_null(timer_heap_first(&s));
	timer_heap_add(&s, &a, 5);
	timer_heap_remove(&s, &a);
	timer_heap_remove(&s, &a);
	assert_null(timer_heap_first(&s));
	timer_heap_fini(&s);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(who_does_not_wait_may_leave),
		cmocka_unit_test(the_soonest_is_first_whoever_came_or_left),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
