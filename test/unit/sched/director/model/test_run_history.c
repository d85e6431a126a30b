/* What the queue derives from past runs: fair-share use, and the estimate for jobs without a timeout. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "core/base/rng.h"
#include "sched/director/model/fair_share.h"
#include "sched/director/model/run_estimate.h"

static void use_halves_with_each_half_life(void **state)
{
	struct fair_share share = {.half_life_s = 1000, .scale = 1, .capacity = {.slots = 4}};
	struct share_account account = {0};

	(void)state;
	fair_share_charge(&share, &account, &(struct resource_total){.slots = 1});
	fair_share_advance(&share, 1000000);
	fair_share_charge(&share, &account, &(struct resource_total){0});
	assert_float_equal(fair_share_use_s(&share, &account), 0.25, 0.001);
	fair_share_advance(&share, 2001000000);
	assert_float_equal(fair_share_use_s(&share, &account), 0.0625, 0.001);
}

/* A standby reads the records in any order, and some of them twice. */
static void estimate_is_the_longer_of_the_last_two_runs(void **state)
{
	static const uint64_t starts_ms[] = {0, 1500, 2700, 3900},
			      ends_ms[] = {1000, 2000, 3000, 4000};
	struct rng rng;

	(void)state;
	rng_init(&rng, 1);
	for (int round = 0; round < 100; round++) {
		struct run_estimates estimates = {0};

		for (unsigned seen = 0; seen != 15;) {
			const uint64_t i = rng_below(&rng, 4);

			run_estimates_record(&estimates, 7, 1000 * starts_ms[i], 1000 * ends_ms[i]);
			seen |= 1u << i;
		}
		assert_int_equal(run_estimates_get_us(&estimates, 7), 300000);
		run_estimates_fini(&estimates);
	}
}

static void new_owner_gets_the_estimate_from_all_jobs(void **state)
{
	struct run_estimates estimates = {0};

	(void)state;
	assert_int_equal(run_estimates_get_us(&estimates, 1), 0);
	for (uint32_t owner = 10; owner < 10000; owner++)
		run_estimates_record(&estimates, owner, UINT64_C(1000) * owner,
				     UINT64_C(2000) * owner);
	assert_int_equal(run_estimates_get_us(&estimates, 9000), 9000000);
	assert_int_equal(run_estimates_get_us(&estimates, 1), 9999000);
	assert_int_equal(run_estimates_get_us(&estimates, 10), 9999000); /* it was forgotten */
	run_estimates_fini(&estimates);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(use_halves_with_each_half_life),
		cmocka_unit_test(estimate_is_the_longer_of_the_last_two_runs),
		cmocka_unit_test(new_owner_gets_the_estimate_from_all_jobs),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
