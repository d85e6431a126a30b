/* The renderer of the views: any text fits any width, and stays text. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "cli/format/text_width.h"
#include "cli/view/view.h"
#include "core/base/bytes_ops.h"

#define ROWS    3u
#define COLUMNS 4u

static const struct view_column columns[] = {{"NAME", .min_width = 6},
					     {"ZONE", .drop_rank = 1},
					     {"ID", .drop_rank = 2},
					     {"WHY", .min_width = 10, .wraps = true},
					     {0}};

/* The caller frees the result. */
static char *render(const char *const texts[ROWS * COLUMNS], uint32_t width, bool as_fields)
{
	struct listing_cell cells[ROWS * COLUMNS];
	struct table table = {.column_count = COLUMNS, .row_count = ROWS, .cells = cells};
	char *output;
	size_t len;
	const struct screen screen = {.out = open_memstream(&output, &len), .width = width};

	for (uint32_t i = 0; i < COLUMNS; i++)
		table.names[i] = bytes_str(columns[i].title);
	for (uint32_t i = 0; i < ROWS * COLUMNS; i++)
		cells[i] = (struct listing_cell){.kind = CELL_TEXT, .text = bytes_str(texts[i])};
	if (as_fields)
		(void)view_print_fields((struct view_row){&screen, &table, 0}, columns);
	else
		view_print_table(&screen, &table, (struct view_table){columns, .is_sorted = true});
	assert_int_equal(fclose(screen.out), 0);
	return output;
}

static void expect_table(const char *const texts[ROWS * COLUMNS], uint32_t width,
			 const char *expected)
{
	char *output = render(texts, width, false);

	assert_string_equal(output, expected);
	free(output);
}

static void table_is_sorted_and_drops_columns_by_rank(void **state)
{
	static const char *const texts[] = {"w10",  "east", "aaaa", "",
					    "w9",   "west", "bbbb", "its disk is full",
					    "日本", "",     "cccc", ""};

	(void)state;
	expect_table(texts, 80,
		     "NAME  ZONE  ID    WHY\n"
		     "w9    west  bbbb  its disk is full\n"
		     "w10   east  aaaa\n"
		     "日本        cccc\n");
	expect_table(texts, 24,
		     "NAME  ZONE  WHY\n"
		     "w9    west  its disk is\n"
		     "            full\n"
		     "w10   east\n"
		     "日本\n");
}

static void empty_column_is_left_out_and_long_text_is_cut(void **state)
{
	static const char *const texts[] = {
		"a", "", "", "", "b-is-far-too-long", "", "", "", "日本語の長い名前", "", "", ""};

	(void)state;
	expect_table(texts, 10, "NAME\na\nb-is-far-…\n日本語の…\n");
}

static void command_in_advice_stays_on_one_line(void **state)
{
	struct bytes text = BYTES("start it again, or if it is gone: witan node remove w1");

	(void)state;
	assert_true(
		bytes_equal(text_take_line(&text, 45), BYTES("start it again, or if it is gone:")));
	text = BYTES("see `witan job show n1` for more");
	assert_true(bytes_equal(text_take_line(&text, 20), BYTES("see")));
}

static uint32_t next_random(uint64_t *seed)
{
	*seed = *seed * UINT64_C(6364136223846793005) + 1;
	return (uint32_t)(*seed >> 33);
}

static void fill_randomly(char *text, size_t size, uint64_t *seed)
{
	static const char *const pieces[] = {"a",       "word",      " ",
					     "  ",      ": ",        "`",
					     "日本",    "e\xcc\x81", "\xf0\x9f\x98\x80",
					     "\033[2J", "\n",        "\t",
					     "\r",      "\xc2\x9b",  "\xff",
					     "\xe2\x80"};
	const uint32_t count = next_random(seed) % (next_random(seed) % 8 ? 20 : 700);

	text[0] = '\0';
	for (uint32_t i = 0; i < count; i++)
		text_append(text, size, "%s",
			    pieces[next_random(seed) % (sizeof(pieces) / sizeof(*pieces))]);
}

static void any_text_fits_and_has_no_control_characters(void **state)
{
	static char storage[ROWS * COLUMNS][4096];
	const char *texts[ROWS * COLUMNS];

	(void)state;
	for (uint64_t round = 0, seed = 1; round < 1000; round++) {
		const uint32_t width = 20 + next_random(&seed) % 120;

		for (uint32_t i = 0; i < ROWS * COLUMNS; i++) {
			fill_randomly(storage[i], sizeof(storage[i]), &seed);
			texts[i] = storage[i];
		}
		char *output = render(texts, width, round % 2), *clean = strdup(output);

		text_sanitize(clean, true);
		assert_string_equal(clean, output);
		for (struct bytes rest = bytes_str(output); rest.len > 0;)
			assert_true(text_width(bytes_split(rest, '\n', &rest)) <= width);
		free(output);
		free(clean);
	}
}

static void quantities_are_rounded_as_people_say_them(void **state)
{
	const uint64_t s = 1000000;

	(void)state;
	assert_string_equal(phrase_duration(40000).s, "40 ms");
	assert_string_equal(phrase_duration(2840000).s, "2.8 s");
	assert_string_equal(phrase_duration(119 * s).s, "119 s");
	assert_string_equal(phrase_duration(3599 * s).s, "59 min");
	assert_string_equal(phrase_duration(7800 * s).s, "2 h 10 min");
	assert_string_equal(phrase_duration(72 * s * 3600).s, "3 days");
	assert_string_equal(phrase_moment(100 * s, 400 * s).s, "5 min ago");
	assert_string_equal(phrase_moment(7300 * s, 100 * s).s, "in 2 h");
	assert_string_equal(phrase_moment(s + 1, s).s, "just now");
	assert_string_equal(phrase_size(512).s, "512 B");
	assert_string_equal(phrase_size(3u << 29).s, "1.5 GiB");
	assert_string_equal(phrase_size(87u << 20).s, "87 MiB");
	assert_string_equal(phrase_size(UINT64_MAX).s, "16 EiB");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(table_is_sorted_and_drops_columns_by_rank),
		cmocka_unit_test(empty_column_is_left_out_and_long_text_is_cut),
		cmocka_unit_test(command_in_advice_stays_on_one_line),
		cmocka_unit_test(any_text_fits_and_has_no_control_characters),
		cmocka_unit_test(quantities_are_rounded_as_people_say_them),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
