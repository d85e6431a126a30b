/* Job files and cron expressions as people write them. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "sched/shared/calendar/cron.h"
#include "sched/shared/job/file/job_file.h"

static void parse(const char *text, struct job_file *file)
{
	const struct job_file_options options = {.path = "a.job"};
	char error[JOB_FILE_ERROR_MAX];

	if (job_file_parse(bytes_str(text), &options, file, error) != OK)
		fail_msg("%s", error);
}

static bool contains(struct bytes text, const char *part)
{
	return text.len > 0 && memmem(text.data, text.len, part, strlen(part)) != NULL;
}

static void typed_values_lose_quotes_and_comments(void **state)
{
	struct job_file file;

	(void)state;
	parse("[job]\ntimeout = \"1h30m\" # long\nmemory = 1.5G ; peak\nkeep = True\n"
	      "directory = \"/srv/a #1\"\nrun = true\n[parameter dry]\ntype = bool\ndefault = 1\n",
	      &file);
	assert_int_equal(file.submit.spec.timeout_ms, 5400000);
	assert_int_equal(file.submit.spec.exec_options.limits.memory, 1536 << 20);
	assert_true(file.submit.spec.keep);
	assert_string_equal(file.submit.spec.directory, "/srv/a #1");
	assert_true(contains(file.submit.spec.env, "dry=yes"));
	assert_int_equal(file.warnings.len, 0);
	assert_string_equal(file.mistake, "");
	job_file_fini(&file);
	parse("[job]\ntimeout = 0.5ms\nrun = true\n", &file);
	assert_int_equal(file.submit.spec.timeout_ms, 1);
	job_file_fini(&file);
}

static void ambiguous_env_keeps_its_value_and_is_a_mistake(void **state)
{
	static const char *const values[] = {"A=prod ; live", "A=prod # live", "A=\"prod\"",
					     "\"A=prod\"",    "A = prod",      "export A=prod"};
	struct job_file file;
	char text[100];

	(void)state;
	for (size_t i = 0; i < sizeof(values) / sizeof(*values); i++) {
		(void)snprintf(text, sizeof(text),
			       "[job]\nenv = B=#fff;x y\nenv = %s\nrun = true\n", values[i]);
		parse(text, &file);
		assert_true(contains(file.submit.spec.env, values[i]));
		assert_non_null(strstr(file.mistake, "a.job:3: env: "));
		assert_null(strstr(file.mistake, "prod"));
		job_file_fini(&file);
	}
}

static void job_shell_that_a_step_ignores_is_reported(void **state)
{
	static const char *const scripts[] = {"run = date >out\n", "run = date\nrun = date\n"};
	const struct job_file_options options = {.path = "a.job"};
	char text[100], error[JOB_FILE_ERROR_MAX];
	struct job_file file;

	(void)state;
	parse("[step a]\nrun = date\n[step b]\nshell = no\nrun = date\n"
	      "[step c]\nshell = yes\nrun = date\n[job]\nshell = yes\n",
	      &file);
	assert_true(bytes_equal(buffer_bytes(&file.warnings),
				BYTES("a.job:2: run: this step runs without a shell; `shell` under "
				      "[job] does not apply to steps\n")));
	assert_false(contains(job_spec_step(&file.submit.spec, 0).command, "/bin/sh"));
	job_file_fini(&file);
	for (size_t i = 0; i < sizeof(scripts) / sizeof(*scripts); i++) {
		(void)snprintf(text, sizeof(text), "[job]\nshell = yes\n[step a]\n%s", scripts[i]);
		assert_int_equal(job_file_parse(bytes_str(text), &options, &file, error),
				 ERR_USAGE);
		assert_non_null(strstr(error, "does not apply to steps"));
	}
}

static void empty_command_is_reported(void **state)
{
	const struct job_file_options options = {.path = "a.job"};
	char error[JOB_FILE_ERROR_MAX];
	struct job_file file;

	(void)state;
	assert_int_equal(job_file_parse(BYTES("[job]\nrun ="), &options, &file, error), ERR_USAGE);
	assert_non_null(strstr(error, "a.job:2: run: "));
}

static void weekday_ranges_may_end_on_sunday(void **state)
{
	static const char *const same[] = {"0 9 * * sat-sun", "0 9 * * 6-0",
					   "0 9 * * Saturday-Sunday"};
	char error[CRON_ERROR_MAX];
	struct cron expected, actual;

	(void)state;
	assert_int_equal(cron_parse("0 9 * * 0,6", &expected, error), OK);
	for (size_t i = 0; i < sizeof(same) / sizeof(*same); i++) {
		assert_int_equal(cron_parse(same[i], &actual, error), OK);
		assert_int_equal(actual.weekdays, expected.weekdays);
	}
	assert_int_equal(cron_parse("0 9 * * sunny", &actual, error), ERR_USAGE);
}

static void unknown_choice_lists_every_choice(void **state)
{
	const struct job_file_options options = {.path = "a.job"};
	char error[JOB_FILE_ERROR_MAX];
	struct job_file file;

	(void)state;
	assert_int_not_equal(
		job_file_parse(BYTES("[job]\nwarn_signal = whichever\n"), &options, &file, error),
		OK);
	assert_non_null(strstr(error, "CONT, STOP, KILL"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(typed_values_lose_quotes_and_comments),
		cmocka_unit_test(job_shell_that_a_step_ignores_is_reported),
		cmocka_unit_test(ambiguous_env_keeps_its_value_and_is_a_mistake),
		cmocka_unit_test(empty_command_is_reported),
		cmocka_unit_test(weekday_ranges_may_end_on_sunday),
		cmocka_unit_test(unknown_choice_lists_every_choice),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
