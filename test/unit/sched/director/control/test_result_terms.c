/* How long an owner needs results: until they are fetched, or for a term in running time. */
#include "sched/director/control/context.h"
#include "sched/director/control/results/file_need.h"
#include "sched/shared/api/files.h"
#include "test/unit/sched/director_talk.h"

#define MINUTE (UINT64_C(60) * SECOND)
#define HOUR   (60 * MINUTE)
#define DAY    (24 * HOUR)
#define KEEP_S 3600u

static struct world *world_at_level(void **state, uint32_t level)
{
	struct world *w = *state = world_open(1000);

	w->level = level;
	world_lead(w, 1);
	w->worker[0].can_hold = EXEC_CAP_FILES;
	world_connect(w, 0);
	return w;
}

static int close_world(void **state)
{
	world_close(*state);
	return 0;
}

/* Faster than world_pass(), which stops at every deadline. */
static void run_for(struct world *w, uint64_t duration_us)
{
	for (uint64_t left = duration_us / MINUTE; left > 0; left--) {
		w->now_us += MINUTE;
		w->wall_us += MINUTE;
		world_pump(w);
	}
}

/* The next director has only the state, and its wall clock is that much later. */
static void restart_after(struct world *w, uint64_t outage_us)
{
	const int next = 1 - w->leader;

	w->wall_us += outage_us;
	director_close(w->director[next]);
	w->director[next] = world_director(w, (uint8_t)next, 1000);
	world_fail_over(w);
}

static struct id submit_spec(struct world *w, struct job_spec spec)
{
	struct buffer b = BUFFER_INIT(JOB_SIZE_MAX);

	spec.command = BYTES("\x91\xa4true");
	spec.exec_options.files.download = BYTES("f\n");
	return submitted_id(
		w, ask(w, RPC_SUBMIT, 1000,
		       submit_request_encode(&(struct submit_request){.spec = spec}, &b), &b));
}

struct outcome {
	int32_t code;
	uint32_t keep_s; /* 0 for a worker with the default settings */
	bool saves_nothing;
};

static void end_with_results(struct world *w, struct id job, struct outcome end)
{
	struct fake *worker = &w->worker[0];
	const struct attempt attempt = worker->ordered;
	const struct attempt_report report = {.node = worker->id,
					      .attempt = attempt,
					      .kind = REPORT_ENDED,
					      .code = end.code,
					      .started_wall_us = w->wall_us,
					      .ended_wall_us = w->wall_us,
					      .results_keep_s = end.keep_s > 0 ? end.keep_s
									       : KEEP_UNTIL_FETCHED,
					      .results_bytes = end.saves_nothing ? 0 : 2000};
	struct buffer body = BUFFER_INIT(FRAME_MAX);

	assert_true(id_equal(attempt.job, job));
	fake_find(worker, attempt)->state = HELD_ENDED;
	fake_say(w, worker, FRAME_REPORT, attempt_report_encode(&report, &body), &body);
	world_pump(w);
}

static struct id run_job(struct world *w, struct outcome end)
{
	const struct id job = submit_spec(w, (struct job_spec){0});

	end_with_results(w, job, end);
	return job;
}

static struct id submit_two_elements(struct world *w)
{
	return submit_spec(w, (struct job_spec){.array = {1, 2, 1, 1, {0}}});
}

static void report_read(struct world *w, struct id job, enum results_read read)
{
	struct results_release_request request = {.read = read};
	struct buffer b = BUFFER_INIT(FILE_MESSAGE_MAX);

	id_format(job, request.prefix);
	const uint64_t sent =
		ask(w, RPC_RESULTS_CONFIRM, 1000, results_release_request_encode(&request, &b), &b);

	assert_int_equal(answer_of(w, sent)->code, EXIT_OK);
}

static void retry(struct world *w, struct id job)
{
	struct job_action_request request = {.action = JOB_ACTION_RETRY};
	struct buffer b = BUFFER_INIT(FILE_MESSAGE_MAX);

	id_format(job, request.prefix);
	(void)ask(w, RPC_JOB_ACTION, 1000, job_action_request_encode(&request, &b), &b);
}

static bool is_needed(const struct world *w, struct id job)
{
	const struct director *d = w->director[w->leader];
	const struct job_entry *entry = job_index_find(&d->jobs, job);

	return entry && file_is_needed(d, entry, FILE_RESULTS);
}

static void expect_needed_for(struct world *w, struct id job, uint64_t duration_us)
{
	run_for(w, duration_us - MINUTE);
	assert_true(is_needed(w, job));
	run_for(w, 4 * MINUTE);
	assert_false(is_needed(w, job));
}

static void results_stay_until_they_are_confirmed_and_cause_no_commits(void **state)
{
	struct world *w = world_at_level(state, SCHEMA_TERMS);
	const struct id job = run_job(w, (struct outcome){0});
	struct bytes record;

	run_for(w, 8 * DAY);
	assert_true(is_needed(w, job));
	assert_int_equal(kv_get(w->kv, state_key_prefix(STATE_RUNNING_TIME), &record),
			 ERR_NOT_FOUND);
	report_read(w, job, RESULTS_STORED);
	assert_false(is_needed(w, job));
}

static void an_outage_does_not_count(void **state)
{
	struct world *w = world_at_level(state, SCHEMA_TERMS);
	const struct id job = run_job(w, (struct outcome){.keep_s = KEEP_S});

	run_for(w, 20 * MINUTE);
	restart_after(w, 30 * DAY);
	run_for(w, 20 * MINUTE);
	restart_after(w, 30 * DAY);
	expect_needed_for(w, job, 20 * MINUTE);
}

