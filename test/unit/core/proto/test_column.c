/* Column tables and typed cells. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "core/proto/column.h"
#include "core/proto/rpc.h"
#include "core/proto/table.h"

#define TEST_COLUMNS(X)                                                                            \
	X(HIDDEN, BOOL, "H", IN_CLIENT, NO_API)                                                    \
	X(DATA, NUMBERS, "D", IN_JSON, NO_API)                                                     \
	X(NEW, BOOL, "N", IN_TABLE, NO_API)                                                        \
	X(AGE, DURATION, "A", IN_WIDE, NO_API)                                                     \
	X(DETAIL, BOOL, "X", IN_DETAIL(IN_TABLE), NO_API)

enum test_column { TEST_COLUMNS(COLUMN_ENUM) };
static const struct column columns[] = {TEST_COLUMNS(COLUMN_ENTRY)};
static const struct column_view view = {VIEW_OF(columns), VIEW_ORDER(AGE)};

static struct listing_cell get_cell(struct buffer *scratch, const void *row, uint32_t id)
{
	struct listing_cell list = cell_list();

	(void)row;
	if (id != DATA)
		return id == AGE ? cell_duration(0, 61000001) : cell_bool(true);
	cell_list_add_number(scratch, &list, 7);
	return list;
}

static void assert_encoding(bool typed, struct bytes expected)
{
	struct listing_builder listing;
	struct buffer encoded;

	buffer_init(&encoded, FRAME_MAX);
	listing_init_view(&listing, &view, &(struct rpc_request){.typed_cells = typed}, FRAME_MAX);
	listing_add_row(&listing, get_cell, NULL);
	assert_int_equal(listing_encode(&listing, &encoded), OK);
	assert_int_equal(encoded.len, expected.len);
	assert_memory_equal(encoded.data, expected.data, expected.len);
	listing_fini(&listing);
	buffer_fini(&encoded);
}

static void untyped_listing_has_text_and_no_client_columns(void **state)
{
	(void)state;
	assert_encoding(
		false,
		BYTES("\225\222\242+A\241N\221\222\2451m 1s\303\300\221\241D\221\221\221\007"));
}

static void typed_cells_round_trip(void **state)
{
	const struct bytes encoded =
		BYTES("\225\222\242+A\241N\221\222\304\011d\0\0\0\0\003\242\311\101\303"
		      "\300\222\241D\242.H\221\222\221\007\303");
	struct table table;

	(void)state;
	assert_encoding(true, encoded);
	assert_int_equal(table_decode(encoded, &table), OK);
	assert_int_equal(table_get(&table, 0, "A").kind, CELL_DURATION);
	assert_int_equal(table_get(&table, 0, "A").number, 61000001);
	assert_true(table.client_only[table_find_column(&table, "H")]);
	table_fini(&table);
}

static void malformed_typed_cells_are_refused(void **state)
{
	const struct bytes listings[] = {BYTES("\222\221\241A\221\221\304\011x12345678"),
					 BYTES("\222\221\241A\221\221\304\010t1234567"),
					 BYTES("\222\221\241A\221\221\304\012t123456789"),
					 BYTES("\222\221\241A\221\221\304\000")};
	struct table table;

	(void)state;
	for (size_t i = 0; i < sizeof(listings) / sizeof(*listings); i++)
		assert_int_not_equal(table_decode(listings[i], &table), OK);
}

static void request_keeps_the_flag_beside_role_and_token(void **state)
{
	(void)state;
	for (int i = 0; i < 6; i++) {
		const struct rpc_request sent = {.method = RPC_JOBS,
						 .typed_cells = i % 2,
						 .local_role = i / 2 == 1,
						 .has_token = i / 2 == 2};
		struct rpc_request received;
		struct buffer encoded;

		buffer_init(&encoded, FRAME_MAX);
		assert_int_equal(rpc_request_encode(&sent, &encoded), OK);
		assert_int_equal(rpc_request_decode(buffer_bytes(&encoded), &received), OK);
		assert_int_equal(received.typed_cells, sent.typed_cells);
		assert_int_equal(received.local_role, sent.local_role);
		assert_int_equal(received.has_token, sent.has_token);
		buffer_fini(&encoded);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(untyped_listing_has_text_and_no_client_columns),
		cmocka_unit_test(typed_cells_round_trip),
		cmocka_unit_test(malformed_typed_cells_are_refused),
		cmocka_unit_test(request_keeps_the_flag_beside_role_and_token),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
