/* Which runs of a health check end an attempt, and what is kept of their output. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "sched/shared/proto/exec/check_rule.h"

#define RUNS 12u

/* Bit i of `passes` is run i. With runs 10 s apart, run 6 is the first after the first minute. */
static bool is_counted_failure(uint32_t passes, uint32_t i)
{
	const bool follows_a_pass = (passes & ((1u << i) - 1)) != 0;

	return !(passes >> i & 1) && (follows_a_pass || i >= 6);
}

static void three_counted_failures_in_a_row_end_the_attempt(void **state)
{
	(void)state;
	for (uint32_t passes = 0; passes < 1u << RUNS; passes++) {
		struct check_tally tally = {0};

		for (uint32_t i = 0; i < RUNS; i++) {
			const bool ends = i >= 2 && is_counted_failure(passes, i) &&
					  is_counted_failure(passes, i - 1) &&
					  is_counted_failure(passes, i - 2);

			assert_int_equal(check_tally_add(&tally, passes >> i & 1, i * 10000), ends);
		}
	}
}

static void expect_line(const char *output, const char *expected)
{
	const size_t len = strlen(output);

	for (size_t cut = 0; cut <= len; cut++) {
		struct check_line line = {0};

		check_line_feed(&line, bytes_of(output, cut));
		check_line_feed(&line, bytes_of(output + cut, len - cut));
		assert_string_equal(line.text, expected);
	}
}

static void last_line_is_kept_however_the_output_arrives(void **state)
{
	(void)state;
	expect_line("", "");
	expect_line("a long one\nshort\n", "short");
	expect_line("first\nno newline", "no newline");
	expect_line("  refused\r\n \t\n\n", "refused");
	expect_line("10%\r100%", "100%");
}

static void long_line_keeps_its_beginning(void **state)
{
	char output[2 * CHECK_LINE_MAX] = "", expected[CHECK_LINE_MAX + 1] = "";

	(void)state;
	memset(output, 'b', sizeof(output) - 1);
	memset(output, 'a', CHECK_LINE_MAX);
	memset(expected, 'a', CHECK_LINE_MAX);
	expect_line(output, expected);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(three_counted_failures_in_a_row_end_the_attempt),
		cmocka_unit_test(last_line_is_kept_however_the_output_arrives),
		cmocka_unit_test(long_line_keeps_its_beginning),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
