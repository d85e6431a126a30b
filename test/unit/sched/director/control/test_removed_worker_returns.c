/* What happens to a job with on_lost = hold when its worker is removed and registers again. */
#include "test/unit/sched/director_trace.h"

static struct world *world_with_held_job(void **state)
{
	struct world *w = empty_world(state);

	connect_worker(w, "w1");
	trace.job[trace.job_count++] = three_steps(w, ON_LOST_HOLD);
	advance(w, SECOND);
	state_is(w, trace.job[0], JOB_EXECUTING, "");
	return w;
}

static void ask_about_worker(struct world *w, const char *action)
{
	const struct heard_answer *answer = decide(w, action, id_text(w->worker[0].id).s);

	assert_string_equal(answer->why, "");
	assert_int_equal(answer->code, EXIT_OK);
}

static void cut_off_and_remove_worker(struct world *w)
{
	disconnect(w, "w1");
	world_pass(w, LEASE_US * 2);
	ask_about_worker(w, "remove");
}

/* The job is in state `before` when its worker returns with an empty inventory. */
static void expect_loss(struct world *w, enum job_state before, enum job_state after)
{
	cut_off_and_remove_worker(w);
	state_is(w, trace.job[0], before, "");
	w->worker[0].count = 0;
	w->worker[0].boot++;
	w->worker[0].mute = false;
	connect_worker(w, "w1");
	state_is(w, trace.job[0], after, "");
}

static void running_job_fails_if_the_worker_has_lost_it(void **state)
{
	struct world *w = world_with_held_job(state);

	expect_loss(w, JOB_EXECUTING, JOB_FAILED);
}

static void stopping_job_fails_if_the_worker_has_lost_it(void **state)
{
	struct world *w = world_with_held_job(state);

	act_good(w, trace.job[0], JOB_ACTION_STOP, "");
	expect_loss(w, JOB_STOPPING, JOB_FAILED);
}

static void abort_completes_if_the_worker_has_lost_the_job(void **state)
{
	struct world *w = world_with_held_job(state);

	w->worker[0].mute = true;
	act_good(w, trace.job[0], JOB_ACTION_ABORT, "");
	expect_loss(w, JOB_ABORTING, JOB_ABORTED);
}

static void cancel_completes_if_the_worker_has_lost_the_job(void **state)
{
	struct world *w = world_with_held_job(state);

	w->worker[0].mute = true;
	assert_int_equal(answer_of(w, cancel(w, trace.job[0]))->code, EXIT_OK);
	expect_loss(w, JOB_CANCELLING, JOB_CANCELLED);
}

static struct world *world_with_stale_stopping_job(void **state)
{
	struct world *w = world_with_held_job(state);

	act_good(w, trace.job[0], JOB_ACTION_STOP, "");
	cut_off_and_remove_worker(w);
	connect_worker(w, "w1");
	return w;
}

static void result_of_a_stopping_job_waits_for_restore(void **state)
{
	struct world *w = world_with_stale_stopping_job(state);

	end_job(w, 0, trace.job[0], 0);
	state_is(w, trace.job[0], JOB_STOPPING, "");
	assert_true(look(w, trace.job[0]).unknown);
	ask_about_worker(w, "restore");
	end_job(w, 0, trace.job[0], 0);
	state_is(w, trace.job[0], JOB_STOPPED, "stopped before step");
}

static void discard_ends_a_stopping_job(void **state)
{
	struct world *w = world_with_stale_stopping_job(state);

	ask_about_worker(w, "discard");
	state_is(w, trace.job[0], JOB_FAILED, "discarded by an operator");
	assert_int_equal(w->worker[0].count, 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		trace_test(running_job_fails_if_the_worker_has_lost_it),
		trace_test(stopping_job_fails_if_the_worker_has_lost_it),
		trace_test(abort_completes_if_the_worker_has_lost_the_job),
		trace_test(cancel_completes_if_the_worker_has_lost_the_job),
		trace_test(result_of_a_stopping_job_waits_for_restore),
		trace_test(discard_ends_a_stopping_job),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
