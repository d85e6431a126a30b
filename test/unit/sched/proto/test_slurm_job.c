/* What the command of a job says about Slurm. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "sched/shared/job/spec/spec.h"
#include "sched/shared/proto/exec/slurm_job.h"

#define PARSE(...) parse((const char *const[]){__VA_ARGS__, NULL})

static struct slurm_invocation parse(const char *const *argv)
{
	AUTO_BUFFER command = BUFFER_INIT(JOB_SIZE_MAX);
	uint32_t count = 0;

	while (argv[count])
		count++;
	assert_int_equal(string_array_encode(argv, count, &command), OK);
	const struct slurm_invocation invocation = slurm_invocation_parse(buffer_bytes(&command));

	assert_int_equal(slurm_role_of_argv(argv), invocation.role);
	return invocation;
}

static void the_first_two_words_give_the_role(void **state)
{
	(void)state;
	assert_int_equal(PARSE("witan-slurm", "supervise", "--").role, SLURM_ROLE_SUPERVISOR);
	assert_int_equal(PARSE("witan-slurm", "enter", "supervise").role, SLURM_ROLE_OTHER);
	assert_int_equal(PARSE("witan-slurm").role, SLURM_ROLE_OTHER);
	assert_int_equal(PARSE("./witan-slurm", "supervise").role, SLURM_ROLE_NONE);
	assert_int_equal(PARSE("env", "witan-slurm", "supervise").role, SLURM_ROLE_NONE);
	assert_int_equal(slurm_invocation_parse((struct bytes){0}).role, SLURM_ROLE_NONE);
}

static void options_are_read(void **state)
{
	const struct slurm_invocation slurm = PARSE("witan-slurm", "supervise", "--signal=10@60",
						    "--nodes=2", "--kill-on-invalid-dep=yes", "--");

	(void)state;
	assert_true(slurm.has_signal);
	assert_int_equal(slurm.nodes_index, 3);
	assert_int_equal(slurm.on_invalid_dependency, SLURM_INVALID_DEPENDENCY_KILL);
	assert_int_equal(
		PARSE("witan-slurm", "supervise", "--kill-on-invalid-dep=no").on_invalid_dependency,
		SLURM_INVALID_DEPENDENCY_WAIT);
}

static void expect_no_options(struct slurm_invocation slurm)
{
	assert_false(slurm.has_signal);
	assert_int_equal(slurm.nodes_index, 0);
	assert_int_equal(slurm.on_invalid_dependency, SLURM_INVALID_DEPENDENCY_DEFAULT);
}

static void arguments_of_a_script_or_another_program_are_not_options(void **state)
{
	(void)state;
	expect_no_options(PARSE("witan-slurm", "supervise", "--", "--signal=10", "--nodes=2",
				"--kill-on-invalid-dep=no"));
	expect_no_options(
		PARSE("true", "supervise", "--signal=10", "--nodes=2", "--kill-on-invalid-dep=no"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_first_two_words_give_the_role),
		cmocka_unit_test(options_are_read),
		cmocka_unit_test(arguments_of_a_script_or_another_program_are_not_options),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
