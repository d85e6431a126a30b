#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "sched/director/control/access/authorize.h"

enum { ROOT = 0, ALICE = 1000, BOB = 1001 };

static void any_user_may_submit_a_job_without_a_user(void **state)
{
	const struct job_spec spec = {.user = ""};

	(void)state;
	assert_null(authorize_job_spec(&spec, ROOT));
	assert_null(authorize_job_spec(&spec, ALICE));
}

static void only_root_may_set_the_job_user(void **state)
{
	const struct job_spec spec = {.user = "alice"};

	(void)state;
	assert_null(authorize_job_spec(&spec, ROOT));
	assert_non_null(authorize_job_spec(&spec, ALICE));
	assert_non_null(authorize_job_spec(&spec, UINT32_MAX));
}

static void owner_and_root_may_change_an_object(void **state)
{
	(void)state;
	assert_null(
		authorize_change(&(struct principal){.uid = ALICE}, (struct owner){.uid = ALICE}));
	assert_null(
		authorize_change(&(struct principal){.uid = ROOT}, (struct owner){.uid = ALICE}));
	assert_null(
		authorize_change(&(struct principal){.uid = ROOT}, (struct owner){.uid = ROOT}));
}

static void other_users_may_not_change_an_object(void **state)
{
	(void)state;
	assert_non_null(
		authorize_change(&(struct principal){.uid = BOB}, (struct owner){.uid = ALICE}));
	assert_non_null(
		authorize_change(&(struct principal){.uid = ALICE}, (struct owner){.uid = ROOT}));
}

static void only_the_worker_itself_may_leave(void **state)
{
	const struct id worker = {.b = {1}}, other = {.b = {1, [15] = 1}};

	(void)state;
	assert_null(authorize_worker_leave(worker, worker));
	assert_non_null(authorize_worker_leave(other, worker));
	assert_non_null(authorize_worker_leave(id_none, worker));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(any_user_may_submit_a_job_without_a_user),
		cmocka_unit_test(only_root_may_set_the_job_user),
		cmocka_unit_test(owner_and_root_may_change_an_object),
		cmocka_unit_test(other_users_may_not_change_an_object),
		cmocka_unit_test(only_the_worker_itself_may_leave),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
