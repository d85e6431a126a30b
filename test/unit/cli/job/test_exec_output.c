#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "cli/job/follow/exec_output.h"
#include "core/base/must.h"

struct paper {
	FILE *to;
	char *text;
	size_t size;
};

static void open_paper(struct paper *p)
{
	p->to = open_memstream(&p->text, &p->size);
	must(p->to);
}

static void assert_written(struct paper *p, const char *text)
{
	fclose(p->to);
	assert_string_equal(p->text, text);
	free(p->text);
}

static void a_line_in_pieces_is_one_line(void **state)
{
	struct buffer begun;
	struct paper p;

	(void)state;
	open_paper(&p);
	buffer_init(&begun, EXEC_LINE_MAX);
	exec_output_lines("a", &begun, BYTES("on"), p.to);
	exec_output_lines("a", &begun, BYTES("e\n\ntw"), p.to);
	exec_output_lines("a", &begun, BYTES("o"), p.to);
	buffer_fini(&begun);
	assert_written(&p, "a: one\na: \n");
}

static void a_last_line_without_an_end_gets_one(void **state)
{
	struct buffer begun;
	struct paper p;

	(void)state;
	open_paper(&p);
	buffer_init(&begun, EXEC_LINE_MAX);
	exec_output_flush("a", &begun, p.to);
	exec_output_lines("a", &begun, BYTES("x"), p.to);
	exec_output_flush("a", &begun, p.to);
	exec_output_flush("a", &begun, p.to);
	buffer_fini(&begun);
	assert_written(&p, "a: x\n");
}

static void a_line_that_never_ends_is_broken(void **state)
{
	static char half[EXEC_LINE_MAX / 2 + 1];
	struct buffer begun;
	struct paper p;

	(void)state;
	memset(half, 'x', sizeof(half));
	open_paper(&p);
	buffer_init(&begun, EXEC_LINE_MAX);
	exec_output_lines("a", &begun, bytes_of(half, sizeof(half)), p.to);
	exec_output_lines("a", &begun, bytes_of(half, sizeof(half)), p.to);
	assert_int_equal(begun.len, sizeof(half));
	buffer_fini(&begun);
	fclose(p.to);
	assert_int_equal(p.size, strlen("a: \n") + sizeof(half));
	free(p.text);
}

static void the_sum_names_who_failed_and_how(void **state)
{
	static const struct exec_result nodes[] = {
		{"a", 0, ""}, {"b", 125, "disconnected"}, {"c", 3, ""}, {"d", 0, ""}};
	struct paper p;

	(void)state;
	open_paper(&p);
	exec_output_summary(nodes, 4, p.to);
	exec_output_summary(nodes, 1, p.to);
	exec_output_summary(nodes + 2, 2, p.to);
	assert_written(&p, "4 nodes: 2 ok, 2 failed: b (disconnected), c (exit 3)\n"
			   "1 node: 1 ok\n"
			   "2 nodes: 1 ok, 1 failed: c (exit 3)\n");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_line_that_never_ends_is_broken),
		cmocka_unit_test(a_line_in_pieces_is_one_line),
		cmocka_unit_test(a_last_line_without_an_end_gets_one),
		cmocka_unit_test(the_sum_names_who_failed_and_how),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
