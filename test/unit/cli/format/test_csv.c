/* CSV output keeps text as text. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>

#include <cmocka.h>

#include "cli/format/csv.h"

static void expect_cell(struct listing_cell cell, bool is_first, const char *expected)
{
	const struct table table = {
		.names = {BYTES("JOB NAME")}, .column_count = 1, .row_count = 1, .cells = &cell};
	char *text;
	size_t len;
	FILE *out = open_memstream(&text, &len);

	csv_write_table(out, &table, is_first);
	assert_int_equal(fclose(out), 0);
	assert_string_equal(text, expected);
	free(text);
}

static void expect_text(const char *text, const char *prefix)
{
	char expected[100];

	snprintf(expected, sizeof(expected), "\"%s%s\"\r\n", prefix, text);
	expect_cell((struct listing_cell){.kind = CELL_TEXT, .text = bytes_str(text)}, false,
		    expected);
}

static void formulas_numbers_and_dates_get_an_apostrophe(void **state)
{
	static const char *const texts[] = {"=1+1",     "+1",   "-1",
					    "@SUM(A1)", "\t=1", "\r=1",
					    " =1",      "＝1",  "007",
					    "1e5",      "3-4",  ".5",
					    "(5)",      "$5",   "€5",
					    "TRUE",     "mar1", "Sept-2",
					    "#N/A",     "'a",   "12345678901234567890123456789e12"};

	(void)state;
	for (size_t i = 0; i < sizeof(texts) / sizeof(*texts); i++)
		expect_text(texts[i], "'");
}

static void other_text_is_only_quoted(void **state)
{
	static const char *const texts[] = {
		"alice",      "a,b;=1", "a\n=1",
		"Zoë",        "名前",   "may",
		"marketing1", "w1",     "3ce67dc0-3ce6-4dc0-8ce6-7dc03ce67dc0"};

	(void)state;
	for (size_t i = 0; i < sizeof(texts) / sizeof(*texts); i++)
		expect_text(texts[i], "");
	expect_cell((struct listing_cell){.kind = CELL_TEXT, .text = BYTES("a\",=1")}, false,
		    "\"a\"\",=1\"\r\n");
}

static void values_are_bare_and_follow_one_header(void **state)
{
	(void)state;
	expect_cell((struct listing_cell){.kind = CELL_DECIMAL, .number = 1000500}, true,
		    "\xef\xbb\xbfjob_name\r\n1.000500\r\n");
	expect_cell((struct listing_cell){.kind = CELL_DATE, .number = UINT64_C(86400000000)},
		    false, "1970-01-02\r\n");
}

static void expect_input(const char *value, bool is_bare)
{
	const struct listing_cell cell = {.kind = CELL_TEXT, .text = bytes_str(value)};
	char expected[100], *text;
	size_t len;
	FILE *out = open_memstream(&text, &len);

	csv_write_row(out, &cell, 1, false);
	assert_int_equal(fclose(out), 0);
	snprintf(expected, sizeof(expected), is_bare ? "%s\r\n" : "\"'%s\"\r\n", value);
	assert_string_equal(text, expected);
	free(text);
}

static void only_values_that_a_spreadsheet_keeps_are_numbers(void **state)
{
	static const char *const kept[] = {"0", "-3", "100", "0.1", "-0.05", "-12345678901"};
	static const char *const changed[] = {
		"007", "-01", "-0",  "1.10", "1.0", "1.",    ".5",           "+1",
		"-",   "1e5", "1,5", "-1+1", "1 ",  "1.2.3", "123456789012", "0.0000000001"};

	(void)state;
	for (size_t i = 0; i < sizeof(kept) / sizeof(*kept); i++)
		expect_input(kept[i], true);
	for (size_t i = 0; i < sizeof(changed) / sizeof(*changed); i++)
		expect_input(changed[i], false);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(formulas_numbers_and_dates_get_an_apostrophe),
		cmocka_unit_test(other_text_is_only_quoted),
		cmocka_unit_test(values_are_bare_and_follow_one_header),
		cmocka_unit_test(only_values_that_a_spreadsheet_keeps_are_numbers),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
