/* The fast profile and tolerated_pause_ms, also when members differ in them. */
#include "test/unit/gossip/world.h"

#define ALL_FAST UINT32_MAX

static const uint32_t sizes[] = {2, 3, 4, 5, 12, 40};
#define SIZE_COUNT (sizeof(sizes) / sizeof(sizes[0]))

/* The first `fast_count` members have the fast profile. */
static struct world *cluster(uint32_t members, uint32_t fast_count, uint32_t pause_ms,
			     uint64_t seed)
{
	struct world *w = world_open(members, seed);

	w->tolerated_pause_ms = pause_ms;
	for (uint32_t i = 0; i < members; i++) {
		w->is_fast = i < fast_count;
		world_start(w, i);
		if (i > 0)
			world_join(w, i, 0);
		world_run(w, SECOND / 2);
	}
	world_run(w, 10 * SECOND + rng_below(&w->rng, SECOND));
	assert_true(world_agrees(w));
	return w;
}

static uint32_t report_count(const struct world *w)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < w->count; i++)
		count += w->node[i].failures + w->node[i].isolated;
	return count;
}

/* Pause `count` members at once, from the last one. */
static uint32_t reports_after_pause(struct world *w, uint32_t count, uint32_t pause_ms)
{
	for (uint32_t i = 0; i < count; i++)
		world_freeze(w, w->count - 1 - i, pause_ms * UINT64_C(1000));
	world_run(w, pause_ms * UINT64_C(1000) + 10 * SECOND);
	const uint32_t reports = report_count(w);

	world_close(w);
	return reports;
}

static void tolerated_pause_of_any_members_is_never_a_failure(void **state)
{
	struct rng rng;

	(void)state;
	rng_init(&rng, 1);
	for (uint32_t seed = 0; seed < 30 * SIZE_COUNT; seed++) {
		const uint32_t members = sizes[seed % SIZE_COUNT];
		const uint32_t fast_count = (uint32_t)rng_below(&rng, 3) * members / 2;
		const uint32_t pause_ms =
			(uint32_t)rng_between(&rng, 100, 100u << (1 + seed % 7 + seed % 3));
		const uint32_t paused = (uint32_t)rng_between(&rng, 1, members - 1);
		struct world *w = cluster(members, fast_count, pause_ms, seed);

		if (reports_after_pause(w, paused, pause_ms) != 0)
			fail_msg("%u of %u members (%u fast) paused for %u ms", paused, members,
				 fast_count, pause_ms);
	}
}

static void pause_beyond_the_tolerance_is_a_failure(void **state)
{
	(void)state;
	for (size_t i = 0; i < SIZE_COUNT; i++) {
		struct world *w = cluster(sizes[i], ALL_FAST, 5000, i);

		assert_int_equal(reports_after_pause(w, 1, 7000), sizes[i] - 1);
	}
}

static void fast_profile_takes_a_pause_of_1600_ms_for_a_failure(void **state)
{
	(void)state;
	for (size_t i = 0; i < SIZE_COUNT; i++) {
		assert_int_not_equal(
			reports_after_pause(cluster(sizes[i], ALL_FAST, 0, i), 1, 1600), 0);
		assert_int_equal(reports_after_pause(cluster(sizes[i], ALL_FAST, 0, i), 1, 500), 0);
		assert_int_equal(reports_after_pause(cluster(sizes[i], 0, 0, i), 1, 2300), 0);
	}
}

static void fast_profile_detects_silence_in_a_second(void **state)
{
	const uint64_t seeds = 8;

	(void)state;
	for (size_t i = 0; i < SIZE_COUNT; i++) {
		uint64_t total_ms = 0;

		for (uint64_t seed = 0; seed < seeds; seed++) {
			struct world *w = cluster(sizes[i], ALL_FAST, 0, seed);

			world_kill(w, 1);
			total_ms += world_settle(w, 60 * SECOND);
			world_close(w);
		}
		assert_in_range(total_ms / seeds, 0, 1000);
	}
}

static void tolerated_pause_does_not_delay_a_closed_port(void **state)
{
	struct world *w = cluster(5, 0, 60000, 1);

	(void)state;
	w->refuse = true;
	world_break(w, 1);
	assert_in_range(world_settle(w, 60 * SECOND), 0, 2000);
	world_close(w);
}

/* A fast member's verdict only starts a suspicion elsewhere. */
static void each_member_judges_by_its_own_profile(void **state)
{
	(void)state;
	for (uint64_t seed = 0; seed < 10; seed++) {
		struct world *w = cluster(8, 4, 0, seed);

		world_freeze(w, 7, 1900000);
		world_run(w, 20 * SECOND);
		for (uint32_t i = 0; i < 8; i++)
			assert_int_equal(w->node[i].failures, i < 4);
		assert_true(world_agrees(w));
		world_close(w);
	}
}

static void rolling_restart_changes_the_profile_without_a_failure(void **state)
{
	struct world *w = cluster(12, 0, 0, 1);

	(void)state;
	w->refuse = true;
	w->loss_permille = 50;
	for (uint32_t step = 0; step < 2 * w->count; step++) {
		const uint32_t i = step % w->count;

		swim_leave(w->node[i].swim, w->now_us, w->out);
		world_carry(w, i);
		while (!swim_has_left(w->node[i].swim))
			world_run(w, SECOND / 100);
		world_break(w, i);
		world_run(w, SECOND);
		w->is_fast = step < w->count;
		world_start(w, i);
		world_run(w, 20 * SECOND);
		assert_true(world_agrees(w));
	}
	assert_int_equal(report_count(w), 0);
	world_close(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(tolerated_pause_of_any_members_is_never_a_failure),
		cmocka_unit_test(pause_beyond_the_tolerance_is_a_failure),
		cmocka_unit_test(fast_profile_takes_a_pause_of_1600_ms_for_a_failure),
		cmocka_unit_test(fast_profile_detects_silence_in_a_second),
		cmocka_unit_test(tolerated_pause_does_not_delay_a_closed_port),
		cmocka_unit_test(each_member_judges_by_its_own_profile),
		cmocka_unit_test(rolling_restart_changes_the_profile_without_a_failure),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
