#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "gossip/suspect.h"

static struct id an_id(uint8_t n)
{
	struct id id = {{n}};
	return id;
}

static void an_echo_of_the_first_accuser_changes_nothing(void **state)
{
	struct suspicion *s = suspicion_open(suspicion_params_for(100, 4, 6, 1000), an_id(1), 0, 5);
	uint64_t before = suspicion_deadline_us(s, 99);
	(void)state;

	assert_false(suspicion_confirm(s, an_id(1), 0));
	assert_true(suspicion_deadline_us(s, 99) == before);
	assert_int_equal(suspicion_accuser_count(s), 1);
	suspicion_close(s);
}

static void each_new_accuser_brings_the_end_nearer_and_the_third_brings_it_to_the_shortest(
	void **state)
{
	struct suspicion_params d = suspicion_params_for(100, 4, 6, 1000);
	struct suspicion *s = suspicion_open(d, an_id(1), 0, 0);
	(void)state;

	assert_int_equal(d.confirmations_needed, 3);
	assert_true(suspicion_deadline_us(s, 99) == d.max_ms * UINT64_C(1000));
	for (uint8_t i = 2; i <= 4; i++) {
		uint64_t before = suspicion_deadline_us(s, 99);

		assert_true(suspicion_confirm(s, an_id(i), 0));
		assert_true(suspicion_deadline_us(s, 99) < before);
	}
	assert_true(suspicion_deadline_us(s, 99) == d.min_ms * UINT64_C(1000));
	assert_false(suspicion_confirm(s, an_id(9), 0));
	assert_int_equal(suspicion_accuser_count(s), 4);
	assert_true(id_equal(suspicion_last_accuser(s), an_id(4)));
	suspicion_close(s);
}

static void witnesses_count_as_accusers_but_not_twice(void **state)
{
	struct suspicion_params d = suspicion_params_for(100, 4, 6, 1000);
	struct suspicion *s = suspicion_open(d, an_id(1), 1, 0);
	uint64_t before = suspicion_deadline_us(s, 99);
	(void)state;

	assert_true(before < d.max_ms * UINT64_C(1000));
	assert_int_equal(suspicion_accuser_count(s), 2);
	assert_false(suspicion_confirm(s, an_id(2), 1)); /* it may have had the same one ask */
	assert_true(suspicion_deadline_us(s, 99) == before);
	assert_true(suspicion_confirm(s, an_id(1), 3)); /* a second try found more */
	assert_true(suspicion_deadline_us(s, 99) == d.min_ms * UINT64_C(1000));
	suspicion_close(s);
}

static void a_closed_port_ends_it_sooner_once_it_is_confirmed(void **state)
{
	struct suspicion_params d = suspicion_params_for(100, 4, 6, 1000);
	struct suspicion *s = suspicion_open(d, an_id(1), 0, 0);
	uint64_t before = suspicion_deadline_us(s, 99);
	(void)state;

	assert_true(suspicion_mark_port_closed(s));
	assert_true(suspicion_deadline_us(s, 99) ==
		    before); /* one alone may have been sent astray */
	assert_false(suspicion_mark_port_closed(s));
	assert_true(suspicion_confirm(s, an_id(2), 3));
	assert_true(suspicion_deadline_us(s, 99) == d.port_closed_ms * UINT64_C(1000));
	suspicion_close(s);
}

static void with_nobody_left_to_confirm_the_shortest_time_counts_at_once(void **state)
{
	struct suspicion_params d = suspicion_params_for(2, 4, 6, 1000);
	struct suspicion *s = suspicion_open(d, an_id(1), 0, 0);
	(void)state;

	assert_int_equal(d.confirmations_needed, 0);
	assert_true(suspicion_deadline_us(s, 99) == d.min_ms * UINT64_C(1000));
	assert_false(suspicion_confirm(s, an_id(2), 0));
	suspicion_close(s);
}

