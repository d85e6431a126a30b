/* Calendar entries under a clock that runs ahead and is corrected. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "sched/shared/calendar/next_runs.h"

#define START_S INT64_C(1700000000)
#define AHEAD_S (START_S + 28800)

/* Commit the runs that are due, and count them. */
static int run_due(struct next_runs *runs, int64_t now_s)
{
	const struct next_run *run;
	int count = 0;

	for (; (run = next_runs_pop_due(runs, (uint64_t)now_s * 1000000)); count++)
		next_runs_apply_fired(
			runs, BYTES("t"),
			&(struct fired_record){.time_s = run->next_s, .history = run->history});
	return count;
}

static void entry_resumes_and_does_not_repeat_early_runs(void **state)
{
	const struct calendar_record record = {
		.cron = "*/2 * * * * *", .zone_name = "UTC", .updated_us = START_S * 1000000};
	struct next_runs runs;

	(void)state;
	next_runs_init(&runs);
	assert_int_equal(next_runs_set(&runs, BYTES("t"), &record), OK);
	runs.catch_up_suspended = true;
	assert_int_equal(run_due(&runs, AHEAD_S), 0);
	runs.catch_up_suspended = false;
	assert_int_equal(run_due(&runs, AHEAD_S + 1), 31);
	next_runs_rewind(&runs, next_runs_find(&runs, BYTES("t")), START_S + 6);
	assert_int_equal(run_due(&runs, START_S + 8), 1);
	assert_int_equal(run_due(&runs, AHEAD_S), 0);
	assert_int_equal(run_due(&runs, AHEAD_S + 2), 1);
	next_runs_fini(&runs);
}

static void open_entry(struct next_runs *runs, enum catchup catchup)
{
	const struct calendar_record record = {.cron = "*/2 * * * * *",
					       .zone_name = "UTC",
					       .catchup = catchup,
					       .updated_us = START_S * 1000000};

	next_runs_init(runs);
	assert_int_equal(next_runs_set(runs, BYTES("t"), &record), OK);
}

/* Let the clock be `count` times ahead for a moment, each time by eight hours more. */
static void step_ahead_and_back(struct next_runs *runs, int count)
{
	for (int64_t i = 0; i < count; i++) {
		assert_int_equal(run_due(runs, AHEAD_S + i * 28800), 30);
		next_runs_rewind(runs, next_runs_find(runs, BYTES("t")), START_S + 2 * i);
		assert_int_equal(run_due(runs, START_S + 2 * i + 2), 1);
	}
}

static void instants_between_two_early_ranges_run(void **state)
{
	struct next_runs runs;

	(void)state;
	open_entry(&runs, CATCHUP_NONE);
	step_ahead_and_back(&runs, 2);
	assert_int_equal(run_due(&runs, AHEAD_S), 0);
	assert_int_equal(run_due(&runs, AHEAD_S + 2), 1);
	assert_int_equal(run_due(&runs, AHEAD_S + 28800), 0);
	next_runs_fini(&runs);
}

static void no_early_run_repeats_when_ranges_merge(void **state)
{
	struct next_runs runs;

	(void)state;
	open_entry(&runs, CATCHUP_NONE);
	step_ahead_and_back(&runs, EARLY_RANGES_MAX + 2);
	for (int64_t i = 0; i < EARLY_RANGES_MAX + 2; i++)
		assert_int_equal(run_due(&runs, AHEAD_S + i * 28800), 0);
	next_runs_fini(&runs);
}

static void time_that_a_clock_went_back_is_not_caught_up(void **state)
{
	struct next_runs runs;

	(void)state;
	open_entry(&runs, CATCHUP_ALL);
	next_runs_find(&runs, BYTES("t"))->history.since_s = START_S; /* as `calendar put` does */
	next_runs_rewind(&runs, next_runs_find(&runs, BYTES("t")), START_S - 28800);
	assert_int_equal(run_due(&runs, START_S - 28798), 1);
	assert_int_equal(run_due(&runs, START_S + 4), 2);
	next_runs_fini(&runs);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(entry_resumes_and_does_not_repeat_early_runs),
		cmocka_unit_test(instants_between_two_early_ranges_run),
		cmocka_unit_test(no_early_run_repeats_when_ranges_merge),
		cmocka_unit_test(time_that_a_clock_went_back_is_not_caught_up)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
