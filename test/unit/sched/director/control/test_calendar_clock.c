/* Calendar entries under a director whose wall clock is set back. */
#include "sched/shared/api/calendar.h"
#include "sched/shared/job/records/state_key.h"
#include "test/unit/sched/director_talk.h"

#define HOUR_US  (UINT64_C(3600) * SECOND)
#define PERIOD_S 10

static int open_world(void **state)
{
	struct world *w = world_open(1000);

	w->level = SCHEMA_LATEST;
	world_lead(w, 0);
	*state = w;
	return 0;
}

static int close_world(void **state)
{
	world_close(*state);
	return 0;
}

static void add_entry(struct world *w)
{
	const struct calendar_record record = {.cron = "*/10 * * * * *",
					       .zone_name = "UTC",
					       .catchup = CATCHUP_ALL,
					       .text = BYTES("[job]\nrun = true\n"),
					       .settings = BYTES("\x90")};
	struct buffer b;

	buffer_init(&b, FRAME_MAX);
	const enum err err =
		calendar_put_request_encode(&(struct calendar_put_request){"tick", record}, &b);

	assert_int_equal(answer_of(w, ask(w, RPC_CALENDAR_PUT, 7, err, &b))->code, EXIT_OK);
}

static void set_paused(struct world *w, bool paused)
{
	struct buffer b;

	buffer_init(&b, FRAME_MAX);
	const enum err err =
		calendar_request_encode(&(struct calendar_request){"tick", paused}, &b);

	assert_int_equal(answer_of(w, ask(w, RPC_CALENDAR_PAUSE, 7, err, &b))->code, EXIT_OK);
}

static uint32_t count_jobs(const struct world *w)
{
	struct bytes key = state_key_prefix(STATE_JOB), value, name;
	uint32_t count = 0;

	while (kv_next(w->kv, key, &key, &value) == OK && state_key_kind(key, &name) == STATE_JOB)
		count++;
	return count;
}

/* Returns the number of jobs that the entry started meanwhile. */
static uint32_t pass_periods(struct world *w, int periods)
{
	const uint32_t before = count_jobs(w);

	for (int i = 0; i < periods * PERIOD_S; i++)
		world_pass(w, SECOND);
	return count_jobs(w) - before;
}

static void step_back(struct world *w, uint64_t step_us)
{
	w->wall_us -= step_us;
	world_pump(w);
}

static void step_ahead(struct world *w, uint64_t step_us)
{
	w->wall_us += step_us;
	world_pump(w);
}

/* The second step is the smaller one, so the suspension after the first correction continues. */
static void step_back_twice(struct world *w)
{
	step_back(w, 8 * HOUR_US);
	(void)pass_periods(w, 1);
	step_ahead(w, 8 * HOUR_US);
	(void)pass_periods(w, 1);
	step_back(w, 2 * HOUR_US);
}

static void entry_follows_second_step_back(void **state)
{
	struct world *w = *state;

	add_entry(w);
	step_back_twice(w);
	assert_int_equal(pass_periods(w, 3), 3);
}

static void entry_added_after_second_step_back_does_not_catch_up(void **state)
{
	struct world *w = *state;

	step_back_twice(w);
	(void)pass_periods(w, 4);
	add_entry(w);
	(void)pass_periods(w, 1);
	const uint32_t before = count_jobs(w);

	step_ahead(w, 2 * HOUR_US);
	/* Only the last period, and the 5 s by which directors may differ, follow its addition. */
	assert_in_range(count_jobs(w) - before, 1, 2);
}

static void entry_paused_while_ahead_runs_when_resumed(void **state)
{
	struct world *w = *state;

	step_ahead(w, 8 * HOUR_US);
	add_entry(w);
	assert_int_equal(pass_periods(w, 2), 2);
	set_paused(w, true);
	step_back(w, 8 * HOUR_US);
	assert_int_equal(pass_periods(w, 2), 0);
	set_paused(w, false);
	assert_int_equal(pass_periods(w, 3), 3);
}

static void entry_resumes_once_a_clock_that_started_behind_is_corrected(void **state)
{
	struct world *w = *state;

	add_entry(w);
	assert_int_equal(pass_periods(w, 2), 2);
	director_close(w->director[1]);
	w->director[1] = world_director(w, 1, 1000);
	w->wall_us -= 8 * HOUR_US;
	world_fail_over(w);
	(void)pass_periods(w, 1);
	step_ahead(w, 8 * HOUR_US);
	assert_int_equal(pass_periods(w, 3), 3);
}

/* The recorded times that were ahead of the new director's clock came from an earlier mistake. */
static void step_past_wrong_times_is_not_a_correction(void **state)
{
	struct world *w = *state;

	add_entry(w);
	step_ahead(w, 8 * HOUR_US);
	set_paused(w, true);
	(void)submitted_id(w, submit(w, (struct wanted){0}));
	director_close(w->director[1]);
	w->director[1] = world_director(w, 1, 1000);
	w->wall_us -= 8 * HOUR_US;
	world_lead(w, 0);
	set_paused(w, false);
	assert_int_equal(pass_periods(w, 2), 2);
	world_fail_over(w);
	const uint32_t before = count_jobs(w);

	step_ahead(w, 9 * HOUR_US);
	(void)pass_periods(w, 1);
	assert_in_range(count_jobs(w) - before, 0, 1);
}

#define WORLD_TEST(f) cmocka_unit_test_setup_teardown(f, open_world, close_world)

int main(void)
{
	const struct CMUnitTest tests[] = {
		WORLD_TEST(entry_follows_second_step_back),
		WORLD_TEST(entry_added_after_second_step_back_does_not_catch_up),
		WORLD_TEST(entry_resumes_once_a_clock_that_started_behind_is_corrected),
		WORLD_TEST(step_past_wrong_times_is_not_a_correction),
		WORLD_TEST(entry_paused_while_ahead_runs_when_resumed),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
