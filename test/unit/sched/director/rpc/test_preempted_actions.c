/* Actions on a job while it is being preempted, and on an array with a preempted element. */
#include "test/unit/sched/director_queue.h"

/* Returns the job that takes the victim's room. */
static const struct job_entry *preempt(struct world *w, const struct job_entry *victim)
{
	mute_workers(w);
	const struct job_entry *urgent = SUBMIT(ALICE, .timeout_ms = HOUR_MS);

	assert_int_equal(victim->state, JOB_ABORTING);
	return urgent;
}

static void job_that_is_stopped_during_its_preemption_waits_for_resume(void **state)
{
	struct world *w = world_with_workers(state, 1, 1);
	const struct job_entry *job = SUBMIT(BOB, .preemptible = true);
	const struct job_entry *urgent = preempt(w, job);

	act_good(w, job->id, JOB_ACTION_STOP, "");
	act_good(w, job->id, JOB_ACTION_STOP, "");
	report_exit(w, job, 143);
	state_is(w, job->id, JOB_STOPPED, "job resume");
	assert_int_equal(urgent->state, JOB_EXECUTING);
}

static void job_that_is_resumed_during_its_preemption_is_queued(void **state)
{
	struct world *w = world_with_workers(state, 1, 1);
	const struct job_entry *job = SUBMIT(BOB, .preemptible = true);

	act_good(w, job->id, JOB_ACTION_STOP, "");
	preempt(w, job);
	act_good(w, job->id, JOB_ACTION_RESUME, "");
	report_exit(w, job, 143);
	state_is(w, job->id, JOB_QUEUED, "preempted");
}

static void job_that_is_aborted_during_its_preemption_ends(void **state)
{
	struct world *w = world_with_workers(state, 1, 1);
	const struct job_entry *job = SUBMIT(BOB, .preemptible = true);
	const struct job_entry *urgent = preempt(w, job);

	act_good(w, job->id, JOB_ACTION_ABORT, "");
	act_good(w, job->id, JOB_ACTION_ABORT, "");
	report_exit(w, job, 143);
	assert_int_equal(job->state, JOB_ABORTED);
	assert_int_equal(urgent->state, JOB_EXECUTING);
}

static void multi_node_job_can_be_aborted_but_not_stopped_during_its_preemption(void **state)
{
	struct world *w = world_with_workers(state, 2, 1);
	const struct job_entry *job = SUBMIT(BOB, .preemptible = true, .nodes = 2);
	const struct job_entry *urgent = preempt(w, job);

	act_refused(w, job->id, JOB_ACTION_STOP, "", "can only be aborted");
	act_good(w, job->id, JOB_ACTION_ABORT, "");
	report_exit(w, job->next_step->next_step, 143);
	report_exit(w, job->next_step, 143);
	assert_int_equal(job->state, JOB_ABORTED);
	assert_int_equal(urgent->state, JOB_EXECUTING);
}

static const struct job_entry *first_element(const struct world *w, struct id array)
{
	return find_job(w, job_array_element_id(array, 1));
}

static void preempted_element_waits_while_its_array_is_stopped(void **state)
{
	struct world *w = world_with_workers(state, 1, 1);
	const struct id array =
		SUBMIT(BOB, .preemptible = true, .array = {.first = 1, .last = 1, .step = 1})->id;
	const struct job_entry *element = first_element(w, array);
	const struct job_entry *urgent = preempt(w, element);

	report_exit(w, element, 143);
	act_good(w, array, JOB_ACTION_STOP, "");
	report_exit(w, urgent, 0);
	assert_int_equal(element->state, JOB_QUEUED);
	assert_true(says(why(w, element), "its array is stopped: witan job resume"));

	world_fail_over(w);
	world_connect(w, 0);
	advance(w, 10 * (uint64_t)SECOND);
	assert_int_equal(first_element(w, array)->state, JOB_QUEUED);
	act_good(w, array, JOB_ACTION_RESUME, "");
	assert_int_equal(first_element(w, array)->state, JOB_EXECUTING);
}

static void multi_node_element_of_a_stopped_array_waits_and_can_be_cancelled(void **state)
{
	struct world *w = world_with_workers(state, 2, 1);
	const struct job_entry *array = SUBMIT(BOB, .preemptible = true, .nodes = 2,
					       .array = {.first = 1, .last = 2, .step = 1});
	const struct job_entry *element = first_element(w, array->id);
	const struct job_entry *urgent = preempt(w, element);

	act_good(w, array->id, JOB_ACTION_STOP, "");
	report_exit(w, element->next_step->next_step, 143);
	report_exit(w, element->next_step, 143);
	report_exit(w, urgent, 0);
	assert_int_equal(element->state, JOB_QUEUED);
	assert_int_equal(answer_of(w, cancel(w, array->id))->code, EXIT_OK);
	assert_int_equal(array->state, JOB_CANCELLED);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		trace_test(job_that_is_stopped_during_its_preemption_waits_for_resume),
		trace_test(job_that_is_resumed_during_its_preemption_is_queued),
		trace_test(job_that_is_aborted_during_its_preemption_ends),
		trace_test(multi_node_job_can_be_aborted_but_not_stopped_during_its_preemption),
		trace_test(preempted_element_waits_while_its_array_is_stopped),
		trace_test(multi_node_element_of_a_stopped_array_waits_and_can_be_cancelled),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
