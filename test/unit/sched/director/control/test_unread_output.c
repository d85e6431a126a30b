/* An array's unread output is needed for a term, and the records of its elements have a quota. */
#include "sched/director/control/context.h"
#include "sched/director/control/queue/wait_reason.h"
#include "sched/director/control/results/file_need.h"
#include "sched/director/control/txn.h"
#include "sched/shared/api/files.h"
#include "test/unit/sched/director_talk.h"

#define STATE_SIZE (256u << 10)
#define MINUTE_US  (60 * SECOND_US)
#define LARGE      (OUTPUT_TAIL_MAX + 1)

static void start_director(struct world *w, int at)
{
	const struct director_config config = {.self = world_id((uint8_t)(0xd0 + at)),
					       .boot = 1,
					       .lease_ms = LEASE_MS,
					       .state_max = STATE_SIZE};

	director_close(w->director[at]);
	w->director[at] = director_open(&config, w->kv);
	world_lead(w, at);
	world_connect(w, 0);
}

static int open_world(void **state)
{
	struct world *w = *state = world_open(1000);

	w->level = SCHEMA_LATEST;
	w->worker[0].can_hold = EXEC_CAP_FILES;
	start_director(w, 1);
	return 0;
}

static int close_world(void **state)
{
	world_close(*state);
	return 0;
}

static void pass(struct world *w, uint32_t count, uint64_t step_us)
{
	for (uint32_t i = 0; i < count; i++) {
		w->now_us += step_us;
		w->wall_us += step_us;
		world_pump(w);
	}
}

/* Its elements run one at a time. */
static struct id submit_array(struct world *w, uint32_t count)
{
	const struct submit_request request = {.spec = {.command = BYTES("\x91\xa4true"),
							.array = {1, count, 1, 1, {0}},
							.on_lost = ON_LOST_FAIL}};
	struct buffer body = BUFFER_INIT(JOB_SIZE_MAX);

	return submitted_id(
		w, ask(w, RPC_SUBMIT, 1000, submit_request_encode(&request, &body), &body));
}

/* Returns false if the element has not started. */
static bool report_end(struct world *w, struct attempt attempt, uint64_t out_size,
		       enum end_reason end_reason)
{
	static const uint8_t tail[OUTPUT_TAIL_MAX];
	struct fake *worker = &w->worker[0];
	const struct attempt_report report = {.node = worker->id,
					      .attempt = attempt,
					      .end_reason = end_reason,
					      .code = end_reason != END_REASON_NONE,
					      .kind = REPORT_ENDED,
					      .started_wall_us = w->wall_us,
					      .ended_wall_us = w->wall_us,
					      .out_size = out_size,
					      .out_tail = bytes_of(tail, sizeof(tail)),
					      .results_keep_s = KEEP_UNTIL_FETCHED};
	struct held_attempt *held = fake_find(worker, report.attempt);
	struct buffer body = BUFFER_INIT(FRAME_MAX);

	if (!held)
		return false;
	held->state = HELD_ENDED;
	fake_say(w, worker, FRAME_REPORT, attempt_report_encode(&report, &body), &body);
	world_pump(w);
	pass(w, 2, SECOND_US);
	return true;
}

static struct attempt attempt_of(struct id array, uint32_t index, uint32_t number)
{
	return (struct attempt){.job = job_array_element_id(array, index), .number = number};
}

static bool end_element(struct world *w, struct id array, uint32_t index, uint64_t out_size)
{
	return report_end(w, attempt_of(array, index, 1), out_size, END_REASON_NONE);
}

static uint32_t run_elements(struct world *w, struct id array, uint64_t out_size)
{
	uint32_t count = 0;

	while (end_element(w, array, count + 1, out_size))
		count++;
	return count;
}

static bool is_needed(struct world *w, struct id array, uint32_t index)
{
	const struct director *d = w->director[w->leader];
	const struct job_entry *entry =
		job_index_find(&d->jobs, job_array_element_id(array, index));

	return entry && file_is_needed(d, entry, FILE_OUTPUT);
}

static void announce_taken(struct world *w, struct id array, uint32_t count, bool has_missed)
{
	struct results_request request = {.confirms = true,
					  .awaited_end = AWAITED_END_NONE,
					  .awaited_output = count + 1,
					  .has_missed_output = has_missed};
	struct buffer body = BUFFER_INIT(FILE_MESSAGE_MAX);

	id_format(array, request.prefix);
	(void)ask(w, RPC_JOB_RESULTS, 1000, results_request_encode(&request, &body), &body);
	world_pump(w);
}

static void a_reader_releases_only_what_it_has_taken(void **state)
{
	struct world *w = *state;
	const struct id array = submit_array(w, 4);

	announce_taken(w, array, 0, false);
	assert_true(end_element(w, array, 1, LARGE) && end_element(w, array, 2, LARGE));
	announce_taken(w, array, 1, false);
	assert_false(is_needed(w, array, 1));
	assert_true(is_needed(w, array, 2));
	announce_taken(w, array, 2, true);
	assert_true(is_needed(w, array, 2));
}

