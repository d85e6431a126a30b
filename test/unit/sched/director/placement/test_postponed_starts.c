/* Jobs that wait for preemptible ones to exit. */
#include "test/unit/sched/director_queue.h"

static void urgent_job_takes_no_room_that_was_made_for_another(void **state)
{
	struct world *w = world_with_workers(state, 1, 1);
	const struct job_entry *victim = SUBMIT(ALICE, .preemptible = true);

	mute_workers(w);
	const struct job_entry *job = SUBMIT(BOB, .timeout_ms = MINUTE_MS);
	const struct job_entry *urgent = SUBMIT(CAROL, .priority = 90, .timeout_ms = MINUTE_MS);

	assert_true(says(why(w, job), "it starts once preemptible jobs have exited"));
	assert_true(says(why(w, urgent), "it holds a reservation"));
	report_exit(w, victim, 143);
	assert_int_equal(job->state, JOB_EXECUTING);
	assert_int_equal(urgent->state, JOB_QUEUED);
}

static void why_names_the_job_whose_victims_are_exiting(void **state)
{
	struct world *w = world_with_workers(state, 1, 2);
	char expected[64];

	SUBMIT(ALICE, .preemptible = true);
	mute_workers(w);
	const struct job_entry *job = SUBMIT(BOB, .timeout_ms = MINUTE_MS, .exclusive = true);
	const struct job_entry *urgent = SUBMIT(CAROL, .priority = 90, .timeout_ms = MINUTE_MS);
	const struct job_entry *other = SUBMIT(CAROL, .timeout_ms = MINUTE_MS);

	snprintf(expected, sizeof(expected), "keeping room for job %.8s", id_text(job->id).s);
	assert_true(says(why(w, urgent), expected));
	assert_true(says(why(w, other), expected));
	assert_false(says(why(w, job), "keeping room"));
}

static void why_says_whom_a_preemptible_reservation_binds(void **state)
{
	struct world *w = world_with_workers(state, 1, 1);

	SUBMIT(BOB, .timeout_ms = MINUTE_MS);
	const struct job_entry *job = SUBMIT(ALICE, .preemptible = true);

	assert_true(says(why(w, job), "it holds a reservation among preemptible jobs"));
}

static void room_of_a_cancelled_job_goes_to_the_first_in_line(void **state)
{
	struct world *w = world_with_workers(state, 1, 1);
	const struct job_entry *victim = SUBMIT(ALICE, .preemptible = true);

	mute_workers(w);
	const struct job_entry *job = SUBMIT(BOB, .timeout_ms = MINUTE_MS);
	const struct job_entry *alike = SUBMIT(BOB, .timeout_ms = MINUTE_MS);
	const struct job_entry *urgent = SUBMIT(CAROL, .priority = 90);

	assert_int_equal(answer_of(w, cancel(w, job->id))->code, EXIT_OK);
	report_exit(w, victim, 143);
	assert_int_equal(urgent->state, JOB_EXECUTING);
	assert_int_equal(alike->state, JOB_QUEUED);
}

static void job_is_planned_again_if_its_worker_is_drained(void **state)
{
	struct world *w = world_with_workers(state, 2, 1);

	SUBMIT(ALICE, .preemptible = true, .constraints = ON_W0);
	const struct job_entry *other = SUBMIT(ALICE, .constraints = ON_W1);

	w->worker[0].mute = true;
	const struct job_entry *job = SUBMIT(BOB, .timeout_ms = MINUTE_MS);

	assert_int_equal(decide(w, "drain", "w0")->code, EXIT_OK);
	report_exit(w, other, 0);
	assert_int_equal(job->state, JOB_EXECUTING);
	assert_true(id_equal(job->worker_id, w->worker[1].id));
}

static void job_stays_on_the_worker_where_it_has_preempted(void **state)
{
	struct world *w = world_with_workers(state, 2, 1);
	const struct job_entry *victim = SUBMIT(ALICE, .preemptible = true, .constraints = ON_W0);
	const struct job_entry *other = SUBMIT(ALICE, .constraints = ON_W1);

	w->worker[0].mute = true;
	const struct job_entry *job = SUBMIT(BOB, .timeout_ms = MINUTE_MS);

	assert_true(says(why(w, job), "room is being made for it on w0"));
	report_exit(w, other, 0);
	assert_int_equal(job->state, JOB_QUEUED);
	assert_false(says(why(w, job), "waiting for its turn"));
	assert_true(says(why(w, job), "room is being made for it on w0"));
	report_exit(w, victim, 143);
	assert_true(id_equal(job->worker_id, w->worker[0].id));
}

static void lowered_limit_applies_to_a_job_that_has_preempted(void **state)
{
	struct world *w = world_with_workers(state, 1, 1);
	const struct job_entry *victim = SUBMIT(ALICE, .preemptible = true);

	mute_workers(w);
	const struct job_entry *job = SUBMIT(BOB, .timeout_ms = MINUTE_MS);

	set_limit(w, "1001", LIMIT_RUNNING, 0);
	report_exit(w, victim, 143);
	assert_int_equal(job->state, JOB_QUEUED);
}

static void element_with_parallel_steps_keeps_the_room_that_was_made_for_it(void **state)
{
	struct world *w = world_with_workers(state, 1, 2);
	const struct job_entry *victims[] = {SUBMIT(ALICE, .preemptible = true),
					     SUBMIT(ALICE, .preemptible = true)};
	const struct job_step steps[] = {{.name = "a", .command = COMMAND},
					 {.name = "b", .command = COMMAND, .with_previous = true}};
	AUTO_BUFFER encoded = BUFFER_INIT(JOB_TEXT_MAX);

	assert_int_equal(job_steps_encode(steps, 2, &encoded), OK);
	mute_workers(w);
	const struct job_entry *array = SUBMIT(BOB, .steps = buffer_bytes(&encoded),
					       .array = {.first = 1, .last = 9, .step = 1});
	const struct job_entry *urgent = SUBMIT(CAROL, .priority = 90);

	report_exit(w, victims[0], 143);
	report_exit(w, victims[1], 143);
	assert_int_equal(urgent->state, JOB_QUEUED);
	const struct job_entry *element = find_job(w, job_array_element_id(array->id, 1));

	assert_int_equal(element->next_step->state, JOB_EXECUTING);
	assert_int_equal(element->next_step->next_step->state, JOB_EXECUTING);
	assert_null(find_job(w, job_array_element_id(array->id, 2)));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		trace_test(urgent_job_takes_no_room_that_was_made_for_another),
		trace_test(why_names_the_job_whose_victims_are_exiting),
		trace_test(why_says_whom_a_preemptible_reservation_binds),
		trace_test(room_of_a_cancelled_job_goes_to_the_first_in_line),
		trace_test(job_is_planned_again_if_its_worker_is_drained),
		trace_test(job_stays_on_the_worker_where_it_has_preempted),
		trace_test(lowered_limit_applies_to_a_job_that_has_preempted),
		trace_test(element_with_parallel_steps_keeps_the_room_that_was_made_for_it),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
