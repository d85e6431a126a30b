#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "cli/job/follow/progress.h"

#define BEGIN 5000

static const char *say(struct job_progress *s, struct job_status n, int64_t after_ms)
{
	static char text[PROGRESS_TEXT_MAX];

	return progress_next_message(s, &n, BEGIN + after_ms, text) ? text : "";
}

static void of_what_is_over_at_once_nothing_is_said(void **state)
{
	struct job_progress s = {0};

	(void)state;
	assert_string_equal(say(&s, (struct job_status){.state = JOB_QUEUED, .reason = "full"}, 0),
			    "");
	assert_string_equal(
		say(&s,
		    (struct job_status){.state = JOB_EXECUTING, .attempt = 1, .worker_name = "a"},
		    100),
		"");
	assert_string_equal(say(&s, (struct job_status){.state = JOB_DONE}, 999), "");
}

static void each_reason_to_wait_is_said_once(void **state)
{
	struct job_progress s = {0};
	struct job_status n = {.state = JOB_QUEUED, .reason = "full"};

	(void)state;
	assert_string_equal(say(&s, n, 0), "");
	assert_string_equal(say(&s, n, 1000), "waiting: full");
	assert_string_equal(say(&s, n, 2000), "");
	strcpy(n.reason, "nobody is there");
	assert_string_equal(say(&s, n, 3000), "");
	assert_string_equal(say(&s, n, 4000), "waiting: nobody is there");
	n.held = true; /* whoever follows says that */
	strcpy(n.reason, "held");
	assert_string_equal(say(&s, n, 4000), "");
	assert_string_equal(say(&s, n, 9000), "");
}

static void a_reason_that_passes_is_not_said(void **state)
{
	struct job_progress s = {0};
	struct job_status waits = {.state = JOB_QUEUED, .reason = "its turn comes next"};

	(void)state;
	assert_string_equal(say(&s, (struct job_status){.state = JOB_EXECUTING}, 0), "");
	assert_string_equal(say(&s, waits, 5000), "");
	assert_string_equal(say(&s, (struct job_status){.state = JOB_EXECUTING}, 5999), "");
	assert_string_equal(say(&s, waits, 6000), "");
	assert_string_equal(say(&s, waits, 7000), "waiting: its turn comes next");
}

static void where_no_person_waits_only_a_long_wait_is_said(void **state)
{
	struct job_progress s = {.brief = true};
	struct job_status n = {.state = JOB_QUEUED, .reason = "full"};

	(void)state;
	assert_string_equal(say(&s, n, 0), "");
	assert_string_equal(say(&s, n, 9999), "");
	assert_string_equal(say(&s, n, 10000), "waiting: full");
	n = (struct job_status){.state = JOB_EXECUTING, .attempt = 1, .worker_name = "a"};
	assert_string_equal(say(&s, n, 20000), "");
	assert_string_equal(say(&s, (struct job_status){.state = JOB_DONE}, 30000), "");
}

static void each_attempt_is_said_with_its_worker(void **state)
{
	struct job_progress s = {0};
	struct job_status n = {.state = JOB_EXECUTING, .attempt = 1, .worker_name = "a"};

	(void)state;
	assert_string_equal(say(&s, n, 0), "");
	assert_string_equal(say(&s, n, 1000), "started on a");
	assert_string_equal(say(&s, n, 2000), "");
	n.attempt = 2;
	strcpy(n.worker_name, "b");
	assert_string_equal(say(&s, n, 3000), "started on b");
}

static void its_end_says_how_long_it_took(void **state)
{
	struct job_progress s = {0};

	(void)state;
	assert_string_equal(say(&s, (struct job_status){.state = JOB_EXECUTING}, 0), "");
	assert_string_equal(say(&s, (struct job_status){.state = JOB_DONE}, 12900), "done in 12 s");
	assert_string_equal(say(&s, (struct job_status){.state = JOB_EXECUTED}, 61000),
			    "done in 1 min 1 s");
	assert_string_equal(say(&s, (struct job_status){.state = JOB_FAILED}, 7260000),
			    "failed after 2 h 1 min");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(of_what_is_over_at_once_nothing_is_said),
		cmocka_unit_test(each_reason_to_wait_is_said_once),
		cmocka_unit_test(a_reason_that_passes_is_not_said),
		cmocka_unit_test(where_no_person_waits_only_a_long_wait_is_said),
		cmocka_unit_test(each_attempt_is_said_with_its_worker),
		cmocka_unit_test(its_end_says_how_long_it_took),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