static void a_corrected_clock_releases_no_later_output(void **state)
{
	struct world *w = *state;
	const struct id array = submit_array(w, 4);

	w->wall_us += 60 * MINUTE_US;
	announce_taken(w, array, 0, false);
	assert_true(end_element(w, array, 1, LARGE));
	announce_taken(w, array, 1, false);
	w->wall_us -= 60 * MINUTE_US;
	pass(w, 3, SECOND_US);
	assert_true(end_element(w, array, 2, LARGE));
	assert_true(is_needed(w, array, 2));
	pass(w, 61, MINUTE_US); /* the clock reaches the reader's position again */
	assert_true(is_needed(w, array, 2));
}

static void a_position_taken_after_a_correction_releases_no_later_output(void **state)
{
	struct world *w = *state;
	const struct id array = submit_array(w, 4);

	w->wall_us += 60 * MINUTE_US;
	announce_taken(w, array, 0, false);
	assert_true(end_element(w, array, 1, LARGE));
	w->wall_us -= 60 * MINUTE_US;
	pass(w, 3, SECOND_US);
	announce_taken(w, array, 1, false);
	assert_true(end_element(w, array, 2, LARGE));
	pass(w, 61, MINUTE_US);
	assert_true(is_needed(w, array, 2));
}

static void a_new_reader_does_not_release_what_another_has_missed(void **state)
{
	struct world *w = *state;
	const struct id array = submit_array(w, 4);

	announce_taken(w, array, 0, false);
	assert_true(end_element(w, array, 1, LARGE));
	announce_taken(w, array, 1, true);
	announce_taken(w, array, 0, false);
	assert_true(is_needed(w, array, 1));
	announce_taken(w, array, 1, false);
	assert_false(is_needed(w, array, 1));
}

/* The reader is silent from before a correction until the clock has caught up, and has then taken one. */
static void expect_later_output_to_outlast_silence(struct world *w, uint32_t taken_before)
{
	const struct id array = submit_array(w, 3);

	w->wall_us += 30 * MINUTE_US;
	announce_taken(w, array, 0, false);
	assert_true(end_element(w, array, 1, LARGE));
	announce_taken(w, array, taken_before, false);
	w->wall_us -= 30 * MINUTE_US;
	pass(w, 3, SECOND_US);
	assert_true(end_element(w, array, 2, LARGE));
	for (uint32_t i = 0; i < 31 * 12; i++) {
		pass(w, 1, 5 * SECOND_US);
		world_connect(w, 0);
	}
	(void)submit_array(w, 1); /* its stamp is later than the first element's */
	announce_taken(w, array, 1, false);
	assert_true(is_needed(w, array, 2));
}

static void a_position_repeated_after_silence_releases_no_later_output(void **state)
{
	expect_later_output_to_outlast_silence(*state, 1);
}

static void a_position_reached_after_silence_releases_no_later_output(void **state)
{
	expect_later_output_to_outlast_silence(*state, 0);
}

static void the_term_counts_seven_days_of_running_time(void **state)
{
	struct world *w = *state;
	const struct id array = submit_array(w, 2);

	assert_true(end_element(w, array, 1, LARGE));
	assert_true(end_element(w, array, 2, OUTPUT_TAIL_MAX));
	assert_true(is_needed(w, array, 1));
	assert_false(is_needed(w, array, 2));
	w->wall_us += 2 * TERM_S * SECOND_US; /* the cluster is off */
	start_director(w, 0);
	pass(w, TERM_S / 60 - 5, MINUTE_US);
	assert_true(is_needed(w, array, 1));
	pass(w, 10, MINUTE_US);
	assert_false(is_needed(w, array, 1));
}

static void an_array_whose_records_fill_their_quota_fails(void **state)
{
	struct world *w = *state;
	const struct id array = submit_array(w, 100);
	const uint32_t count = run_elements(w, array, LARGE);

	pass(w, 120, SECOND_US);
	assert_int_equal(look(w, array).state, JOB_FAILED);
	assert_non_null(strstr(look(w, array).reason, "its unread output fills the quota"));
	for (uint32_t index = 1; index <= count; index++)
		assert_true(is_needed(w, array, index));
}

static void pass_connected(struct world *w, uint32_t seconds)
{
	for (uint32_t i = 0; i < seconds; i += 5) {
		pass(w, 5, SECOND_US);
		world_connect(w, 0);
	}
}

