/* Jobs without a timeout: the limits of the rules that sim-schedule checks, and their explanations. */
#include "sched/shared/api/windows.h"
#include "test/unit/sched/director_queue.h"

#define LONG_RUNNING_S 60u
#define NEEDS_TIMEOUT  "without a --timeout it could delay a job of a higher priority"

static struct world *world_with_worker(void **state, uint32_t cores)
{
	struct world *w = world_with_workers(state, 1, cores);

	w->director[w->leader]->config.long_running_after_s = LONG_RUNNING_S;
	mute_workers(w);
	return w;
}

static void finish_quick_job(struct world *w)
{
	report_exit(w, SUBMIT(ALICE, .priority = 0), 0);
}

static void expect_room_kept_until_job_is_long_running(struct world *w)
{
	SUBMIT(ALICE, .reserved_cpu_percent = 100);
	advance(w, SECOND);
	SUBMIT(BOB, .reserved_cpu_percent = 200, .priority = 90);
	const struct job_entry *low = SUBMIT(ALICE, .reserved_cpu_percent = 100);

	advance(w, (LONG_RUNNING_S - 2) * (uint64_t)SECOND);
	assert_int_equal(low->state, JOB_QUEUED);
	assert_true(says(why(w, low), NEEDS_TIMEOUT));
	advance(w, 2 * (uint64_t)SECOND);
	assert_int_equal(low->state, JOB_EXECUTING);
}

static void room_is_kept_behind_an_overdue_job_until_that_is_long_running(void **state)
{
	struct world *w = world_with_worker(state, 2);

	finish_quick_job(w);
	expect_room_kept_until_job_is_long_running(w);
}

static void room_is_kept_before_any_job_has_ended(void **state)
{
	expect_room_kept_until_job_is_long_running(world_with_worker(state, 2));
}

static void long_running_job_that_is_not_in_the_way_changes_nothing(void **state)
{
	struct world *w = world_with_worker(state, 4);

	finish_quick_job(w);
	SUBMIT(ALICE, .reserved_cpu_percent = 100);
	advance(w, 2 * LONG_RUNNING_S * (uint64_t)SECOND);
	const struct job_entry *timed =
		SUBMIT(ALICE, .reserved_cpu_percent = 200, .timeout_ms = HOUR_MS);
	const struct job_entry *urgent = SUBMIT(BOB, .reserved_cpu_percent = 300, .priority = 90);

	assert_int_equal(SUBMIT(ALICE, .reserved_cpu_percent = 100)->state, JOB_QUEUED);
	report_exit(w, timed, 0);
	assert_int_equal(urgent->state, JOB_EXECUTING);
}

static void equal_priority_passes_before_any_job_has_ended(void **state)
{
	struct world *w = world_with_worker(state, 2);

	SUBMIT(ALICE, .reserved_cpu_percent = 100);
	advance(w, SECOND);
	SUBMIT(BOB, .reserved_cpu_percent = 200);
	assert_int_equal(SUBMIT(ALICE, .reserved_cpu_percent = 100)->state, JOB_EXECUTING);
}

static void why_asks_for_a_timeout_within_a_limit(void **state)
{
	struct world *w = world_with_worker(state, 8);

	set_limit(w, "default", LIMIT_CPU, 200);
	finish_quick_job(w);
	SUBMIT(ALICE, .reserved_cpu_percent = 100);
	advance(w, 10 * (uint64_t)SECOND);
	SUBMIT(ALICE, .reserved_cpu_percent = 200, .priority = 90);
	assert_true(says(why(w, SUBMIT(ALICE, .reserved_cpu_percent = 100)), NEEDS_TIMEOUT));
	const struct job_entry *timed =
		SUBMIT(ALICE, .reserved_cpu_percent = 100, .timeout_ms = HOUR_MS);

	assert_false(says(why(w, timed), NEEDS_TIMEOUT));
	assert_int_equal(SUBMIT(ALICE, .reserved_cpu_percent = 100, .timeout_ms = SECOND_MS)->state,
			 JOB_EXECUTING);
}

static void add_window(struct world *w, uint32_t delay_s)
{
	const struct window_request request = {.name = "power",
					       .fields = WINDOW_FIELD_START | WINDOW_FIELD_LENGTH |
							 WINDOW_FIELD_WORKERS,
					       .start_us = w->wall_us + delay_s * (uint64_t)SECOND,
					       .length_us = 60 * (uint64_t)SECOND,
					       .workers = BYTES("\x90")};
	struct buffer body = BUFFER_INIT(FRAME_MAX);
	const uint64_t call =
		ask(w, RPC_WINDOW_CHANGE, 0, window_request_encode(&request, &body), &body);

	assert_int_equal(answer_of(w, call)->code, EXIT_OK);
}

static void running_job_holds_only_its_owners_jobs_without_a_timeout(void **state)
{
	struct world *w = world_with_worker(state, 8);

	finish_quick_job(w);
	SUBMIT(ALICE, .priority = 0);
	advance(w, 30 * (uint64_t)SECOND);
	add_window(w, 15);
	const struct job_entry *held = SUBMIT(ALICE, .priority = 0);

	assert_true(says(why(w, held), "held by maintenance window power"));
	assert_true(says(why(w, held), "without a --timeout, its length is estimated"));
	assert_int_equal(SUBMIT(BOB, .priority = 0)->state, JOB_EXECUTING);
	assert_int_equal(SUBMIT(ALICE, .timeout_ms = SECOND_MS)->state, JOB_EXECUTING);
}

static void running_exec_holds_no_job(void **state)
{
	struct world *w = world_with_worker(state, 8);

	assert_int_equal(SUBMIT(ALICE, .is_exec = true, .constraints = ON_W0)->state,
			 JOB_EXECUTING);
	advance(w, 30 * (uint64_t)SECOND);
	add_window(w, 15);
	assert_int_equal(SUBMIT(ALICE, .priority = 0)->state, JOB_EXECUTING);
}

static void long_running_job_does_not_hold_jobs_before_a_distant_window(void **state)
{
	struct world *w = world_with_worker(state, 8);

	SUBMIT(ALICE, .priority = 0);
	advance(w, 3 * LONG_RUNNING_S * (uint64_t)SECOND);
	add_window(w, 2 * LONG_RUNNING_S);
	assert_int_equal(SUBMIT(ALICE, .priority = 0)->state, JOB_EXECUTING);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		trace_test(room_is_kept_behind_an_overdue_job_until_that_is_long_running),
		trace_test(room_is_kept_before_any_job_has_ended),
		trace_test(long_running_job_that_is_not_in_the_way_changes_nothing),
		trace_test(equal_priority_passes_before_any_job_has_ended),
		trace_test(why_asks_for_a_timeout_within_a_limit),
		trace_test(running_job_holds_only_its_owners_jobs_without_a_timeout),
		trace_test(running_exec_holds_no_job),
		trace_test(long_running_job_does_not_hold_jobs_before_a_distant_window),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
