/* A member that stops just after it has joined, while most of the view does not know it yet. */
#include "test/unit/gossip/world.h"

/* The node exits as soon as its view lets it. */
static void leave_and_exit(struct world *w, uint32_t i)
{
	swim_leave(w->node[i].swim, w->now_us, w->out);
	world_carry(w, i);
	while (!swim_has_left(w->node[i].swim))
		world_run(w, 100);
	world_kill(w, i);
}

static void expect_no_failure(uint32_t count, uint64_t seed, uint64_t stay_us, bool is_seed_slow)
{
	struct world *w = world_open(count, seed);
	const uint32_t last = count - 1;

	w->own_cards = true;
	w->refuse = true;
	for (uint32_t i = 0; i < last; i++) {
		world_start(w, i);
		world_join(w, i, 0);
	}
	world_run(w, 10 * SECOND + rng_below(&w->rng, SECOND));
	if (is_seed_slow) /* it then reads the join and the leave at once */
		world_freeze(w, 0, stay_us + SECOND / 20);
	world_start(w, last);
	world_join(w, last, 0);
	world_run(w, stay_us);
	leave_and_exit(w, last);
	world_run(w, 20 * SECOND);
	for (uint32_t i = 0; i < last; i++) {
		const int state = world_state(w, i, last);

		if (w->node[i].failures > 0 || (state != MEMBER_LEFT && state != -1))
			fail_msg("member %u of %u, seed %u, %u us: state %d, %u failures", i, count,
				 (unsigned)seed, (unsigned)stay_us, state, w->node[i].failures);
	}
	assert_int_equal(world_state(w, 0, last), MEMBER_LEFT);
	world_close(w);
}

static void check_all(bool is_seed_slow)
{
	static const uint32_t counts[] = {2, 3, 5, 8, 20};

	for (size_t i = 0; i < sizeof(counts) / sizeof(*counts); i++)
		for (uint64_t stay_us = 10000; stay_us < SECOND; stay_us *= 2)
			for (uint64_t seed = 1; seed <= 5; seed++)
				expect_no_failure(counts[i], stay_us + seed, stay_us, is_seed_slow);
}

static void it_has_left_for_all_that_knew_it(void **state)
{
	(void)state;
	check_all(false);
}

static void also_before_its_seed_has_answered(void **state)
{
	(void)state;
	check_all(true);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(it_has_left_for_all_that_knew_it),
		cmocka_unit_test(also_before_its_seed_has_answered),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
