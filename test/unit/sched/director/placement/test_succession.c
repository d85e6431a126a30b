/* Jobs that wait for a limit which equal jobs fill. */
#include "sched/shared/api/windows.h"
#include "test/unit/sched/director_queue.h"

static struct world *world_with_alice_at_her_limit(void **state)
{
	struct world *w = world_with_workers(state, 1, 2);

	set_limit(w, "default", LIMIT_RUNNING, 1);
	SUBMIT(ALICE, .priority = 90);
	return w;
}

static void equal_job_keeps_no_room(void **state)
{
	struct world *w = world_with_alice_at_her_limit(state);

	SUBMIT(ALICE, .priority = 90);
	assert_true(job_state_is_assigned(SUBMIT(CAROL, .priority = 10)->state));
}

static void larger_job_keeps_its_room(void **state)
{
	struct world *w = world_with_alice_at_her_limit(state);

	SUBMIT(ALICE, .priority = 90, .exclusive = true);
	assert_int_equal(SUBMIT(CAROL, .priority = 10)->state, JOB_QUEUED);
}

static void why_names_the_job_that_keeps_the_room(void **state)
{
	struct world *w = world_with_alice_at_her_limit(state);
	char expected[64];

	SUBMIT(ALICE, .priority = 90);
	const struct job_entry *large = SUBMIT(BOB, .priority = 50, .exclusive = true);

	snprintf(expected, sizeof(expected), "keeping room for job %.8s", id_text(large->id).s);
	assert_true(says(why(w, SUBMIT(CAROL, .priority = 10)), expected));
}

static void element_in_its_backoff_keeps_room_from_a_lower_priority(void **state)
{
	struct world *w = world_with_workers(state, 1, 2);
	const struct job_step step = {
		.name = "a", .command = COMMAND, .retries = 1, .backoff_ms = MINUTE_MS};
	const struct job_array range = {.first = 1, .last = 9, .step = 1, .max_parallel = 2};
	AUTO_BUFFER steps = BUFFER_INIT(FRAME_MAX);

	assert_int_equal(job_steps_encode(&step, 1, &steps), OK);
	const struct id array =
		SUBMIT(ALICE, .priority = 90, .steps = buffer_bytes(&steps), .array = range)->id;
	const struct job_entry *low = SUBMIT(CAROL, .priority = 10);

	report_exit(w, find_job(w, job_array_element_id(array, 1)), 1);
	assert_int_equal(low->state, JOB_QUEUED);
}

/* Alice's two jobs fill her limit, and w0 has a free slot. Returns her job on w1. */
static const struct job_entry *run_alice_on_two_workers(struct world *w)
{
	add_worker(w, 0, 2, 2);
	set_limit(w, "default", LIMIT_RUNNING, 2);
	SUBMIT(ALICE, .priority = 90);
	const struct job_entry *filler = SUBMIT(BOB, .priority = 90);

	advance(w, SECOND);
	add_worker(w, 1, 1, 1);
	const struct job_entry *second = SUBMIT(ALICE, .priority = 90);

	report_exit(w, filler, 0);
	return second;
}

static void room_is_kept_if_a_window_claims_a_predecessors_place(void **state)
{
	struct world *w = empty_world(state);
	const struct job_entry *second = run_alice_on_two_workers(w);
	const struct window_request request = {.name = "power",
					       .fields = WINDOW_FIELD_START | WINDOW_FIELD_LENGTH |
							 WINDOW_FIELD_WORKERS,
					       .start_us = w->wall_us + SECOND / 10,
					       .length_us = 60 * (uint64_t)SECOND,
					       .workers = BYTES("\x91\xa2w1")};
	struct buffer body = BUFFER_INIT(FRAME_MAX);
	const uint64_t call =
		ask(w, RPC_WINDOW_CHANGE, 0, window_request_encode(&request, &body), &body);

	assert_int_equal(answer_of(w, call)->code, EXIT_OK);
	const struct job_entry *third = SUBMIT(ALICE, .priority = 90);

	SUBMIT(CAROL, .priority = 10);
	report_exit(w, second, 0);
	assert_true(job_state_is_assigned(third->state));
}

static void room_is_kept_if_another_job_claims_a_predecessors_place(void **state)
{
	struct world *w = empty_world(state);
	const struct job_entry *second = run_alice_on_two_workers(w);
	const struct job_entry *pinned = SUBMIT(BOB, .priority = 95, .constraints = ON_W1);
	const struct job_entry *third = SUBMIT(ALICE, .priority = 90);

	SUBMIT(CAROL, .priority = 10);
	report_exit(w, second, 0);
	assert_true(job_state_is_assigned(pinned->state));
	assert_true(job_state_is_assigned(third->state));
}

static void equal_exclusive_job_keeps_no_idle_worker(void **state)
{
	struct world *w = world_with_workers(state, 2, 2);

	set_limit(w, "default", LIMIT_CPU, 200);
	const struct job_entry *filler = SUBMIT(BOB, .exclusive = true, .constraints = ON_W0);

	SUBMIT(ALICE, .priority = 90, .exclusive = true);
	report_exit(w, filler, 0);
	assert_int_equal(SUBMIT(ALICE, .priority = 90, .exclusive = true)->state, JOB_QUEUED);
	assert_true(job_state_is_assigned(SUBMIT(CAROL, .priority = 10)->state));
}

static void why_asks_for_no_timeout_beside_a_successor(void **state)
{
	struct world *w = world_with_workers(state, 1, 4);

	set_limit(w, "default", LIMIT_RUNNING, 1);
	SUBMIT(ALICE, .priority = 90);
	SUBMIT(CAROL, .priority = 10);
	SUBMIT(ALICE, .priority = 90);
	assert_false(says(why(w, SUBMIT(CAROL, .priority = 10)), "--timeout"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		trace_test(equal_job_keeps_no_room),
		trace_test(larger_job_keeps_its_room),
		trace_test(element_in_its_backoff_keeps_room_from_a_lower_priority),
		trace_test(why_names_the_job_that_keeps_the_room),
		trace_test(room_is_kept_if_another_job_claims_a_predecessors_place),
		trace_test(room_is_kept_if_a_window_claims_a_predecessors_place),
		trace_test(equal_exclusive_job_keeps_no_idle_worker),
		trace_test(why_asks_for_no_timeout_beside_a_successor),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
