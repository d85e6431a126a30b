#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <string.h>

#include "core/base/suggest.h"

static const char *const words[] = {"members", "workers", "private_port", "log", "drill", NULL};

static void a_word_too_far_from_all_has_no_neighbour(void **state)
{
	(void)state;
	assert_null(suggest_closest("", words));
	assert_null(suggest_closest("zebra", words));
	assert_null(suggest_closest("xyz", words));
	assert_null(suggest_closest("kill", words));
	assert_null(suggest_closest("aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa", words));
}

static void a_slip_finds_its_word(void **state)
{
	(void)state;
	assert_string_equal(suggest_closest("membres", words), "members");
	assert_string_equal(suggest_closest("wrokers", words), "workers");
	assert_string_equal(suggest_closest("worker", words), "workers");
	assert_string_equal(suggest_closest("private-prot", words), "private_port");
	assert_string_equal(suggest_closest("PrivatePort", words), "private_port");
	assert_string_equal(suggest_closest("lgo", words), "log");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_word_too_far_from_all_has_no_neighbour),
		cmocka_unit_test(a_slip_finds_its_word),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