static void expect_advice_to_fetch(struct world *w, struct id array)
{
	const struct director *d = w->director[w->leader];
	char reason[REASON_TEXT_MAX], advice[64];

	snprintf(advice, sizeof(advice), "`witan job fetch %.8s --results DIR`", id_text(array).s);
	wait_reason_queued(d, job_index_find(&d->jobs, array), reason);
	assert_non_null(strstr(reason, advice));
}

/* One element has so much output that the array waits for its reader. */
static struct id submit_paused_array(struct world *w, uint32_t count)
{
	const struct id array = submit_array(w, count);

	worker_table_find(&w->director[w->leader]->workers, w->worker[0].id)->spool.max_bytes =
		4 * LARGE;
	announce_taken(w, array, 0, false);
	assert_in_range(run_elements(w, array, LARGE), 1, 2);
	return array;
}

/* Returns the index of the last element that has started. */
static uint32_t run_further_elements(struct world *w, struct id array)
{
	uint32_t last = 2;

	(void)end_element(w, array, last, LARGE); /* it may have ended before the pause */
	while (end_element(w, array, last + 1, LARGE))
		last++;
	return last;
}

static void an_array_goes_on_without_a_silent_reader_and_keeps_its_output(void **state)
{
	struct world *w = *state;
	const struct id array = submit_paused_array(w, 6);

	expect_advice_to_fetch(w, array);
	pass_connected(w, 35);
	assert_int_equal(run_further_elements(w, array), 6);
	for (uint32_t index = 1; index <= 6; index++)
		assert_true(is_needed(w, array, index));
}

static void at_the_quota_it_waits_an_hour_for_a_silent_reader(void **state)
{
	struct world *w = *state;
	const struct id array = submit_paused_array(w, 100);

	pass_connected(w, 35);
	assert_in_range(run_further_elements(w, array), 3, 99);
	pass_connected(w, 55 * 60);
	assert_int_equal(look(w, array).state, JOB_QUEUED);
	expect_advice_to_fetch(w, array);
	pass_connected(w, 6 * 60);
	assert_int_equal(look(w, array).state, JOB_FAILED);
}

static void a_reader_that_returns_makes_room_at_the_quota(void **state)
{
	struct world *w = *state;
	const struct id array = submit_paused_array(w, 100);

	pass_connected(w, 35);
	const uint32_t last = run_further_elements(w, array);

	pass_connected(w, 300);
	announce_taken(w, array, last, false);
	pass(w, 2, SECOND_US);
	assert_true(end_element(w, array, last + 1, LARGE));
}

static void an_array_that_prints_little_does_not_wait_for_that_quota(void **state)
{
	struct world *w = *state;

	assert_in_range(run_elements(w, submit_array(w, 100), LARGE), 1, 99);
	assert_int_equal(run_elements(w, submit_array(w, 20), OUTPUT_TAIL_MAX), 20);
}

static void run_job_with_results(struct world *w)
{
	static const uint8_t tail[OUTPUT_TAIL_MAX];
	const struct submit_request request = {
		.spec = {.command = BYTES("\x91\xa4true"),
			 .exec_options.files.download = BYTES("f\n")}};
	struct buffer body = BUFFER_INIT(JOB_SIZE_MAX), frame = BUFFER_INIT(FRAME_MAX);
	const struct id job = submitted_id(
		w, ask(w, RPC_SUBMIT, 1000, submit_request_encode(&request, &body), &body));
	struct fake *worker = &w->worker[0];
	const struct attempt_report report = {.node = worker->id,
					      .attempt = {.job = job, .number = 1},
					      .kind = REPORT_ENDED,
					      .out_size = LARGE,
					      .out_tail = bytes_of(tail, sizeof(tail)),
					      .results_keep_s = KEEP_UNTIL_FETCHED,
					      .results_bytes = 2000};
	struct held_attempt *held = fake_find(worker, report.attempt);

	assert_non_null(held);
	held->state = HELD_ENDED;
	fake_say(w, worker, FRAME_REPORT, attempt_report_encode(&report, &frame), &frame);
	pass(w, 2, SECOND_US);
}

static void jobs_with_results_do_not_use_that_quota(void **state)
{
	struct world *w = *state;

	for (uint32_t i = 0; i < STATE_SIZE / 2 / OUTPUT_TAIL_MAX; i++)
		run_job_with_results(w);
	assert_int_equal(run_elements(w, submit_array(w, 5), LARGE), 5);
}

static void set_reader(struct world *w, struct id array, bool has_reader)
{
	struct array_reader_request request = {.has_reader = has_reader};
	struct buffer body = BUFFER_INIT(FRAME_MAX);

	id_format(array, request.prefix);
	const enum err err = array_reader_request_encode(&request, &body);

	assert_int_equal(answer_of(w, ask(w, RPC_ARRAY_READER, 1000, err, &body))->code, EXIT_OK);
}

