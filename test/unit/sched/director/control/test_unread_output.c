/* An array's unread output is needed for a term, and the records of its elements have a quota. */
#include "sched/api/files.h"
#include "sched/director/control/context.h"
#include "sched/director/control/results/file_need.h"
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
	const struct submit_request request = {
		.spec = {.command = BYTES("\x91\xa4true"), .array = {1, count, 1, 1, {0}}}};
	struct buffer body = BUFFER_INIT(JOB_SIZE_MAX);

	return submitted_id(
		w, ask(w, RPC_SUBMIT, 1000, submit_request_encode(&request, &body), &body));
}

/* Returns false if the element has not started. */
static bool end_element(struct world *w, struct id array, uint32_t index, uint64_t out_size)
{
	static const uint8_t tail[OUTPUT_TAIL_MAX];
	struct fake *worker = &w->worker[0];
	const struct attempt_report report = {
		.node = worker->id,
		.attempt = {.job = job_array_element_id(array, index), .number = 1},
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

static void an_array_that_prints_little_does_not_wait_for_that_quota(void **state)
{
	struct world *w = *state;

	assert_in_range(run_elements(w, submit_array(w, 100), LARGE), 1, 99);
	assert_int_equal(run_elements(w, submit_array(w, 20), OUTPUT_TAIL_MAX), 20);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(the_term_counts_seven_days_of_running_time,
						open_world, close_world),
		cmocka_unit_test_setup_teardown(an_array_whose_records_fill_their_quota_fails,
						open_world, close_world),
		cmocka_unit_test_setup_teardown(
			an_array_that_prints_little_does_not_wait_for_that_quota, open_world,
			close_world),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
