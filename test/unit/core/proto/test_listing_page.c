/* Queries, cursors and data columns of listings. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "core/proto/listing_page.h"

static const char *const columns[] = {"A", NULL};

static void data_columns_follow_the_fields_that_older_clients_read(void **state)
{
	struct listing_builder listing;
	struct listing_cursor reader;
	struct listing_cell cell, item;
	struct buffer out;

	(void)state;
	buffer_init(&out, 100);
	listing_init(&listing, columns, 100);
	listing_add_column(&listing, "B", true);
	listing_u64(&listing, 1);
	listing_copy(&listing, (struct listing_cell){CELL_LIST, BYTES("\241x\002"), 2});
	assert_int_equal(listing_encode(&listing, &out), OK);
	assert_true(
		bytes_equal(buffer_bytes(&out),
			    BYTES("\225\221\241A\221\221\001\300\221\241B\221\221\222\241x\002")));
	for (size_t len = 0; len < out.len; len++)
		assert_int_not_equal(listing_cursor_init(bytes_of(out.data, len), &reader), OK);
	assert_int_equal(listing_cursor_init(buffer_bytes(&out), &reader), OK);
	assert_true(bytes_equal(listing_column_name(&reader, 1), BYTES("B")));
	assert_int_equal(listing_cursor_next(&reader, &cell), OK);
	assert_int_equal(listing_cursor_next(&reader, &cell), OK);
	assert_true(listing_list_next(&cell, &item) && bytes_equal(item.text, BYTES("x")));
	assert_true(listing_list_next(&cell, &item) && item.number == 2);
	assert_false(listing_list_next(&cell, &item));
	listing_fini(&listing);
	buffer_fini(&out);
}

static void stripping_a_query_restores_the_arguments(void **state)
{
	const struct bytes arguments = BYTES("\222\001\221\241x");
	struct listing_query query = {.cursor = "5001", .until_us = 7}, decoded;
	struct buffer with, without;

	(void)state;
	buffer_init(&with, LISTING_QUERY_MAX);
	buffer_init(&without, LISTING_QUERY_MAX);
	assert_int_equal(listing_query_decode(arguments, &decoded), ERR_NOT_FOUND);
	assert_int_equal(listing_query_encode(RPC_PLAN, arguments, &query, &with), OK);
	assert_int_equal(listing_query_decode(buffer_bytes(&with), &decoded), OK);
	assert_int_equal(decoded.until_us, 7);
	assert_int_equal(listing_query_strip(buffer_bytes(&with), &without), OK);
	assert_true(bytes_equal(buffer_bytes(&without), arguments));
	buffer_fini(&with);
	buffer_fini(&without);
}

static void a_user_is_a_principal_or_a_local_uid(void **state)
{
	const struct listing_query named = {.user = "ci"}, numeric = {.user = "0"},
				   both = {.user = "ci", .has_uid = true, .uid = 7};

	(void)state;
	assert_true(listing_query_matches_user(&named, "ci", 9));
	assert_false(listing_query_matches_user(&named, "", 0));
	assert_true(listing_query_matches_user(&numeric, "", 0));
	assert_true(listing_query_matches_user(&both, "", 7));
	assert_false(listing_query_matches_user(&both, "ops", 7));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(data_columns_follow_the_fields_that_older_clients_read),
		cmocka_unit_test(stripping_a_query_restores_the_arguments),
		cmocka_unit_test(a_user_is_a_principal_or_a_local_uid),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
