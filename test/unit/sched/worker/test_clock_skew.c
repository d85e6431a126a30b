#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "sched/shared/api/problem.h"
#include "sched/worker/internal.h"

#define SECOND INT64_C(1000000)
#define WALL   (1700000000 * SECOND)

/* The worker's clock is `skew_us` ahead. The request takes `there_us`, and the grant `back_us`. */
static bool is_listed(int64_t skew_us, int64_t there_us, int64_t back_us)
{
	static struct worker w;
	const struct lease_grant grant = {.sent_us = SECOND,
					  .wall_us = (uint64_t)(WALL + there_us)};
	AUTO_PROBLEMS list = {0};

	w.session.attached = true;
	w.now_us = (uint64_t)(SECOND + there_us + back_us);
	w.wall_us = (uint64_t)(WALL + there_us + back_us + skew_us);
	problems_compare_clocks(&w, &grant);
	worker_list_problems(&w, w.now_us, w.wall_us, false, &list);
	return list.kinds[PROBLEM_CLOCK_SKEW].listed > 0;
}

static void skew_is_found_and_no_delay_looks_like_one(void **state)
{
	struct rng rng;

	(void)state;
	rng_init(&rng, 1);
	for (int i = 0; i < 2000; i++) {
		const int64_t skew_us = (int64_t)rng_below(&rng, 60 * SECOND) - 30 * SECOND;
		const int64_t there_us = (int64_t)rng_below(&rng, 10 * SECOND);
		const int64_t back_us = (int64_t)rng_below(&rng, 10 * SECOND);

		if (llabs(skew_us) <= 5 * SECOND)
			assert_false(is_listed(skew_us, there_us, back_us));
		if (llabs(skew_us) > 5 * SECOND + there_us + back_us)
			assert_true(is_listed(skew_us, there_us, back_us));
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(skew_is_found_and_no_delay_looks_like_one),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
