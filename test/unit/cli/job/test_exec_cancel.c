/* Cancelling a task of `witan exec` before its job's id is known. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "cli/job/follow/exec_task.h"

static void expect_reason(bool connection_lost, const char *reason)
{
	struct exec_result result = {0};
	struct exec_task task;

	exec_task_init(&task, &result, id_none, NULL, true);
	if (connection_lost)
		exec_task_reset_requests(&task);
	exec_task_cancel(&task, "cancelled");
	exec_task_send(&task, NULL);
	assert_true(task.done);
	assert_string_equal(result.reason, reason);
	exec_task_fini(&task);
}

static void unsent_task_is_cancelled(void **state)
{
	(void)state;
	expect_reason(false, "cancelled");
}

static void unconfirmed_submission_may_still_run(void **state)
{
	(void)state;
	expect_reason(true, "submission unconfirmed, so it may still run; see `witan jobs`");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(unsent_task_is_cancelled),
		cmocka_unit_test(unconfirmed_submission_may_still_run),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
