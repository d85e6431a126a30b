/* From the options of `witan submit` to the request. Runs in the repository root. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <string.h>

#include "cli/cmd/commands.h"
#include "cli/job/submit/submit_options.h"
#include "sched/shared/job/spec/submit_request.h"

#define JOB_FILE "conf/examples/jobs/hello.job"

static struct submission submission;

static int encode(const char *text)
{
	struct command_line line;
	char copy[512], *argv[64];
	int argc = 0;

	snprintf(copy, sizeof(copy), "%s", text);
	for (char *word = strtok(copy, " "); word; word = strtok(NULL, " "))
		argv[argc++] = word;
	submission_fini(&submission);
	assert_int_equal(options_parse(&submit_command, argc, argv, &line), EXIT_OK);
	int code = submit_options_encode(&line, &submission);
	options_fini(&line);
	return code;
}

static struct job_spec spec_for(const char *text)
{
	struct submit_request request;

	assert_int_equal(encode(text), EXIT_OK);
	assert_int_equal(submit_request_decode(buffer_bytes(&submission.request), &request), OK);
	assert_string_equal(request.key, submission.key);
	return request.spec;
}

static void options_reach_the_job_spec(void **state)
{
	const struct job_spec spec =
		spec_for("--name n --user u --directory /d --group g --affinity a --on-lost hold "
			 "--keep --priority 7 --timeout 2s --memory 1G --key k --no-wait -- true");

	(void)state;
	assert_string_equal(spec.name, "n");
	assert_string_equal(spec.user, "u");
	assert_string_equal(spec.directory, "/d");
	assert_string_equal(spec.group, "g");
	assert_string_equal(spec.affinity, "a");
	assert_int_equal(spec.on_lost, ON_LOST_HOLD);
	assert_true(spec.keep);
	assert_int_equal(spec.priority, 7);
	assert_int_equal(spec.timeout_ms, 2000);
	assert_int_equal(spec.exec_options.limits.memory, 1u << 30);
	assert_string_equal(submission.key, "k");
	assert_true(submission.has_explicit_key);
}

static void max_parallel_may_precede_array(void **state)
{
	(void)state;
	assert_int_equal(spec_for("--max-parallel 2 --array 1-9 -- true").array.max_parallel, 2);
	assert_int_equal(encode("--max-parallel 2 -- true"), EXIT_USAGE);
}

static void later_variable_replaces_earlier(void **state)
{
	const struct bytes env = spec_for("--env A=1 --env AB=2 --env A=3 -- true").env;

	(void)state;
	assert_null(memmem(env.data, env.len, "A=1", 3));
	assert_non_null(memmem(env.data, env.len, "AB=2", 4));
	assert_non_null(memmem(env.data, env.len, "A=3", 3));
}

static void job_file_and_service_get_a_generated_key(void **state)
{
	(void)state;
	assert_string_equal(spec_for(JOB_FILE).name, "hello");
	assert_true(submission.key[0] && !submission.has_explicit_key);
	assert_int_equal(encode("service:backup --set db=a"), EXIT_OK);
	assert_int_equal(submission.method, RPC_SERVICE_SUBMIT);
	assert_true(submission.key[0] && !submission.has_explicit_key);
}

static void conflicting_sources_are_rejected(void **state)
{
	(void)state;
	assert_int_equal(encode("--"), EXIT_USAGE);
	assert_int_equal(encode("hostname"), EXIT_USAGE);
	assert_int_equal(encode("--set a=b -- true"), EXIT_USAGE);
	assert_int_equal(encode(JOB_FILE " -- true"), EXIT_USAGE);
	assert_int_equal(encode(JOB_FILE " --keep"), EXIT_USAGE);
	assert_int_equal(encode("-f " JOB_FILE " " JOB_FILE), EXIT_USAGE);
	assert_int_equal(encode("service:backup -f " JOB_FILE), EXIT_USAGE);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(options_reach_the_job_spec),
		cmocka_unit_test(max_parallel_may_precede_array),
		cmocka_unit_test(later_variable_replaces_earlier),
		cmocka_unit_test(job_file_and_service_get_a_generated_key),
		cmocka_unit_test(conflicting_sources_are_rejected),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
