/* Maintenance windows: their requests, and the cases that test/sim/schedule does not draw. */
#include "sched/shared/api/problem.h"
#include "sched/shared/api/windows.h"
#include "test/unit/sched/director_queue.h"

#define MINUTE_US (60 * SECOND)
#define ALL       BYTES("\x90")
#define W0        BYTES("\x91\xa2w0")
#define NEW       (WINDOW_FIELD_START | WINDOW_FIELD_LENGTH | WINDOW_FIELD_WORKERS)

static const struct director *leader_of(const struct world *w)
{
	return w->director[w->leader];
}

static uint8_t change(struct world *w, const struct window_request *request)
{
	struct buffer body = BUFFER_INIT(FRAME_MAX);

	return answer_of(w,
			 ask(w, RPC_WINDOW_CHANGE, 0, window_request_encode(request, &body), &body))
		->code;
}

/* It lasts a minute. */
static uint8_t add_window(struct world *w, const char *name, struct bytes workers,
			  uint64_t delay_us)
{
	struct window_request request = {.fields = NEW,
					 .start_us = leader_of(w)->wall_us + delay_us,
					 .length_us = MINUTE_US,
					 .workers = workers};

	snprintf(request.name, sizeof(request.name), "%s", name);
	return change(w, &request);
}

static bool is_listed(const struct world *w, enum problem_kind kind)
{
	AUTO_PROBLEMS list = {0};

	director_list_problems(leader_of(w), &list);
	return list.kinds[kind].listed > 0;
}

static void request_and_record_have_fixed_bytes(void **state)
{
	const struct window_request request = {.action = WINDOW_ACTION_SET,
					       .name = "a",
					       .fields = 31,
					       .start_us = 1,
					       .end_us = 2,
					       .length_us = 3,
					       .workers = W0,
					       .reason = "r"};
	const struct window_record record = {.start_us = 1, .end_us = 2, .reason = "r"};
	AUTO_BUFFER out = BUFFER_INIT(FRAME_MAX);

	(void)state;
	assert_int_equal(window_request_encode(&request, &out), OK);
	assert_true(bytes_equal(buffer_bytes(&out), BYTES("\x98\x01\xa1"
							  "a\x1f\x01\x02\x03\x91\xa2w0\xa1r")));
	buffer_clear(&out);
	assert_int_equal(window_record_encode(&record, &out), OK);
	assert_true(bytes_equal(buffer_bytes(&out), BYTES("\x94\x01\x02\x90\xa1r")));
}

static void new_start_moves_the_whole_window(void **state)
{
	struct window_record record = {.start_us = 10 * SECOND, .end_us = 30 * SECOND};
	struct window_request request = {
		.action = WINDOW_ACTION_SET, .fields = WINDOW_FIELD_START, .start_us = 50 * SECOND};

	(void)state;
	assert_null(window_request_apply(&request, SECOND, &record));
	assert_int_equal(record.end_us, 70 * SECOND);
	request.start_us = UINT64_MAX;
	assert_non_null(window_request_apply(&request, SECOND, &record));
}

static void ended_windows_make_room_for_new_ones(void **state)
{
	struct world *w = world_with_workers(state, 1, 1);
	char name[8];

	for (uint32_t i = 0; i < WINDOWS_MAX; i++) {
		snprintf(name, sizeof(name), "m%u", i);
		assert_int_equal(add_window(w, name, ALL, 0), EXIT_OK);
	}
	assert_int_equal(add_window(w, "more", ALL, 0), EXIT_ERROR);
	advance(w, MINUTE_US + SECOND);
	assert_null(leader_of(w)->workers.windows);
	assert_int_equal(add_window(w, "more", ALL, 0), EXIT_OK);
}

static void job_without_timeout_is_held_only_by_an_estimate(void **state)
{
	struct world *w = world_with_workers(state, 1, 1);

	assert_int_equal(add_window(w, "m", ALL, 3 * MINUTE_US), EXIT_OK);
	mute_workers(w);
	const struct job_entry *first = SUBMIT(ALICE, .priority = 50);

	assert_int_equal(first->state, JOB_EXECUTING);
	advance(w, 2 * MINUTE_US);
	report_exit(w, first, 0);
	const struct job_entry *second = SUBMIT(ALICE, .priority = 50);

	assert_true(says(why(w, second), "held by maintenance window m: it would not end before"));
	advance(w, 2 * MINUTE_US + SECOND);
	assert_int_equal(second->state, JOB_EXECUTING);
}

static void long_running_job_is_a_problem_but_is_not_stopped(void **state)
{
	struct world *w = world_with_workers(state, 1, 1);
	const struct job_entry *job = SUBMIT(ALICE, .priority = 50);

	assert_int_equal(add_window(w, "m", W0, MINUTE_US), EXIT_OK);
	advance(w, 20 * SECOND);
	assert_false(is_listed(w, PROBLEM_WINDOW_BUSY));
	advance(w, 20 * SECOND);
	assert_true(is_listed(w, PROBLEM_WINDOW_BUSY));
	advance(w, 40 * SECOND);
	assert_true(is_listed(w, PROBLEM_WINDOW_BUSY));
	assert_int_equal(job->state, JOB_EXECUTING);
	report_exit(w, job, 0);
	assert_false(is_listed(w, PROBLEM_WINDOW_BUSY));
}

