/* The order of lease terms, and of the keeper's confirmations. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "sched/worker/held_terms.h"

static const struct fence first = {.epoch = {1, 1}}, second = {.epoch = {1, 2}};

static bool update(struct held_terms *held, struct fence fence, uint64_t sent_us, uint64_t serial)
{
	return held_terms_update(held, &(struct lease_grant){.fence = fence,
							     .sent_us = sent_us,
							     .terms.extension_serial = serial});
}

static void overtaken_grant_is_ignored(void **state)
{
	struct held_terms held;

	(void)state;
	held_terms_init(&held);
	assert_true(update(&held, first, 20, 5));
	assert_false(update(&held, first, 10, 6));
	assert_false(update(&held, first, 30, 4));
	assert_int_equal(held.terms.extension_serial, 5);
	held_terms_fini(&held);
}

static void only_the_latest_change_is_confirmed_and_only_to_its_director(void **state)
{
	struct held_terms held;

	(void)state;
	held_terms_init(&held);
	assert_true(update(&held, first, 10, 7));
	assert_true(update(&held, second, 20, 1));
	assert_false(held_terms_confirm(&held, 10));
	assert_int_equal(held_terms_confirmed_serial(&held, second), 0);
	assert_true(held_terms_confirm(&held, 20));
	assert_false(held_terms_confirm(&held, 20));
	assert_int_equal(held_terms_confirmed_serial(&held, second), 1);
	assert_int_equal(held_terms_confirmed_serial(&held, first), 0);
	held_terms_fini(&held);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(overtaken_grant_is_ignored),
		cmocka_unit_test(only_the_latest_change_is_confirmed_and_only_to_its_director),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
