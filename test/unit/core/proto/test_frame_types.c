#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdbool.h>

#include "core/proto/frame_types.h"
#include "core/proto/view.h"

static void a_type_that_is_not_in_the_table_has_no_sender(void **state)
{
	(void)state;
	assert_int_equal(frame_allowed_senders(0), 0);
	assert_int_equal(frame_allowed_senders(255), 0);
}

static void a_worker_may_not_send_what_only_a_scheduler_may(void **state)
{
	(void)state;
	assert_int_equal(frame_allowed_senders(FRAME_ASSIGNMENT) & FROM_WORKER, 0);
	assert_int_equal(frame_allowed_senders(FRAME_LEASE_GRANT) & FROM_WORKER, 0);
	assert_int_equal(frame_allowed_senders(FRAME_KILL) & FROM_WORKER, 0);
	assert_int_equal(frame_allowed_senders(FRAME_REPORT_ACK) & FROM_WORKER, 0);
}

static void a_local_program_may_send_nothing_but_calls(void **state)
{
	(void)state;
	for (unsigned type = 0; type < 256; type++) {
		bool may = (frame_allowed_senders((uint8_t)type) & FROM_CLIENT) != 0;

		assert_int_equal(may, type == FRAME_REQUEST);
	}
}

static void every_type_of_the_table_has_its_sender(void **state)
{
	(void)state;
#define X(name, number, from) assert_int_equal(frame_allowed_senders(number), from);
	FRAME_TYPES(X)
#undef X
}

static void the_views_have_their_names(void **state)
{
	(void)state;
	assert_string_equal(view_name(VIEW_SCHEDULERS), "schedulers");
	assert_string_equal(view_name(VIEW_ALL), "all");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_type_that_is_not_in_the_table_has_no_sender),
		cmocka_unit_test(a_worker_may_not_send_what_only_a_scheduler_may),
		cmocka_unit_test(a_local_program_may_send_nothing_but_calls),
		cmocka_unit_test(every_type_of_the_table_has_its_sender),
		cmocka_unit_test(the_views_have_their_names),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
