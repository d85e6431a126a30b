/* The `witan director` table, built from a description without any back end. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "core/base/text.h"
#include "core/proto/node_columns.h"
#include "sched/store/status_listing.h"

struct table {
	struct store_description store;
	struct store_role_columns role;
};

/* Check one cell of the table's only row. Nil is written as "-". */
static void assert_cell(const char *column, const struct table *table, const char *expected)
{
	struct listing_builder listing;
	struct listing_cursor cursor;
	struct listing_cell cell;
	struct buffer encoded;
	char text[128] = "-";
	size_t i = 0;

	listing_init_view(&listing, &director_view, NULL, FRAME_MAX);
	buffer_init(&encoded, FRAME_MAX);
	store_listing_add_rows(&table->store, &table->role, &listing);
	assert_int_equal(listing_encode(&listing, &encoded), OK);
	assert_int_equal(listing_cursor_init(buffer_bytes(&encoded), &cursor), OK);
	assert_int_equal(cursor.row_count, 1);
	do {
		assert_int_equal(listing_cursor_next(&cursor, &cell), OK);
	} while (strcmp(director_columns[listing.column_ids[i++]].name,
			column + (column[0] == '+')) != 0);
	if (cell.kind == CELL_TEXT)
		snprintf(text, sizeof(text), "%.*s", (int)cell.text.len,
			 (const char *)cell.text.data);
	else if (cell.kind != CELL_NIL)
		snprintf(text, sizeof(text), "%llu", (unsigned long long)cell.number);
	assert_string_equal(text, expected);
	listing_fini(&listing);
	buffer_fini(&encoded);
}

static void empty_store_has_only_shared_columns(void **state)
{
	struct table table = {.role = {.state = "empty", .held = ""}};

	(void)state;
	assert_cell("STATE", &table, "empty");
	assert_cell("DIRECTOR", &table, "-");
	assert_cell("SINCE", &table, "-");
	assert_cell("HELD", &table, "-");
	for (size_t i = DIRECTOR_MEMBER_ID; i < director_view.count; i++)
		assert_cell(director_columns[i].name, &table, "-");
	assert_cell("CONDITION", &table, "-");
}

static void shared_columns_describe_director(void **state)
{
	struct table table = {
		.store = {.epoch = {2, 7},
			  .director = {{1}},
			  .director_name = "a",
			  .fault_tolerance = "one"},
		.role = {.state = "held",
			 .held = "for b",
			 .has_change = true,
			 .since_us = 5000000,
			 .cause = "failover",
			 .previous_name = "b",
			 .outage_ms = 420},
	};

	(void)state;
	assert_cell("DIRECTOR", &table, id_text(table.store.director).s);
	assert_cell("DIRECTOR NAME", &table, "a");
	assert_cell("EPOCH", &table, "2.7");
	assert_cell("SINCE", &table, text_time(5000000).s);
	assert_cell("HOW", &table, "failover");
	assert_cell("FROM", &table, "b");
	assert_cell("TOOK MS", &table, "420");
	assert_cell("HELD", &table, "for b");
	assert_cell("SURVIVES", &table, "one");
}

static void member_progress_is_nil_until_known(void **state)
{
	struct table table = {.store.member_count = 1, .role = {.state = "coupled", .held = ""}};
	struct store_member *member = &table.store.members[0];

	(void)state;
	*member = (struct store_member){.name = "b", .role = "standby", .position = 9, .lag = 2};
	assert_cell("NAME", &table, "b");
	assert_cell("ROLE", &table, "standby");
	assert_cell("MATCH", &table, "-");
	assert_cell("BEHIND", &table, "-");
	assert_cell("HEARD_MS", &table, "-");
	assert_cell("+LEVEL", &table, "-");

	member->has_position = true;
	member->has_contact = true;
	member->schema_version = 3;
	assert_cell("MATCH", &table, "9");
	assert_cell("BEHIND", &table, "2");
	assert_cell("HEARD_MS", &table, "0");
	assert_cell("+LEVEL", &table, "3");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(empty_store_has_only_shared_columns),
		cmocka_unit_test(shared_columns_describe_director),
		cmocka_unit_test(member_progress_is_nil_until_known),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
