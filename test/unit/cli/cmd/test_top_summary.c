/* The first lines of `witan top`. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>

#include "cli/cmd/top_view.h"
#include "core/proto/column.h"

static struct listing_cell text(const char *value)
{
	return (struct listing_cell){.kind = CELL_TEXT, .text = bytes_str(value)};
}

static void only_workers_that_take_jobs_add_their_slots(void **state)
{
	struct listing_cell director[] = {text("s"), text("coupled"), text("noon"),
					  text("survives 1")};
	struct listing_cell members[] = {text("alive"), text("dead")};
	struct listing_cell workers[] = {text("connected"), cell_bool(true),      cell_number(1),
					 cell_number(2),    text("disconnected"), cell_bool(true),
					 cell_number(2),    cell_number(2)};
	const struct top_view view = {
		.director = {.names = {BYTES("DIRECTOR NAME"), BYTES("STATE"), BYTES("SINCE"),
				       BYTES("SURVIVES")},
			     .column_count = 4,
			     .row_count = 1,
			     .cells = director},
		.members = {.names = {BYTES("state")},
			    .column_count = 1,
			    .row_count = 2,
			    .cells = members},
		.workers = {.names = {BYTES("STATUS"), BYTES("ENABLED"), BYTES("SLOTS USED"),
				      BYTES("SLOTS TOTAL")},
			    .column_count = 4,
			    .row_count = 2,
			    .cells = workers}};
	char summary[256] = "";
	FILE *out = fmemopen(summary, sizeof(summary), "w");

	(void)state;
	assert_non_null(out);
	top_view_print_summary(&view, out);
	fclose(out);
	assert_string_equal(summary, "director s since noon: coupled, survives 1\n"
				     "1 of 2 nodes alive; 1 of 2 slots used\n");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_workers_that_take_jobs_add_their_slots),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
