#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "core/base/bytes_ops.h"

static void strips_only_a_whole_prefix(void **state)
{
	struct bytes text = BYTES("abc");

	(void)state;
	assert_false(bytes_has_prefix((struct bytes){0}, BYTES("a")));
	assert_false(bytes_strip_prefix(&text, BYTES("abcd")));
	assert_false(bytes_strip_prefix(&text, BYTES("ax")));
	assert_true(bytes_strip_prefix(&text, BYTES("ab")));
	assert_true(bytes_equal(text, BYTES("c")));
}

static void trims_both_ends_and_keeps_nul(void **state)
{
	(void)state;
	assert_true(bytes_equal(bytes_trim(BYTES("\t a b\0 "), " \t"), BYTES("a b\0")));
	assert_int_equal(bytes_trim(BYTES("  "), " ").len, 0);
}

static void string_copy_reports_truncation(void **state)
{
	char out[4];

	(void)state;
	assert_true(bytes_to_string(BYTES("abc"), out, sizeof(out)));
	assert_string_equal(out, "abc");
	assert_false(bytes_to_string(BYTES("wxyz"), out, sizeof(out)));
	assert_string_equal(out, "wxy");
	assert_true(bytes_to_string((struct bytes){0}, out, sizeof(out)));
	assert_string_equal(out, "");
}

static void fill_takes_only_what_is_missing(void **state)
{
	struct bytes first = BYTES("b"), second = BYTES("cde");
	struct buffer b;

	(void)state;
	buffer_init(&b, 4);
	buffer_must_append(&b, BYTES("a"));
	assert_int_equal(buffer_fill(&b, &first, 3), ERR_TRUNCATED);
	assert_int_equal(buffer_fill(&b, &second, 3), OK);
	assert_int_equal(buffer_fill(&b, &second, 2), OK);
	assert_int_equal(buffer_fill(&b, &second, 5), ERR_FULL);
	assert_true(bytes_equal(buffer_bytes(&b), BYTES("abc")));
	assert_true(bytes_equal(second, BYTES("de")));
	buffer_fini(&b);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(strips_only_a_whole_prefix),
		cmocka_unit_test(trims_both_ends_and_keeps_nul),
		cmocka_unit_test(string_copy_reports_truncation),
		cmocka_unit_test(fill_takes_only_what_is_missing),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
