#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <string.h>

#include "cli/format/listing_reader.h"
#include "core/base/must.h"

struct listing {
	struct buffer packed;
	struct table grid;
};

/* Rows of id, state, since_s, incarnation: "a alive 3 1". */
static void list(struct listing *l, const char *const *rows, bool ids)
{
	const char *const names[] = {ids ? "id" : "target", "state", "since_s", "+incarnation",
				     NULL};
	struct listing_builder s;

	listing_init(&s, names, 4096);
	for (; *rows; rows++) {
		char cell[4][16];

		assert_int_equal(
			sscanf(*rows, "%15s %15s %15s %15s", cell[0], cell[1], cell[2], cell[3]),
			4);
		for (int i = 0; i < 4; i++)
			listing_text(&s, cell[i]);
	}
	buffer_init(&l->packed, 4096);
	assert_int_equal(listing_encode(&s, &l->packed), OK);
	assert_int_equal(table_decode(buffer_bytes(&l->packed), &l->grid), OK);
	listing_fini(&s);
}

static void note(void *with, enum table_change change, const struct table *g, uint32_t row)
{
	char *said = with, id[16];

	(void)table_cell_text(table_cell(g, row, 0), id, sizeof(id));
	snprintf(said + strlen(said), 64 - strlen(said), "%c%s ", "+~-"[change], id);
}

static void differ(const char *const *before, const char *const *now, bool ids, bool wide,
		   const char *wanted)
{
	struct listing a, b;
	char said[64] = "";

	list(&a, before, ids);
	list(&b, now, ids);
	table_diff(&a.grid, &b.grid, wide, note, said);
	assert_string_equal(said, wanted);
	table_fini(&a.grid);
	table_fini(&b.grid);
	buffer_fini(&a.packed);
	buffer_fini(&b.packed);
}

static const char *const first[] = {"a alive 3 1", "b alive 3 1", "c alive 3 1", NULL};

static void that_time_has_passed_is_no_difference(void **state)
{
	const char *const later[] = {"a alive 4 1", "b alive 4 2", "c alive 4 1", NULL};

	(void)state;
	differ(first, later, true, false, "");
	differ(first, later, true, true, "~b ");
}

static void rows_come_change_and_go_in_any_order(void **state)
{
	const char *const later[] = {"c left 0 1", "d alive 0 1", "a alive 4 1", NULL};
	const char *const none[] = {NULL};

	(void)state;
	differ(first, later, true, false, "~c +d -b ");
	differ(first, none, true, false, "-a -b -c ");
	differ(none, first, true, false, "+a +b +c ");
}

static void without_an_id_one_that_differs_is_another(void **state)
{
	const char *const later[] = {"a alive 4 1", "b left 4 1", "c alive 4 1", NULL};

	(void)state;
	differ(first, later, false, false, "+b -b ");
}

static void a_sheet_cut_short_is_refused(void **state)
{
	struct listing a;
	struct table g;

	(void)state;
	list(&a, first, true);
	for (size_t len = 0; len < a.packed.len; len++)
		assert_int_not_equal(table_decode(bytes_of(a.packed.data, len), &g), OK);
	table_fini(&a.grid);
	buffer_fini(&a.packed);
}

static uint32_t namer_of(const char *const *columns)
{
	struct listing l;
	struct listing_builder s;

	listing_init(&s, columns, 4096);
	buffer_init(&l.packed, 4096);
	assert_int_equal(listing_encode(&s, &l.packed), OK);
	listing_fini(&s);
	assert_int_equal(table_decode(buffer_bytes(&l.packed), &l.grid), OK);
	uint32_t column = table_name_column(&l.grid);
	table_fini(&l.grid);
	buffer_fini(&l.packed);
	return column;
}

static void a_row_is_named_by_its_id_or_what_stands_first(void **state)
{
	(void)state;
	assert_int_equal(namer_of((const char *const[]){"view", "address", "id", NULL}), 2);
	assert_int_equal(namer_of((const char *const[]){"number", "what", "+id", NULL}), 0);
	assert_int_equal(namer_of((const char *const[]){"NAME", "POLICY", NULL}), 0);
}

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

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_sheet_cut_short_is_refused),
		cmocka_unit_test(that_time_has_passed_is_no_difference),
		cmocka_unit_test(rows_come_change_and_go_in_any_order),
		cmocka_unit_test(without_an_id_one_that_differs_is_another),
		cmocka_unit_test(a_row_is_named_by_its_id_or_what_stands_first),
		cmocka_unit_test(what_is_no_sheet_has_no_cell),
		cmocka_unit_test(a_row_or_column_that_is_not_there_has_no_cell),
		cmocka_unit_test(what_does_not_fit_is_not_given_in_part),
		cmocka_unit_test(every_kind_of_cell_is_read),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
