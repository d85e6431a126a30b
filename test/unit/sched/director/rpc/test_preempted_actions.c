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

int main(void)
{
	const struct CMUnitTest tests[] = {
		trace_test(job_that_is_stopped_during_its_preemption_waits_for_resume),
		trace_test(job_that_is_resumed_during_its_preemption_is_queued),
		trace_test(job_that_is_aborted_during_its_preemption_ends),
		trace_test(multi_node_job_can_be_aborted_but_not_stopped_during_its_preemption),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