static void release(struct world *w, struct id array, uint32_t uid, uint64_t receipt)
{
	struct results_release_request request = {.receipt = receipt};
	struct buffer body = BUFFER_INIT(FRAME_MAX);

	id_format(array, request.prefix);
	const enum err err = results_release_request_encode(&request, &body);

	assert_int_equal(answer_of(w, ask(w, RPC_OUTPUT_RELEASE, uid, err, &body))->code, EXIT_OK);
}

static void retry(struct world *w, struct id array)
{
	struct job_action_request request = {.action = JOB_ACTION_RETRY};
	struct buffer body = BUFFER_INIT(FRAME_MAX);

	id_format(array, request.prefix);
	const enum err err = job_action_request_encode(&request, &body);

	assert_int_equal(answer_of(w, ask(w, RPC_JOB_ACTION, 1000, err, &body))->code, EXIT_OK);
	pass(w, 2, SECOND_US);
}

static uint64_t receipt_of(struct world *w, struct id array)
{
	const struct director *d = w->director[w->leader];
	struct job job;

	assert_int_equal(txn_read_job(d, job_index_find(&d->jobs, array), &job), OK);
	return job_ended_us(&job);
}

static struct id run_drained_array(struct world *w)
{
	const struct id array = submit_array(w, 1);

	assert_true(report_end(w, attempt_of(array, 1, 1), LARGE, END_REASON_DRAINED));
	assert_int_equal(look(w, array).state, JOB_FAILED);
	return array;
}

static void output_is_needed_after_a_drain_has_failed_its_element(void **state)
{
	assert_true(is_needed(*state, run_drained_array(*state), 1));
}

static void output_is_needed_if_its_reader_has_vanished(void **state)
{
	struct world *w = *state;
	const struct id array = submit_array(w, 1);

	set_reader(w, array, true);
	assert_true(end_element(w, array, 1, LARGE));
	assert_true(is_needed(w, array, 1));
}

static void a_late_release_does_not_cover_a_retry(void **state)
{
	struct world *w = *state;
	const struct id array = run_drained_array(w);
	const uint64_t first_end_us = receipt_of(w, array);

	retry(w, array);
	set_reader(w, array, false);
	assert_true(report_end(w, attempt_of(array, 1, 2), LARGE, END_REASON_NONE));
	assert_true(is_needed(w, array, 1));
	release(w, array, 1000, first_end_us);
	assert_true(is_needed(w, array, 1));
}

static void only_the_owner_releases_output(void **state)
{
	struct world *w = *state;
	const struct id array = submit_array(w, 1);

	assert_true(end_element(w, array, 1, LARGE));
	release(w, array, 0, receipt_of(w, array));
	assert_true(is_needed(w, array, 1));
	release(w, array, 1000, receipt_of(w, array));
	assert_false(is_needed(w, array, 1));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(a_reader_releases_only_what_it_has_taken,
						open_world, close_world),
		cmocka_unit_test_setup_teardown(a_corrected_clock_releases_no_later_output,
						open_world, close_world),
		cmocka_unit_test_setup_teardown(
			a_position_taken_after_a_correction_releases_no_later_output, open_world,
			close_world),
		cmocka_unit_test_setup_teardown(
			a_new_reader_does_not_release_what_another_has_missed, open_world,
			close_world),
		cmocka_unit_test_setup_teardown(
			a_position_repeated_after_silence_releases_no_later_output, open_world,
			close_world),
		cmocka_unit_test_setup_teardown(
			a_position_reached_after_silence_releases_no_later_output, open_world,
			close_world),
		cmocka_unit_test_setup_teardown(the_term_counts_seven_days_of_running_time,
						open_world, close_world),
		cmocka_unit_test_setup_teardown(an_array_whose_records_fill_their_quota_fails,
						open_world, close_world),
		cmocka_unit_test_setup_teardown(
			an_array_goes_on_without_a_silent_reader_and_keeps_its_output, open_world,
			close_world),
		cmocka_unit_test_setup_teardown(at_the_quota_it_waits_an_hour_for_a_silent_reader,
						open_world, close_world),
		cmocka_unit_test_setup_teardown(a_reader_that_returns_makes_room_at_the_quota,
						open_world, close_world),
		cmocka_unit_test_setup_teardown(
			an_array_that_prints_little_does_not_wait_for_that_quota, open_world,
			close_world),
		cmocka_unit_test_setup_teardown(jobs_with_results_do_not_use_that_quota, open_world,
						close_world),
		cmocka_unit_test_setup_teardown(
			output_is_needed_after_a_drain_has_failed_its_element, open_world,
			close_world),
		cmocka_unit_test_setup_teardown(output_is_needed_if_its_reader_has_vanished,
						open_world, close_world),
		cmocka_unit_test_setup_teardown(a_late_release_does_not_cover_a_retry, open_world,
						close_world),
		cmocka_unit_test_setup_teardown(only_the_owner_releases_output, open_world,
						close_world),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
