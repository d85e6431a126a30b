#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <syslog.h>
#include <unistd.h>

#include "net/os/log_output.h"

#define STAMP 1795299003123456u /* 2026-11-21T22:10:03.123456Z */

static struct buffer b;
static char folder[] = "/tmp/witan-journal-XXXXXX";
static char to[64];

static int fresh(void **state)
{
	(void)state;
	buffer_init(&b, 65536);
	return 0;
}

static int done(void **state)
{
	(void)state;
	buffer_fini(&b);
	return 0;
}

static const char *formatted(bool json, enum log_level level, const char *fields, const char *text)
{
	buffer_clear(&b);
	assert_int_equal(log_output_format(json, level, STAMP, fields, text, &b), OK);
	assert_int_equal(buffer_append(&b, bytes_of("", 1)), OK);
	return (const char *)b.data;
}

static void a_line_has_time_level_and_message(void **state)
{
	(void)state;
	assert_string_equal(formatted(false, LOG_LEVEL_INFO, "", "member failed: id=3"),
			    "2026-11-21T22:10:03.123Z info  member failed: id=3\n");
	assert_string_equal(formatted(false, LOG_LEVEL_ERROR, "NODE=a\n", "x"),
			    "2026-11-21T22:10:03.123Z error x\n");
}

static void the_lines_of_a_member_block_stand_unprefixed(void **state)
{
	(void)state;
	assert_string_equal(
		formatted(false, LOG_LEVEL_INFO, "",
			  "all: b joined\nMembers {size:1, ver:1} [\n        Member [::1]:1\n]"),
		"2026-11-21T22:10:03.123Z info  all: b joined\n"
		"Members {size:1, ver:1} [\n        Member [::1]:1\n]\n");
}

static void json_is_one_line_with_the_fields(void **state)
{
	(void)state;
	assert_string_equal(
		formatted(true, LOG_LEVEL_WARN, "WITAN_VIEW=all\nPATH=C:\\x\n", "a \"b\"\nc"),
		"{\"time\":\"2026-11-21T22:10:03.123Z\",\"level\":\"warn\",\"message\":\"a "
		"\\\"b\\\"\\nc\",\"WITAN_VIEW\":\"all\",\"PATH\":\"C:\\\\x\"}\n");
}

static void what_is_no_field_is_left_out(void **state)
{
	(void)state;
	assert_string_equal(
		formatted(true, LOG_LEVEL_DEBUG, "_PID=1\nlower=1\n=1\nNOTHING\nA B=1\nGOOD=1\n\n",
			  "m"),
		"{\"time\":\"2026-11-21T22:10:03.123Z\",\"level\":\"debug\",\"message\":"
		"\"m\",\"GOOD\":\"1\"}\n");
}

static int folder_make(void **state)
{
	(void)state;
	assert_non_null(mkdtemp(folder));
	(void)snprintf(to, sizeof(to), "file:%s/log", folder);
	return 0;
}

static int folder_drop(void **state)
{
	(void)state;
	(void)unlink(to + 5);
	return rmdir(folder);
}

static size_t slurp(char *out, size_t size)
{
	FILE *f = fopen(to + 5, "r");
	size_t len;

	assert_non_null(f);
	len = fread(out, 1, size - 1, f);
	out[len] = '\0';
	(void)fclose(f);
	return len;
}

static void a_file_that_can_not_be_opened_is_refused(void **state)
{
	struct log_output j;
	char why[200];

	(void)state;
	assert_int_equal(log_output_open(&j, "file:/nonexistent/x", false, why), ERR_IO);
	assert_string_equal(why, "log = file:/nonexistent/x: No such file or directory");
}

static void a_file_gets_clean_entries(void **state)
{
	struct log_output j;
	char why[200], text[256];

	(void)state;
	assert_int_equal(log_output_open(&j, to, false, why), OK);
	assert_true(log_output_write(&j, LOG_LEVEL_INFO, STAMP, "", "a\033b"));
	assert_true(log_output_write(&j, LOG_LEVEL_WARN, STAMP, "", "last"));
	log_output_close(&j);
	(void)slurp(text, sizeof(text));
	assert_string_equal(text, "2026-11-21T22:10:03.123Z info  a?b\n"
				  "2026-11-21T22:10:03.123Z warn  last\n");
}

