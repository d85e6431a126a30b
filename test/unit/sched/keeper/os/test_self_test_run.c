/* The keeper's trial launch, with real processes. Real cgroups and system call filters are in test/vm. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>
#include <errno.h>
#include <sys/resource.h>
#include <unistd.h>

#include "sched/worker/keeper/os/self_test_run.h"
#include "test/unit/sched/launch_place.h"

static struct place place;

static int set_up(void **state)
{
	(void)state;
	place_open(&place);
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
	place_close(&place);
	return 0;
}

static struct self_test run(char *cgroup, const char *data_dir)
{
	return self_test_run(place.launcher, &place.controllers, cgroup, data_dir);
}

static void passing_trial_leaves_an_empty_spool(void **state)
{
	char cgroup[] = "", spool[128];

	(void)state;
	assert_int_equal(run(cgroup, place.root).result, SELF_TEST_PASSED);
	snprintf(spool, sizeof(spool), "%s/spool", place.root);
	assert_int_equal(rmdir(spool), 0);
}

static void unusable_cgroup_is_given_up_and_named(void **state)
{
	char cgroup[] = "/dev/null";
	struct self_test test = run(cgroup, place.root);

	(void)state;
	assert_int_equal(test.result, SELF_TEST_DEGRADED);
	assert_string_equal(
		test.detail,
		"jobs run without cgroups: mkdir /dev/null/slot-trial: Not a directory");
	assert_string_equal(cgroup, "");
}

static void unusable_spool_fails_the_test(void **state)
{
	char cgroup[] = "";
	struct self_test test = run(cgroup, "/dev/null");

	(void)state;
	assert_int_equal(test.result, SELF_TEST_FAILED);
	assert_string_equal(test.detail,
			    "cannot start jobs: mkdir /dev/null/spool/.trial: Not a directory");
}

static void shortage_causes_no_fallback(void **state)
{
	char cgroup[] = "/dev/null";
	struct rlimit files;

	(void)state;
	assert_int_equal(getrlimit(RLIMIT_NOFILE, &files), 0);
	assert_int_equal(setrlimit(RLIMIT_NOFILE, &(struct rlimit){0, files.rlim_max}), 0);
	struct self_test test = run(cgroup, place.root);
	assert_int_equal(setrlimit(RLIMIT_NOFILE, &files), 0);
	assert_int_equal(test.result, SELF_TEST_NONE);
	assert_non_null(strstr(test.detail, strerror(EMFILE)));
	assert_string_equal(cgroup, "/dev/null");
}

static void failure_in_the_child_names_call_and_end_of_path(void **state)
{
#ifdef __has_feature
#if __has_feature(thread_sanitizer)
	skip(); /* it turns vfork into fork, so the parent does not wait for the child's error */
#endif
#endif
	struct spawn_request spawn = place_spawn(&place, (const char *const[]){"true", NULL});
	struct launch_plan *plan = launch_plan_open();
	struct launch_result launched;
	char directory[256];

	(void)state;
	snprintf(directory, sizeof(directory), "/%0200d/last", 0);
	spawn.directory = directory;
	spawn.create_workdir = false;
	assert_true(launch_prepare(place.launcher, &spawn, plan, &launched));
	launched = launch_run(plan);
	launch_plan_close(plan);
	assert_ptr_equal(strstr(launched.error.text, "chdir ...000"), launched.error.text);
	assert_non_null(strstr(launched.error.text, "0/last: No such file or directory"));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(passing_trial_leaves_an_empty_spool),
		TEST(unusable_cgroup_is_given_up_and_named),
		TEST(unusable_spool_fails_the_test),
		TEST(shortage_causes_no_fallback),
		TEST(failure_in_the_child_names_call_and_end_of_path),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
