#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "cli/cmd/top_view.h"
#include "core/base/must.h"

/* A listing of text; it lasts for the test. */
static struct table listing(struct buffer *packed, const char *const *names,
			    const char *const *cell)
{
	struct listing_builder s;
	struct table g;

	buffer_init(packed, 64u << 10);
	listing_init(&s, names, 64u << 10);
	for (; *cell; cell++)
		listing_text(&s, *cell);
	must(listing_encode(&s, packed) == OK);
	listing_fini(&s);
	must(table_decode(buffer_bytes(packed), &g) == OK);
	return g;
}

static void assert_head(const struct top_view *g, const char *expected)
{
	char *text;
	size_t size;
	FILE *to = open_memstream(&text, &size);

	must(to);
	top_view_print_summary(g, to);
	fclose(to);
	assert_string_equal(text, expected);
	free(text);
}

static void what_nobody_answered_is_not_made_up(void **state)
{
	const struct top_view g = {0};

	(void)state;
	assert_head(&g, "director unknown\n"
			"0 of 0 nodes alive; 0 of 0 slots used\n");
}

static const char *const members[] = {"id", "name", "roles", "state", NULL};
static const char *const workers[] = {"ID", "STATE", "SLOTS", "LAST HEARD", NULL};
static const char *const director[] = {"DIRECTOR NAME", "STATE", "SINCE", "SURVIVES",
				       "MEMBER",        "ROLE",  NULL};

static void a_node_is_put_together_from_all_listings(void **state)
{
	static const char *const expected[] = {"a", "director", "alive", "-",         "-",   "-",
					       "b", "worker",   "alive", "connected", "1/2", "0s"};
	struct buffer b[4];
	struct top_view g = {
		.members = listing(&b[0], members,
				   (const char *const[]){"1", "a", "scheduler", "alive", "2", "b",
							 "worker", "alive", "3", "c", "worker",
							 "alive", NULL}),
		.workers = listing(&b[1], workers,
				   (const char *const[]){"2", "connected", "1/2", "0s", NULL}),
		.director = listing(&b[2], director,
				    (const char *const[]){"a", "coupled", "noon", "survives 1", "1",
							  "director", NULL}),
	};
	struct listing_builder s;
	struct table nodes;
	char text[32];

	(void)state;
	listing_init(&s, top_view_columns, 64u << 10);
	buffer_init(&b[3], 64u << 10);
	top_view_list_nodes(&g, 2, &s);
	assert_int_equal(listing_encode(&s, &b[3]), OK);
	assert_int_equal(table_decode(buffer_bytes(&b[3]), &nodes), OK);
	assert_int_equal(nodes.row_count, 2);
	for (uint32_t i = 0; i < 12; i++) {
		table_cell_text(&nodes.cells[i], text, sizeof(text));
		assert_string_equal(text, expected[i]);
	}
	listing_fini(&s);
	table_fini(&nodes);
	table_fini(&g.members);
	table_fini(&g.workers);
	table_fini(&g.director);
	for (int i = 0; i < 4; i++)
		buffer_fini(&b[i]);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(what_nobody_answered_is_not_made_up),
		cmocka_unit_test(a_node_is_put_together_from_all_listings),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
