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
	struct appointment a[MANY] = {{0}};
	struct schedule s = {0};
	struct rng rng;

	(void)state;
	rng_init(&rng, 7);
	for (uint32_t round = 0; round < 20 * MANY; round++) {
		struct appointment *one = &a[rng_below(&rng, MANY)];
		uint64_t soonest = UINT64_MAX;
		uint32_t count = 0;

		if (one->at)
			schedule_leave(&s, one);
		else
			schedule_add(&s, one, rng_between(&rng, 1, 1000));
		for (uint32_t i = 0; i < MANY; i++) {
			count += a[i].at > 0;
			if (a[i].at && a[i].due_us < soonest)
				soonest = a[i].due_us;
		}
		assert_int_equal(s.count, count);
		assert_int_equal(count ? schedule_first(&s)->due_us : UINT64_MAX, soonest);
	}
	schedule_fini(&s);
}

static void who_does_not_wait_may_leave(void **state)
{
	struct appointment a = {0};
	struct schedule s = {0};

	(void)state;
	schedule_leave(&s, &a);
	assert_null(schedule_first(&s));
	schedule_add(&s, &a, 5);
	schedule_leave(&s, &a);
	schedule_leave(&s, &a);
	assert_null(schedule_first(&s));
	schedule_fini(&s);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(who_does_not_wait_may_leave),
		cmocka_unit_test(the_soonest_is_first_whoever_came_or_left),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