static void a_rotated_file_is_opened_anew(void **state)
{
	struct log_output j;
	char why[200], text[256], old[80];

	(void)state;
	assert_int_equal(log_output_open(&j, to, false, why), OK);
	(void)snprintf(old, sizeof(old), "%s.1", to + 5);
	assert_int_equal(rename(to + 5, old), 0);
	assert_int_equal(log_output_reopen(&j), OK);
	assert_true(log_output_write(&j, LOG_LEVEL_INFO, STAMP, "", "new"));
	log_output_close(&j);
	(void)slurp(text, sizeof(text));
	assert_string_equal(text, "2026-11-21T22:10:03.123Z info  new\n");
	assert_int_equal(unlink(old), 0);
}

static void without_a_journal_auto_is_stderr_and_journal_is_refused(void **state)
{
	struct log_output j;
	char why[200];

	(void)state;
	if (access("/run/systemd/journal/socket", F_OK) == 0) /* a machine that has one */
		skip();
	assert_int_equal(setenv("JOURNAL_STREAM", "1:2", 1), 0);
	assert_int_equal(log_output_open(&j, "auto", false, why), OK);
	assert_int_equal(j.target, LOG_TARGET_FILE);
	assert_int_equal(j.fd, STDERR_FILENO);
	log_output_close(&j);
	assert_int_equal(log_output_open(&j, "journal", false, why), ERR_IO);
	assert_string_equal(why,
			    "log = journal, but there is no /run/systemd/journal/socket: use log "
			    "= stderr");
}

static void failed_write_is_reported(void **state)
{
	struct log_output j;
	char why[200];

	(void)state;
	assert_int_equal(log_output_open(&j, "file:/dev/full", false, why), OK);
	assert_false(log_output_write(&j, LOG_LEVEL_INFO, STAMP, "", "x"));
	log_output_close(&j);
}

static void use_up_budget(struct log_output *output, uint64_t now_us)
{
	for (uint32_t i = 0; i < LOG_OUTPUT_INFO_BUDGET; i++)
		assert_int_equal(log_output_take_priority(output, LOG_LEVEL_INFO, "", now_us),
				 LOG_INFO);
}

static void flood_is_lowered_to_debug_until_the_window_ends(void **state)
{
	struct log_output output;
	char why[200];

	(void)state;
	assert_int_equal(unsetenv("WITAN_JOURNAL_UNLIMITED"), 0);
	assert_int_equal(log_output_open(&output, "stderr", false, why), OK);
	use_up_budget(&output, 1);
	assert_int_equal(log_output_take_priority(&output, LOG_LEVEL_INFO,
						  "WITAN_JOB_NAME=MESSAGE_ID=1\n",
						  LOG_OUTPUT_WINDOW_US),
			 LOG_DEBUG);
	assert_int_equal(log_output_take_priority(&output, LOG_LEVEL_INFO,
						  "WITAN_KIND=left\nMESSAGE_ID=1\n",
						  LOG_OUTPUT_WINDOW_US),
			 LOG_INFO);
	assert_int_equal(
		log_output_take_priority(&output, LOG_LEVEL_WARN, "", LOG_OUTPUT_WINDOW_US),
		LOG_WARNING);
	use_up_budget(&output, 1 + LOG_OUTPUT_WINDOW_US);
	log_output_close(&output);
}

static void unit_without_a_rate_limit_has_no_budget(void **state)
{
	struct log_output output;
	char why[200];

	(void)state;
	assert_int_equal(setenv("WITAN_JOURNAL_UNLIMITED", "1", 1), 0);
	assert_int_equal(log_output_open(&output, "stderr", false, why), OK);
	use_up_budget(&output, 1);
	use_up_budget(&output, 1);
	log_output_close(&output);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(a_line_has_time_level_and_message, fresh, done),
		cmocka_unit_test_setup_teardown(the_lines_of_a_member_block_stand_unprefixed, fresh,
						done),
		cmocka_unit_test_setup_teardown(json_is_one_line_with_the_fields, fresh, done),
		cmocka_unit_test_setup_teardown(what_is_no_field_is_left_out, fresh, done),
		cmocka_unit_test(a_file_that_can_not_be_opened_is_refused),
		cmocka_unit_test(a_file_gets_clean_entries),
		cmocka_unit_test(a_rotated_file_is_opened_anew),
		cmocka_unit_test(without_a_journal_auto_is_stderr_and_journal_is_refused),
		cmocka_unit_test(failed_write_is_reported),
		cmocka_unit_test(flood_is_lowered_to_debug_until_the_window_ends),
		cmocka_unit_test(unit_without_a_rate_limit_has_no_budget),
	};

	return cmocka_run_group_tests(tests, folder_make, folder_drop);
}