static void only_confirmations_that_can_exist_are_needed(void **state)
{
	static const uint64_t ms_by_missing[] = {4000, 8141, 14000, 24000};
	(void)state;

	for (uint32_t members = 2; members <= 10; members++) {
		const struct suspicion_params d = suspicion_params_for(members, 4, 6, 1000);

		for (uint32_t alive_peers = 0; alive_peers <= members - 2; alive_peers++) {
			const uint32_t possible = alive_peers < 3 ? alive_peers : 3;

			for (uint32_t nacks = 0; nacks <= possible; nacks++) {
				struct suspicion *s = suspicion_open(d, an_id(1), nacks, 0);

				assert_int_equal(suspicion_deadline_us(s, alive_peers),
						 1000 * ms_by_missing[possible - nacks]);
				suspicion_close(s);
			}
		}
	}
}

static void after_our_own_pause_there_is_time_again(void **state)
{
	struct suspicion_params d = suspicion_params_for(2, 4, 6, 1000);
	struct suspicion *s = suspicion_open(d, an_id(1), 0, 0);
	uint64_t late = 10 * suspicion_deadline_us(s, 99);
	(void)state;

	suspicion_extend(s, UINT32_MAX, late);
	assert_true(suspicion_deadline_us(s, 99) == late + d.min_ms * UINT64_C(1000));
	suspicion_close(s);
}

/* Flap damping can make the minimum timeout long. */
static void pause_does_not_restart_a_damped_suspicion(void **state)
{
	const struct suspicion_params params = {.min_ms = 18000, .max_ms = 24000};
	struct suspicion *s = suspicion_open(params, an_id(1), 0, 0);

	(void)state;
	suspicion_extend(s, 2000, 17000000);
	assert_int_equal(suspicion_deadline_us(s, 99), 19000000);
	suspicion_close(s);
}

static void the_paper_s_figures_come_out(void **state)
{
	(void)state;
	/* alpha 5, 128 members, 1 s: 10.54 s. The line between powers of two has no error at 128. */
	assert_int_equal(suspicion_params_for(128, 5, 1, 1000).min_ms, 10535);
	assert_int_equal(suspicion_params_for(8, 5, 6, 1000).min_ms, 5000);
	assert_int_equal(suspicion_params_for(128, 5, 6, 1000).max_ms, 6 * 10535);
	assert_int_equal(suspicion_params_for(3, 4, 6, 1000).confirmations_needed, 1);
}

static void the_logarithm_is_right_within_three_percent_and_never_falls(void **state)
{
	static const struct {
		uint32_t n, log;
	} known[] = {{1, 0}, {2, 301}, {10, 1000}, {100, 2000}, {1000, 3000}, {20000, 4301}};
	(void)state;

	for (size_t i = 0; i < sizeof(known) / sizeof(known[0]); i++)
		assert_in_range(log10_milli(known[i].n) + 30, known[i].log, known[i].log + 60);
	for (uint32_t n = 1; n < 20000; n++)
		assert_true(log10_milli(n) <= log10_milli(n + 1));
	assert_true(log10_milli(UINT32_MAX) < 9700);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(an_echo_of_the_first_accuser_changes_nothing),
		cmocka_unit_test(
			each_new_accuser_brings_the_end_nearer_and_the_third_brings_it_to_the_shortest),
		cmocka_unit_test(witnesses_count_as_accusers_but_not_twice),
		cmocka_unit_test(a_closed_port_ends_it_sooner_once_it_is_confirmed),
		cmocka_unit_test(with_nobody_left_to_confirm_the_shortest_time_counts_at_once),
		cmocka_unit_test(only_confirmations_that_can_exist_are_needed),
		cmocka_unit_test(after_our_own_pause_there_is_time_again),
		cmocka_unit_test(pause_does_not_restart_a_damped_suspicion),
		cmocka_unit_test(the_paper_s_figures_come_out),
		cmocka_unit_test(the_logarithm_is_right_within_three_percent_and_never_falls),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
