/* One outage does not slow the next detection of a member, and each further one does. */
#include "gossip/internal.h"
#include "test/unit/gossip/world.h"

#define STEP_US 10000u
/* From the first probe: 0.6 s until the accusation, 2 s of suspicion, and the time to spread. */
#define UNDAMPED_MS 3500u

enum { FLAPPER, OBSERVER };

static void outage(struct world *w, uint64_t length_us)
{
	world_split(w, FLAPPER + 1, true);
	world_run(w, length_us);
	world_split(w, FLAPPER + 1, false);
	world_run(w, 40 * SECOND);
	assert_true(world_agrees(w));
}

static bool is_flapper_probed(const struct world *w)
{
	for (uint32_t i = OBSERVER; i < w->count; i++) {
		const struct swim *s = w->node[i].swim;

		for (uint32_t k = 0; s != NULL && k < PROBES_MAX; k++)
			if (s->probes[k].seq != 0 &&
			    id_equal(s->probes[k].target, w->node[FLAPPER].me.id))
				return true;
	}
	return false;
}

/* Cut the member off until it is reported. Returns the time since its first probe. */
static uint64_t detection_ms(struct world *w)
{
	const uint64_t limit_us = w->now_us + 100 * SECOND;
	uint64_t probed_us = 0;

	world_split(w, FLAPPER + 1, true);
	while (world_state(w, OBSERVER, FLAPPER) != MEMBER_DEAD) {
		assert_true(w->now_us < limit_us);
		if (probed_us == 0 && is_flapper_probed(w))
			probed_us = w->now_us;
		world_run(w, STEP_US);
	}
	const uint64_t ms = (w->now_us - probed_us) / 1000;

	outage(w, SECOND);
	return ms;
}

static void one_outage_of_any_length_does_not_slow_the_next_detection(void **state)
{
	static const uint32_t sizes[] = {2, 3, 5, 14, 36};

	(void)state;
	for (size_t i = 0; i < sizeof(sizes) / sizeof(sizes[0]); i++) {
		for (uint64_t length_us = SECOND / 2; length_us < 60 * SECOND;
		     length_us += length_us / 2) {
			struct world *w = world_grown(sizes[i], length_us);

			outage(w, length_us);
			const uint64_t ms = detection_ms(w);

			if (ms > UNDAMPED_MS)
				fail_msg("%u members, after an outage of %llu ms: took %llu ms",
					 sizes[i], (unsigned long long)length_us / 1000,
					 (unsigned long long)ms);
			world_close(w);
		}
	}
}

/* Damping does not protect these yet, so the suspect has to be told in time. */
static void first_two_short_outages_are_no_failure(void **state)
{
	(void)state;
	for (uint32_t seed = 1; seed <= 200; seed++) {
		struct world *w = world_grown(3 + seed % 3, seed);

		for (uint32_t i = 0; i < 2; i++) {
			world_run(w, rng_below(&w->rng, SECOND));
			outage(w, 1850000);
		}
		for (uint32_t i = 0; i < w->count; i++)
			assert_int_equal(w->node[i].failures + w->node[i].isolated, 0);
		world_close(w);
	}
}

static void expect_growing_damping(struct world *w)
{
	assert_in_range(detection_ms(w), 0, UNDAMPED_MS);
	assert_in_range(detection_ms(w), 0, UNDAMPED_MS);
	assert_in_range(detection_ms(w), 6000, 8000);
	assert_in_range(detection_ms(w), 18000, 20000);
	for (uint32_t i = 0; i < 8; i++)
		assert_in_range(detection_ms(w), 24000, 30000);
}

static void damping_grows_with_repeats_in_every_view(void **state)
{
	(void)state;
	for (uint32_t members = 2; members <= 14; members += 3) {
		struct world *w = world_grown(members, members);

		expect_growing_damping(w);
		world_close(w);
	}
}

static void old_tombstones_do_not_prevent_damping(void **state)
{
	struct world *w = world_grown(14, 1);

	(void)state;
	world_kill(w, 12);
	world_kill(w, 13);
	world_run(w, 60 * SECOND);
	expect_growing_damping(w);
	world_close(w);
}

static void damping_ends_after_ten_stable_minutes(void **state)
{
	struct world *w = world_grown(5, 1);

	(void)state;
	expect_growing_damping(w);
	world_run(w, 600 * SECOND);
	expect_growing_damping(w);
	world_close(w);
}

static void damping_does_not_delay_a_closed_port(void **state)
{
	struct world *w = world_grown(5, 1);

	(void)state;
	expect_growing_damping(w);
	w->refuse = true;
	world_break(w, FLAPPER);
	assert_in_range(world_settle(w, 60 * SECOND), 0, 2000);
	world_close(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(one_outage_of_any_length_does_not_slow_the_next_detection),
		cmocka_unit_test(first_two_short_outages_are_no_failure),
		cmocka_unit_test(damping_grows_with_repeats_in_every_view),
		cmocka_unit_test(old_tombstones_do_not_prevent_damping),
		cmocka_unit_test(damping_ends_after_ten_stable_minutes),
		cmocka_unit_test(damping_does_not_delay_a_closed_port),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
