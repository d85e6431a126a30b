#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "core/base/bytes_ops.h"
#include "core/base/json_output.h"

static void expect_json(json_t *value, const char *expected)
{
	AUTO_BUFFER out = BUFFER_INIT(256);

	assert_int_equal(json_write(&out, value), OK);
	buffer_must_append(&out, bytes_of("", 1));
	assert_string_equal((const char *)out.data, expected);
}

static void escapes_quotes_and_control_characters(void **)
{
	expect_json(json_from_bytes((struct bytes){0}), "\"\"");
	expect_json(json_from_string("a\"b\\c/"), "\"a\\\"b\\\\c/\"");
	expect_json(json_from_bytes(BYTES("\n\t\0\x1f ")), "\"\\n\\t\\u0000\\u001F \"");
}

static void replaces_only_invalid_utf8(void **)
{
	expect_json(json_from_string("\xc3\xa9\xff\xe2\x82"), "\"\xc3\xa9\ufffd\ufffd\ufffd\"");
}

static void keys_keep_their_order_and_may_be_any_bytes(void **)
{
	json_t *object = json_object();

	json_add_member(object, "z\xff", json_true());
	json_add_member_bytes(object, BYTES("a\0b"), json_null());
	json_add_member_bytes(object, (struct bytes){0}, json_encode_base64(BYTES("\xff\0")));
	expect_json(object, "{\"z\ufffd\":true,\"a\\u0000b\":null,\"\":\"/wA=\"}");
}

static void numbers_keep_their_digits(void **)
{
	expect_json(json_from_u64(UINT64_MAX), "18446744073709551615");
	expect_json(json_pack("[o,o,{s:o}]", json_from_u64(INT64_MAX), json_from_u64(1ull << 63),
			      "a", json_from_digits(BYTES("-1.500000"))),
		    "[9223372036854775807,9223372036854775808,{\"a\":-1.500000}]");
}

static void text_never_becomes_a_number(void **)
{
	expect_json(json_from_string("{\"\":[\"1\"]}"), "\"{\\\"\\\":[\\\"1\\\"]}\"");
	expect_json(json_pack("[{s:s},{s:[s]}]", "", "1", "", "x"),
		    "[{\"\":\"1\"},{\"\":[\"x\"]}]");
}

static void reports_a_full_buffer_wherever_it_fills(void **)
{
	const size_t len = strlen("{\"a long key\":\"b\"}");

	for (size_t limit = 1; limit <= len; limit++) {
		AUTO_BUFFER out = BUFFER_INIT(limit);

		assert_int_equal(json_write(&out, json_pack("{s:s}", "a long key", "b")),
				 limit < len ? ERR_FULL : OK);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(escapes_quotes_and_control_characters),
		cmocka_unit_test(replaces_only_invalid_utf8),
		cmocka_unit_test(keys_keep_their_order_and_may_be_any_bytes),
		cmocka_unit_test(numbers_keep_their_digits),
		cmocka_unit_test(text_never_becomes_a_number),
		cmocka_unit_test(reports_a_full_buffer_wherever_it_fills),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