static void a_step_of_the_wall_clock_does_not_count(void **state)
{
	struct world *w = world_at_level(state, SCHEMA_TERMS);
	const struct id job = run_job(w, (struct outcome){.keep_s = KEEP_S});

	w->wall_us += 30 * DAY;
	run_for(w, 30 * MINUTE);
	w->wall_us -= 60 * DAY;
	expect_needed_for(w, job, 30 * MINUTE);
}

static void a_suspended_machine_counts_two_minutes(void **state)
{
	struct world *w = world_at_level(state, SCHEMA_TERMS);
	const struct id job = run_job(w, (struct outcome){.keep_s = KEEP_S});

	w->now_us += 30 * DAY;
	w->wall_us += 30 * DAY;
	world_pump(w);
	expect_needed_for(w, job, 58 * MINUTE);
}

static void a_read_begins_a_term_that_a_plain_download_shortens(void **state)
{
	struct world *w = world_at_level(state, SCHEMA_TERMS);
	const struct id read = run_job(w, (struct outcome){0});
	const struct id sent = run_job(w, (struct outcome){0});

	run_for(w, DAY);
	report_read(w, read, RESULTS_UNCONFIRMED);
	report_read(w, sent, RESULTS_UNCONFIRMED);
	report_read(w, sent, RESULTS_SENT);
	expect_needed_for(w, sent, HOUR);
	expect_needed_for(w, read, 7 * DAY - HOUR - 3 * MINUTE);
}

static void a_read_does_not_shorten_output_keep_s(void **state)
{
	struct world *w = world_at_level(state, SCHEMA_TERMS);
	const struct id job = run_job(w, (struct outcome){.keep_s = 8 * 24 * 3600});

	report_read(w, job, RESULTS_UNCONFIRMED);
	expect_needed_for(w, job, 8 * DAY);
}

static void a_term_does_not_cover_the_results_of_a_retry(void **state)
{
	struct world *w = world_at_level(state, SCHEMA_TERMS);
	const struct id array = submit_two_elements(w);
	const struct id first = job_array_element_id(array, 1);
	const struct id second = job_array_element_id(array, 2);

	end_with_results(w, first, (struct outcome){0});
	end_with_results(w, second, (struct outcome){.code = 1});
	report_read(w, array, RESULTS_SENT);
	expect_needed_for(w, first, HOUR);
	world_cut(w, 0);
	world_connect(w, 0);
	retry(w, array);
	end_with_results(w, second, (struct outcome){0});
	run_for(w, 2 * HOUR);
	assert_false(is_needed(w, first));
	assert_true(is_needed(w, second));
}

static void an_array_without_files_does_not_stay_for_ever(void **state)
{
	struct world *w = world_at_level(state, SCHEMA_TERMS);
	const struct id empty = submit_two_elements(w);

	end_with_results(w, job_array_element_id(empty, 1),
			 (struct outcome){.saves_nothing = true});
	end_with_results(w, job_array_element_id(empty, 2),
			 (struct outcome){.saves_nothing = true});
	const struct id mixed = submit_two_elements(w);

	end_with_results(w, job_array_element_id(mixed, 1), (struct outcome){0});
	end_with_results(w, job_array_element_id(mixed, 2),
			 (struct outcome){.saves_nothing = true});
	expect_needed_for(w, empty, 7 * DAY);
	assert_true(is_needed(w, mixed));
}

static struct id run_array_of_one(struct world *w)
{
	const struct id array = submit_spec(w, (struct job_spec){.array = {1, 1, 1, 1, {0}}});

	end_with_results(w, job_array_element_id(array, 1), (struct outcome){0});
	return array;
}

static void needed_arrays_do_not_keep_later_ones_in_the_history(void **state)
{
	struct world *w = world_at_level(state, SCHEMA_TERMS);
	struct director *d = w->director[w->leader];

	d->config.history_keep_s = 60;
	d->config.jobs_max = 10 * SWEEP_PER_TURN;
	for (uint32_t i = 0; i < SWEEP_PER_TURN; i++)
		(void)run_array_of_one(w);
	const struct id fetched = run_array_of_one(w);

	report_read(w, job_array_element_id(fetched, 1), RESULTS_STORED);
	run_for(w, HOUR);
	assert_null(job_index_find(&d->jobs, fetched));
	assert_int_equal(d->jobs.count, 2 * SWEEP_PER_TURN);
}

static void results_from_before_the_upgrade_keep_their_expiry_in_running_time(void **state)
{
	struct world *w = world_at_level(state, SCHEMA_OLDEST);
	const struct id job = run_job(w, (struct outcome){0});

	w->level = SCHEMA_TERMS;
	restart_after(w, 30 * DAY);
	world_pass(w, MINUTE);
	run_for(w, DAY);
	restart_after(w, 30 * DAY);
	expect_needed_for(w, job, 6 * DAY - MINUTE);
}

#define TEST(name) cmocka_unit_test_teardown(name, close_world)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(results_stay_until_they_are_confirmed_and_cause_no_commits),
		TEST(an_outage_does_not_count),
		TEST(a_step_of_the_wall_clock_does_not_count),
		TEST(a_suspended_machine_counts_two_minutes),
		TEST(a_read_begins_a_term_that_a_plain_download_shortens),
		TEST(a_read_does_not_shorten_output_keep_s),
		TEST(a_term_does_not_cover_the_results_of_a_retry),
		TEST(an_array_without_files_does_not_stay_for_ever),
		TEST(needed_arrays_do_not_keep_later_ones_in_the_history),
		TEST(results_from_before_the_upgrade_keep_their_expiry_in_running_time)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
