#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "core/proto/status_values.h"

static void alive_and_suspect_members_are_live(void **state)
{
	(void)state;
	assert_true(member_text_is_live("alive"));
	assert_true(member_text_is_live("suspect"));
	assert_false(member_text_is_live("dead"));
	assert_false(member_text_is_live("left"));
	assert_false(member_text_is_live(""));
}

static void fault_tolerance_of_released_nodes_is_parsed(void **state)
{
	(void)state;
	assert_int_equal(fault_tolerance_parse("tolerates the loss of any 1"),
			 FAULT_TOLERANCE_REDUNDANT);
	assert_int_equal(fault_tolerance_parse("one voter: its loss stops everything"),
			 FAULT_TOLERANCE_ONE_VOTER);
	assert_int_equal(fault_tolerance_parse("the loss of one more stops commits"),
			 FAULT_TOLERANCE_NONE);
	assert_int_equal(fault_tolerance_parse(""), FAULT_TOLERANCE_NONE);
}

static void scheduler_is_found_among_roles(void **state)
{
	(void)state;
	assert_true(roles_text_has_scheduler("scheduler"));
	assert_true(roles_text_has_scheduler("scheduler,worker"));
	assert_false(roles_text_has_scheduler("worker"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(alive_and_suspect_members_are_live),
		cmocka_unit_test(fault_tolerance_of_released_nodes_is_parsed),
		cmocka_unit_test(scheduler_is_found_among_roles),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
