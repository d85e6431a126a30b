#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "cli/format/render.h"
#include "cli/format/render_json.h"

static void shown_as(struct bytes text, const char *json)
{
	struct listing_cell cell = {.kind = CELL_TEXT, .text = text};
	struct table g = {
		.names = {BYTES("OUT")}, .column_count = 1, .row_count = 1, .cells = &cell};
	FILE *terminal = stdout;
	char *got = NULL;
	size_t len = 0;

	stdout = open_memstream(&got, &len);
	assert_non_null(stdout);
	render_json_value(render_json_row(&g, 0), stdout);
	fclose(stdout);
	stdout = terminal;
	assert_string_equal(got, json);
	free(got);
}

static void json_is_whole_whatever_a_command_writes(void **state)
{
	(void)state;
	shown_as(BYTES("\xff"
		       "a\xe2\x82"),
		 "{\"out\":\"\ufffda\ufffd\ufffd\"}");
	shown_as(BYTES("a\0b\n"), "{\"out\":\"a\\u0000b\\n\"}");
	shown_as(BYTES("\"\\"), "{\"out\":\"\\\"\\\\\"}");
	shown_as(BYTES("gr\xc3\xbc\xc3\x9f"), "{\"out\":\"gr\xc3\xbc\xc3\x9f\"}");
	shown_as(BYTES(""), "{\"out\":\"\"}");
}

/* What a terminal of that width shows; 0: a pipe does. */
static char *table_at(unsigned short columns, const struct table *g)
{
	const struct winsize size = {.ws_row = 24, .ws_col = columns};
	int master = posix_openpt(O_RDWR | O_NOCTTY), kept = dup(STDOUT_FILENO), fds[2];
	FILE *terminal = stdout;
	char *got = NULL;
	size_t len = 0;

	assert_true(master >= 0 && grantpt(master) == 0 && unlockpt(master) == 0);
	assert_int_equal(pipe(fds), 0);
	int slave = columns ? open(ptsname(master), O_RDWR | O_NOCTTY) : dup(fds[1]);
	assert_true(slave >= 0);
	(void)ioctl(slave, TIOCSWINSZ, &size);
	fflush(stdout);
	dup2(slave, STDOUT_FILENO);
	stdout = open_memstream(&got, &len);
	assert_non_null(stdout);
	render_table(g, FORMAT_TABLE, false);
	fclose(stdout);
	stdout = terminal;
	dup2(kept, STDOUT_FILENO);
	close(kept);
	close(slave);
	close(master);
	close(fds[0]);
	close(fds[1]);
	return got;
}

#define ONE "3ce67dc0-5b8c-4874-8082-69fd36674f48"
#define TWO "3ce67dc0-5b8c-4774-8082-69fd36674f48"

static void a_table_that_is_too_wide_has_short_ids_that_differ(void **state)
{
	struct listing_cell cell[] = {
		{.kind = CELL_TEXT, .text = BYTES(ONE)},
		{.kind = CELL_TEXT, .text = BYTES("gr\xc3\xbcn")},
		{.kind = CELL_U64, .number = 7},
		{.kind = CELL_TEXT, .text = BYTES("9ce67dc0-5b8c-4874-8082-69fd36674f48")},
		{.kind = CELL_TEXT, .text = BYTES("blue")},
		{.kind = CELL_U64, .number = 8}};
	struct table g = {.names = {BYTES("ID"), BYTES("NAME"), BYTES("CODE")},
			  .column_count = 3,
			  .row_count = 2,
			  .cells = cell};
	char *got;

	(void)state;
	got = table_at(0, &g);
	assert_non_null(strstr(got, ONE "  gr\xc3\xbcn  7\n"));
	free(got);
	got = table_at(40, &g);
	assert_string_equal(got, "ID        NAME  CODE\n"
				 "3ce67dc0  gr\xc3\xbcn  7\n"
				 "9ce67dc0  blue  8\n");
	free(got);
	cell[3].text = BYTES(TWO);
	got = table_at(40, &g);
	assert_non_null(strstr(got, "\n3ce67dc0-5b8c-48  gr"));
	free(got);
	g.truncate_lines = true;
	got = table_at(21, &g);
	assert_string_equal(got, "ID                NAM\n"
				 "3ce67dc0-5b8c-48  gr\xc3\xbc\n"
				 "3ce67dc0-5b8c-47  blu\n");
	free(got);
}

static void columns_line_up_after_wide_and_combining_characters(void **state)
{
	struct listing_cell cell[] = {{.kind = CELL_TEXT, .text = BYTES("日本語")},
				      {.kind = CELL_U64, .number = 7},
				      {.kind = CELL_TEXT, .text = BYTES("e\u0301")},
				      {.kind = CELL_U64, .number = 8}};
	struct table table = {.names = {BYTES("NAME"), BYTES("CODE")},
			      .column_count = 2,
			      .row_count = 2,
			      .cells = cell};

	(void)state;
	assert_int_equal(setenv("LC_ALL", "C", 1), 0);
	char *got = table_at(0, &table);

	assert_string_equal(got, "NAME    CODE\n"
				 "日本語  7\n"
				 "e\u0301       8\n");
	free(got);
	table.truncate_lines = true;
	got = table_at(5, &table);
	assert_string_equal(got, "NAME\n日本\ne\u0301\n");
	free(got);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(json_is_whole_whatever_a_command_writes),
		cmocka_unit_test(a_table_that_is_too_wide_has_short_ids_that_differ),
		cmocka_unit_test(columns_line_up_after_wide_and_combining_characters),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
