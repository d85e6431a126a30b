/* What counts as a cache's growth, given an earlier measurement. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "sched/worker/keeper/cache_baseline.h"

static struct job_size sized(uint64_t amount)
{
	return (struct job_size){.apparent = amount, .exclusive = amount};
}

/* 100 in the cache, with 800 free. */
static struct cache_baseline measured(void)
{
	return cache_baseline_of(sized(100), (struct disk_level){.free = 800, .consumed = 50});
}

static struct job_size start_of(struct cache_baseline baseline, uint64_t free, uint64_t consumed)
{
	const struct disk_pressure pressure = {.baseline_free = free,
					       .baseline_consumed = consumed};

	return cache_baseline_holding(&baseline, &pressure, sized(900), 0).baseline;
}

static bool is_stale(struct cache_baseline baseline, uint64_t free, uint64_t consumed)
{
	return cache_baseline_is_stale(&baseline,
				       (struct disk_level){.free = free, .consumed = consumed});
}

static void what_the_disk_lost_before_its_baseline_is_no_proven_growth(void **)
{
	struct cache_baseline baseline = measured();

	assert_int_equal(start_of(baseline, 800, 50).exclusive, 100);
	assert_int_equal(start_of(baseline, 500, 50).exclusive, 400);
	assert_int_equal(start_of(baseline, 800, 350).exclusive, 400);
	cache_baseline_end_period(&baseline, 350);
	assert_int_equal(start_of(baseline, 800, 0).exclusive, 400);
	assert_int_equal(start_of(baseline, 800, 0).apparent, 100);
}

static void an_unknown_cache_is_neither_blamed_nor_cleared(void **)
{
	const struct job_size start = start_of((struct cache_baseline){0}, 800, 0);

	assert_int_equal(start.exclusive, 900);
	assert_int_equal(start.apparent, 0);
}

static void old_files_are_no_growth_although_the_disk_lost_nothing(void **)
{
	const struct cache_baseline baseline = measured();
	const struct disk_pressure pressure = {.baseline_free = 800, .baseline_consumed = 50};
	const struct job_holding holding =
		cache_baseline_holding(&baseline, &pressure, sized(900), 700);

	assert_int_equal(holding.baseline.exclusive, 700);
}

static void a_cache_is_measured_again_only_after_a_large_change(void **)
{
	assert_true(is_stale((struct cache_baseline){0}, 800, 0));
	assert_false(is_stale(measured(), 750, 100));
	assert_true(is_stale(measured(), 600, 50));
	assert_true(is_stale(measured(), 800, 250));
	assert_true(is_stale(measured(), 1000, 50));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(what_the_disk_lost_before_its_baseline_is_no_proven_growth),
		cmocka_unit_test(an_unknown_cache_is_neither_blamed_nor_cleared),
		cmocka_unit_test(old_files_are_no_growth_although_the_disk_lost_nothing),
		cmocka_unit_test(a_cache_is_measured_again_only_after_a_large_change),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
