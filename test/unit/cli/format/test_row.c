#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <string.h>

#include "cli/format/row.h"
#include "core/base/must.h"
#include "core/proto/listing.h"

static struct buffer two_rows(void)
{
	static const char *const names[] = {"name", "members", "+wide", "gone", NULL};
	struct listing_builder s;
	struct buffer b;

	listing_init(&s, names, 4096);
	listing_text(&s, "a");
	listing_u64(&s, 2);
	listing_bool(&s, true);
	listing_nil(&s);
	listing_text(&s, "b");
	listing_u64(&s, UINT64_MAX);
	listing_bool(&s, false);
	listing_nil(&s);
	buffer_init(&b, 4096);
	must(listing_encode(&s, &b) == OK);
	listing_fini(&s);
	return b;
}

static void what_is_no_sheet_has_no_cell(void **state)
{
	char out[8] = "x";

	(void)state;
	assert_false(row_text(BYTES("\xff"), 0, "name", out, sizeof(out)));
	assert_string_equal(out, "");
	assert_false(row_text((struct bytes){0}, 0, "name", out, sizeof(out)));
	assert_int_equal(row_number(BYTES("\xff"), 0, "name"), 0);
}

static void a_row_or_column_that_is_not_there_has_no_cell(void **state)
{
	struct buffer b = two_rows();
	char out[8] = "x";

	(void)state;
	assert_false(row_text(buffer_bytes(&b), 2, "name", out, sizeof(out)));
	assert_string_equal(out, "");
	assert_false(row_text(buffer_bytes(&b), 0, "nam", out, sizeof(out)));
	assert_false(row_text(buffer_bytes(&b), 0, "names", out, sizeof(out)));
	assert_int_equal(row_number(buffer_bytes(&b), 9, "members"), 0);
	buffer_fini(&b);
}

static void what_does_not_fit_is_not_given_in_part(void **state)
{
	struct buffer b = two_rows();
	char out[4] = "x";

	(void)state;
	assert_false(row_text(buffer_bytes(&b), 1, "members", out, sizeof(out)));
	assert_string_equal(out, "");
	buffer_fini(&b);
}

static void every_kind_of_cell_is_read(void **state)
{
	struct buffer b = two_rows();
	char out[32];

	(void)state;
	assert_true(row_text(buffer_bytes(&b), 0, "name", out, sizeof(out)));
	assert_string_equal(out, "a");
	assert_true(row_text(buffer_bytes(&b), 1, "name", out, sizeof(out)));
	assert_string_equal(out, "b");
	assert_int_equal(row_number(buffer_bytes(&b), 0, "members"), 2);
	assert_true(row_number(buffer_bytes(&b), 1, "members") == UINT64_MAX);
	assert_true(row_text(buffer_bytes(&b), 0, "wide", out, sizeof(out)));
	assert_string_equal(out, "yes");
	assert_true(row_text(buffer_bytes(&b), 1, "gone", out, sizeof(out)));
	assert_string_equal(out, "");
	buffer_fini(&b);
}

static void only_what_is_nil_is_filled(void **state)
{
	const struct row_default fill[] = {{"name", "c"}, {"gone", "here"}, {"gon", "x"}, {0}};
	struct buffer b = two_rows(), out;
	char text[32];

	(void)state;
	buffer_init(&out, 4096);
	assert_int_not_equal(row_fill_defaults(BYTES("\xff"), fill, &out), OK);
	assert_int_equal(out.len, 0);
	assert_int_equal(row_fill_defaults(buffer_bytes(&b), fill, &out), OK);
	assert_true(row_text(buffer_bytes(&out), 0, "name", text, sizeof(text)));
	assert_string_equal(text, "a");
	assert_true(row_text(buffer_bytes(&out), 0, "gone", text, sizeof(text)));
	assert_string_equal(text, "here");
	assert_int_equal(row_number(buffer_bytes(&out), 0, "members"), 2);
	assert_true(row_text(buffer_bytes(&out), 0, "wide", text, sizeof(text)));
	assert_string_equal(text, "yes");
	assert_false(row_text(buffer_bytes(&out), 1, "name", text, sizeof(text)));
	buffer_fini(&b);
	buffer_fini(&out);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(what_is_no_sheet_has_no_cell),
		cmocka_unit_test(a_row_or_column_that_is_not_there_has_no_cell),
		cmocka_unit_test(what_does_not_fit_is_not_given_in_part),
		cmocka_unit_test(only_what_is_nil_is_filled),
		cmocka_unit_test(every_kind_of_cell_is_read),
	};

	return !!cmocka_run_group_tests(tests, NULL, NULL);
}
