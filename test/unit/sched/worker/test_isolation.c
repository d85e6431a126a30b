/* When a worker isolates jobs, and what it does if its keeper cannot. */
#include "test/unit/sched/worker_world.h"

#include "sched/worker/internal.h"

static void isolation_starts_with_the_conversion(void **state)
{
	struct trust trust = {0};
	const struct isolation isolation = {.config = {.in_secure_mode = true, .trust = &trust},
					    .isolation_test.result = SELF_TEST_PASSED};
	const struct assignment assignment = {.owner = "ops", .user = "witan"};
	char owner[NAME_MAX_LEN + 1];

	(void)state;
	isolation_owner(&isolation, &assignment, owner);
	assert_string_equal(owner, "");
	assert_null(isolation_refusal(&isolation, &assignment));
	trust.mode = TRUST_CONVERTING;
	isolation_owner(&isolation, &assignment, owner);
	assert_string_equal(owner, "ops");
	assert_string_equal(isolation_status(&isolation), ISOLATION_ON);
	assert_non_null(isolation_refusal(&isolation, &assignment));
}

static void jobs_without_an_owner_are_isolated_from_each_other(void **state)
{
	const struct isolation isolation = {.config.always = true};
	char first[NAME_MAX_LEN + 1], second[NAME_MAX_LEN + 1];

	(void)state;
	isolation_owner(&isolation, &(struct assignment){.attempt = job(1)}, first);
	isolation_owner(&isolation, &(struct assignment){.attempt = job(2)}, second);
	assert_string_not_equal(first, "");
	assert_string_not_equal(first, second);
}

static void keeper_that_cannot_isolate_gets_no_job_after_the_conversion(void **state)
{
	struct world *w = world_make();
	struct attempt_report report;
	struct trust trust = {0};

	(void)state;
	w->worker->isolation.config =
		(struct isolation_config){.in_secure_mode = true, .trust = &trust};
	join(w, 4);
	const struct id director = w->worker->session.director.id;
	say_order(w, director, 4, 1);
	trust.mode = TRUST_SECURE;
	say_order(w, director, 4, 2);
	pass(w, SECOND);
	assert_int_equal(w->spawns, 1);
	assert_int_equal(last_attach(w).slots, 0);
	assert_int_equal(last_attach(w).self_test.result, SELF_TEST_FAILED);
	say_attached(w, director, 4);
	say_lease(w, director, 4);
	assert_int_equal(reported_kind(w, 2, &report), REPORT_REFUSED);
	assert_int_equal(report.code, REFUSAL_WORKER_FAULT);
	assert_int_equal(w->spawns, 1);
	world_end(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(isolation_starts_with_the_conversion),
		cmocka_unit_test(jobs_without_an_owner_are_isolated_from_each_other),
		cmocka_unit_test(keeper_that_cannot_isolate_gets_no_job_after_the_conversion),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
