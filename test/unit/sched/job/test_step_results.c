#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "sched/shared/job/records/step_results.h"

static const struct step_result largest = {.state = STEP_FAILED,
					   .worker = {{0xff}},
					   .attempt = UINT32_MAX,
					   .exit_code = INT32_MIN,
					   .started_us = UINT64_MAX,
					   .ended_us = UINT64_MAX,
					   .out_size = UINT64_MAX,
					   .err_size = UINT64_MAX,
					   .last_attempt = UINT32_MAX};

static void what_no_director_writes_is_refused(void **state)
{
	static const uint8_t waits[] =
		"\x91\x98\x00\xc4\x10................\x01\x00\x00\x00\x00\x00";
	static const uint8_t few[] = "\x91\x92\x01\x01";
	struct bytes bad[] = {BYTES("\xc0"), BYTES("\x91\x01"), bytes_of(few, sizeof(few) - 1),
			      bytes_of(waits, sizeof(waits) - 1)};
	struct unpack u;

	(void)state;
	for (size_t i = 0; i < sizeof(bad) / sizeof(*bad); i++) {
		unpack_init(&u, bad[i]);
		assert_int_equal(step_results_decode(&u).len, 0);
		assert_int_not_equal(unpack_err(&u), OK);
	}
}

static void what_became_of_all_steps_fits_its_bound(void **state)
{
	struct buffer room;
	struct bytes all = {0};
	struct unpack u;

	(void)state;
	buffer_init(&room, STEP_RESULTS_SIZE_MAX);
	for (uint32_t i = 0; i < STEPS_MAX; i++)
		all = step_results_set(all, i, &largest, &room);
	assert_int_equal(step_results_at(all, STEPS_MAX - 1).attempt, UINT32_MAX);
	assert_int_equal(step_results_at(all, 0).exit_code, INT32_MIN);
	unpack_init(&u, all);
	assert_int_equal(step_results_decode(&u).len, all.len);
	buffer_fini(&room);
}

static void a_step_that_nothing_became_of_waits(void **state)
{
	struct step_result good = {.state = STEP_SUCCEEDED, .attempt = 3, .exit_code = 0};
	struct buffer room;
	struct bytes all;

	(void)state;
	buffer_init(&room, STEP_RESULTS_SIZE_MAX);
	all = step_results_set((struct bytes){0}, 2, &good, &room);
	assert_int_equal(step_results_at(all, 1).state, STEP_PENDING);
	assert_int_equal(step_results_at(all, 2).attempt, 3);
	assert_int_equal(step_results_at(all, 9).state, STEP_PENDING);
	buffer_fini(&room);
}

static void who_begins_anew_knows_only_what_was_skipped(void **state)
{
	struct step_result good = {.state = STEP_SUCCEEDED, .attempt = 3};
	struct step_result skipped = {.state = STEP_SKIPPED};
	struct buffer room;
	struct bytes all;

	(void)state;
	buffer_init(&room, STEP_RESULTS_SIZE_MAX);
	all = step_results_set((struct bytes){0}, 0, &good, &room);
	assert_int_equal(step_results_reset(all, &room).len, 0);
	all = step_results_set((struct bytes){0}, 0, &good, &room);
	all = step_results_set(all, 1, &skipped, &room);
	all = step_results_set(all, 2, &good, &room);
	all = step_results_reset(all, &room);
	assert_int_equal(step_results_at(all, 0).state, STEP_PENDING);
	assert_int_equal(step_results_at(all, 1).state, STEP_SKIPPED);
	assert_int_equal(step_results_at(all, 2).state, STEP_PENDING);
	buffer_fini(&room);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(what_no_director_writes_is_refused),
		cmocka_unit_test(what_became_of_all_steps_fits_its_bound),
		cmocka_unit_test(a_step_that_nothing_became_of_waits),
		cmocka_unit_test(who_begins_anew_knows_only_what_was_skipped),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
