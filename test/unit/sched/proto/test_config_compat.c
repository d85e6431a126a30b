#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "sched/shared/proto/messages/config_compat.h"

static void what_only_one_side_knows_is_no_difference(void **state)
{
	char why[CONFIG_DIFF_MAX];

	(void)state;
	assert_false(config_compat_differs("a=1 new=2", "a=1", why));
	assert_false(config_compat_differs("a=1", "old=3 a=1", why));
	assert_false(config_compat_differs("", "a=1", why));
	assert_string_equal(why, "");
}

static void each_difference_is_named_with_both_values(void **state)
{
	char why[CONFIG_DIFF_MAX];

	(void)state;
	assert_true(config_compat_differs("a=1 lease_s=20 b=x", "b=x lease_s=60 a=1", why));
	assert_string_equal(why, "lease_s is 20, the director's 60");
	assert_true(config_compat_differs("a=1 ab=2", "a=10 ab=", why));
	assert_string_equal(why, "a is 1, the director's 10; ab is 2, the director's ");
}

static void what_is_no_list_of_settings_does_no_harm(void **state)
{
	static char longest[4096];
	char why[CONFIG_DIFF_MAX];

	(void)state;
	assert_false(config_compat_differs("= =1 a", "a=1 =2", why));
	assert_false(config_compat_differs("   ", " = ", why));
	memset(longest, 'x', sizeof(longest) - 1);
	longest[1] = '=';
	assert_true(config_compat_differs(longest, "x=1 x=2", why));
	assert_int_equal(strlen(why), CONFIG_DIFF_MAX - 1);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(what_only_one_side_knows_is_no_difference),
		cmocka_unit_test(each_difference_is_named_with_both_values),
		cmocka_unit_test(what_is_no_list_of_settings_does_no_harm),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
