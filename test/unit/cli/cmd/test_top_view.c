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
static struct grid listing(struct buffer *packed, const char *const *names, const char *const *cell)
{
	struct sheet s;
	struct grid g;

	buffer_init(packed, 64u << 10);
	sheet_init(&s, names, 64u << 10);
	for (; *cell; cell++)
		sheet_text(&s, *cell);
	must(sheet_put(&s, packed) == OK);
	sheet_fini(&s);
	must(grid_read(buffer_bytes(packed), &g) == OK);
	return g;
}

static void assert_head(const struct glance *g, const char *expected)
{
	char *text;
	size_t size;
	FILE *to = open_memstream(&text, &size);

	must(to);
	glance_head(g, to);
	fclose(to);
	assert_string_equal(text, expected);
	free(text);
}

static void what_nobody_answered_is_not_made_up(void **state)
{
	const struct glance g = {0};

	(void)state;
	assert_head(&g, "who directs is not known here\n"
			"0 of 0 nodes alive; 0 of 0 slots used\n");
}

static const char *const members[] = {"id", "name", "roles", "state", NULL};
static const char *const workers[] = {"ID", "STATE", "SLOTS", "LAST HEARD", NULL};
static const char *const director[] = {"DIRECTOR NAME", "STATE", "SINCE", "SURVIVES",
				       "MEMBER",        "ROLE",  NULL};

static void slots_of_who_is_away_do_not_count(void **state)
{
	struct buffer b[3];
	struct glance g = {
		.members = listing(&b[0], members,
				   (const char *const[]){"1", "a", "worker", "alive", "2", "b",
							 "worker", "dead", NULL}),
		.workers = listing(&b[1], workers,
				   (const char *const[]){"1", "connected", "1/2", "0s", "2",
							 "disconnected", "2/2", "9s", NULL}),
		.director = listing(&b[2], director,
				    (const char *const[]){"s", "coupled", "noon", "survives 1", "1",
							  "witness", NULL}),
	};

	(void)state;
	assert_head(&g, "s directs since noon: coupled, survives 1\n"
			"1 of 2 nodes alive; 1 of 2 slots used\n");
	grid_fini(&g.members);
	grid_fini(&g.workers);
	grid_fini(&g.director);
	for (int i = 0; i < 3; i++)
		buffer_fini(&b[i]);
}

static void a_node_is_put_together_from_all_listings(void **state)
{
	static const char *const expected[] = {"a", "director", "alive", "-",         "-",   "-",
					       "b", "worker",   "alive", "connected", "1/2", "0s"};
	struct buffer b[4];
	struct glance g = {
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
	struct sheet s;
	struct grid nodes;
	char text[32];

	(void)state;
	sheet_init(&s, glance_columns, 64u << 10);
	buffer_init(&b[3], 64u << 10);
	glance_nodes(&g, 2, &s);
	assert_int_equal(sheet_put(&s, &b[3]), OK);
	assert_int_equal(grid_read(buffer_bytes(&b[3]), &nodes), OK);
	assert_int_equal(nodes.rows, 2);
	for (uint32_t i = 0; i < 12; i++) {
		grid_cell_text(&nodes.cell[i], text, sizeof(text));
		assert_string_equal(text, expected[i]);
	}
	sheet_fini(&s);
	grid_fini(&nodes);
	grid_fini(&g.members);
	grid_fini(&g.workers);
	grid_fini(&g.director);
	for (int i = 0; i < 4; i++)
		buffer_fini(&b[i]);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(what_nobody_answered_is_not_made_up),
		cmocka_unit_test(slots_of_who_is_away_do_not_count),
		cmocka_unit_test(a_node_is_put_together_from_all_listings),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