static void new_director_preempts_when_the_window_begins(void **state)
{
	struct world *w = world_with_workers(state, 2, 1);
	const struct id inside = SUBMIT(ALICE, .preemptible = true, .constraints = ON_W0)->id;
	const struct id outside = SUBMIT(ALICE, .preemptible = true, .constraints = ON_W1)->id;

	assert_int_equal(add_window(w, "m", W0, MINUTE_US), EXIT_OK);
	world_fail_over(w);
	advance(w, MINUTE_US - 2 * SECOND);
	assert_int_equal(find_job(w, inside)->state, JOB_EXECUTING);
	advance(w, 4 * SECOND);
	assert_int_equal(find_job(w, inside)->state, JOB_QUEUED);
	assert_int_equal(find_job(w, outside)->state, JOB_EXECUTING);
}

static uint64_t waiting_slots(struct world *w)
{
	return director_demand(w->director[w->leader])->groups[0]->demand[DEMAND_SLOTS];
}

static void held_job_is_demand_only_if_a_new_worker_could_run_it(void **state)
{
	struct world *w = world_with_workers(state, 1, 1);

	assert_int_equal(add_window(w, "one", W0, 0), EXIT_OK);
	SUBMIT(ALICE, .timeout_ms = MINUTE_MS);
	SUBMIT(ALICE, .timeout_ms = HOUR_MS);
	assert_int_equal(waiting_slots(w), 2);
	assert_int_equal(add_window(w, "later", ALL, 10 * MINUTE_US), EXIT_OK);
	assert_int_equal(waiting_slots(w), 1);
	assert_int_equal(add_window(w, "now", ALL, 0), EXIT_OK);
	assert_int_equal(waiting_slots(w), 0);
}

static void worker_may_be_off_only_during_its_window(void **state)
{
	struct world *w = world_with_workers(state, 1, 1);
	struct worker_entry *worker = worker_table_find(&leader_of(w)->workers, w->worker[0].id);
	const struct node_info info = {.id = worker->id, .roles = ROLE_WORKER, .name = "w0"};

	assert_int_equal(add_window(w, "m", W0, 5 * SECOND), EXIT_OK);
	disconnect(w, "w1"); /* the trace counts from 1 */
	assert_true(is_listed(w, PROBLEM_WORKER_DISCONNECTED));
	advance(w, 6 * SECOND);
	assert_false(is_listed(w, PROBLEM_WORKER_DISCONNECTED));
	(void)worker_entry_update_member(worker, MEMBER_DEAD, &info);
	assert_false(is_listed(w, PROBLEM_WORKER_DOWN));
	advance(w, MINUTE_US);
	assert_true(is_listed(w, PROBLEM_WORKER_DOWN));
}

/* Its second step waits for w0, which goes off during a window of ten minutes. */
static struct id job_behind_a_window(struct world *w)
{
	const struct job_step steps[] = {
		{.name = "first", .command = COMMAND},
		{.name = "second", .command = COMMAND, .pause_before = true}};
	const struct window_request longer = {.action = WINDOW_ACTION_SET,
					      .name = "m",
					      .fields = WINDOW_FIELD_LENGTH,
					      .length_us = 10 * MINUTE_US};
	AUTO_BUFFER encoded = BUFFER_INIT(JOB_TEXT_MAX);

	assert_int_equal(job_steps_encode(steps, 2, &encoded), OK);
	const struct job_entry *job =
		SUBMIT(ALICE, .steps = buffer_bytes(&encoded), .on_lost = ON_LOST_FAIL);

	report_exit(w, job, 0);
	assert_int_equal(add_window(w, "m", W0, 0), EXIT_OK);
	assert_int_equal(change(w, &longer), EXIT_OK);
	act_good(w, job->id, JOB_ACTION_RESUME, "");
	disconnect(w, "w1");
	return job->id;
}

static void job_keeps_its_directory_while_its_worker_is_off_for_a_window(void **state)
{
	struct world *w = world_with_workers(state, 1, 1);
	const struct id job = job_behind_a_window(w);

	advance(w, 9 * MINUTE_US);
	assert_int_equal(find_job(w, job)->state, JOB_QUEUED);
	connect_worker(w, "w1");
	advance(w, 2 * MINUTE_US);
	assert_int_equal(find_job(w, job)->state, JOB_EXECUTING);
	assert_int_equal(find_job(w, job)->step, 1);
}

static void directory_is_lost_if_its_worker_stays_off_after_the_window(void **state)
{
	struct world *w = world_with_workers(state, 1, 1);
	const struct id job = job_behind_a_window(w);

	advance(w, 10 * MINUTE_US + SECOND);
	assert_int_equal(find_job(w, job)->state, JOB_FAILED);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(request_and_record_have_fixed_bytes),
		cmocka_unit_test(new_start_moves_the_whole_window),
		trace_test(ended_windows_make_room_for_new_ones),
		trace_test(job_without_timeout_is_held_only_by_an_estimate),
		trace_test(long_running_job_is_a_problem_but_is_not_stopped),
		trace_test(new_director_preempts_when_the_window_begins),
		trace_test(held_job_is_demand_only_if_a_new_worker_could_run_it),
		trace_test(worker_may_be_off_only_during_its_window),
		trace_test(job_keeps_its_directory_while_its_worker_is_off_for_a_window),
		trace_test(directory_is_lost_if_its_worker_stays_off_after_the_window),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
