#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "core/base/json_escape.h"

static void expect_json(struct bytes text, const char *expected)
{
	struct buffer out;

	buffer_init(&out, 64);
	assert_int_equal(json_append_string(&out, text), OK);
	assert_true(bytes_equal(buffer_bytes(&out), bytes_str(expected)));
	buffer_fini(&out);
}

static void escapes_quotes_and_control_characters(void **state)
{
	(void)state;
	expect_json(BYTES(""), "\"\"");
	expect_json(BYTES("a\"b\\c/"), "\"a\\\"b\\\\c/\"");
	expect_json(BYTES("\n\t\0\x1f "), "\"\\n\\u0009\\u0000\\u001f \"");
}

static void replaces_only_invalid_utf8(void **state)
{
	(void)state;
	expect_json(BYTES("\xc3\xa9\xff\xe2\x82"), "\"\xc3\xa9\\ufffd\\ufffd\\ufffd\"");
}

static void newline_is_long_by_default(void **state)
{
	struct json_escaper escaper = {.rest = BYTES("\n")};

	(void)state;
	assert_true(bytes_equal(json_escape_next(&escaper), BYTES("\\u000a")));
	assert_int_equal(escaper.rest.len, 0);
}

static void reports_a_full_buffer(void **state)
{
	struct buffer out;

	(void)state;
	buffer_init(&out, 4);
	assert_int_not_equal(json_append_string(&out, BYTES("abc")), OK);
	buffer_fini(&out);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(escapes_quotes_and_control_characters),
		cmocka_unit_test(replaces_only_invalid_utf8),
		cmocka_unit_test(newline_is_long_by_default),
		cmocka_unit_test(reports_a_full_buffer),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
