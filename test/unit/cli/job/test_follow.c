#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "cli/job/follow/follow.h"
#include "core/proto/rpc.h"

static int code_of(struct follow_result o)
{
	return follow_exit_code(&o);
}

static void a_job_that_never_ended_well_is_no_success(void **state)
{
	(void)state;
	assert_int_equal(code_of((struct follow_result){.state = JOB_CANCELLED}), EXIT_RUN_FAILED);
	assert_int_equal(code_of((struct follow_result){.state = JOB_ABORTED}), EXIT_RUN_FAILED);
}

static void nor_is_one_whose_output_is_not_whole(void **state)
{
	(void)state;
	assert_int_equal(code_of((struct follow_result){.state = JOB_DONE, .output_lost = true}),
			 EXIT_RUN_FAILED);
	assert_int_equal(code_of((struct follow_result){.state = JOB_DONE, .stdout_closed = true}),
			 EXIT_RUN_FAILED);
}

static void else_the_code_is_that_of_the_job(void **state)
{
	(void)state;
	assert_int_equal(code_of((struct follow_result){.state = JOB_DONE}), EXIT_OK);
	assert_int_equal(code_of((struct follow_result){.state = JOB_EXECUTED}), EXIT_OK);
	assert_int_equal(code_of((struct follow_result){
				 .state = JOB_FAILED, .code = 7, .output_lost = true}),
			 7);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_job_that_never_ended_well_is_no_success),
		cmocka_unit_test(nor_is_one_whose_output_is_not_whole),
		cmocka_unit_test(else_the_code_is_that_of_the_job),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
