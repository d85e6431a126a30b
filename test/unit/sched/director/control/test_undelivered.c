/* An assignment whose worker disconnects while it is being committed. */
#include "sched/director/control/results/checkpoints.h"
#include "test/unit/sched/director_trace.h"

static struct world *world_with_undelivered_job(void **state)
{
	struct world *w = empty_world(state);

	connect_worker(w, "w1");
	advance(w, SECOND);
	w->store = STORE_SLOW;
	const uint64_t request = submit(w, (struct wanted){.on_lost = ON_LOST_FAIL});

	disconnect(w, "w1");
	world_release(w, STORE_GOOD);
	trace.job[trace.job_count++] = submitted_id(w, request);
	expect_trace(w, "w1 connected", "w1 disconnected", "job 1 executing on w1, attempt 1");
	return w;
}

static void restart_agent_without_attempts(struct world *w)
{
	world_cut(w, 0);
	w->worker[0].boot++;
	w->worker[0].count = 0;
	connect_worker(w, "w1");
	advance(w, LEASE_US);
}

static void job_runs_under_the_next_agent(void **state)
{
	struct world *w = world_with_undelivered_job(state);

	restart_agent_without_attempts(w);
	expect_trace(w, "w1 connected", "job 1 requeued", "job 1 executing on w1, attempt 2");
}

static void job_that_was_sent_later_is_lost(void **state)
{
	struct world *w = world_with_undelivered_job(state);

	connect_worker(w, "w1");
	restart_agent_without_attempts(w);
	assert_int_equal(w->worker[0].begun, 1);
	assert_non_null(strstr(trace.text, "job 1 failed"));
}

static void job_that_another_director_sent_is_lost(void **state)
{
	struct world *w = world_with_undelivered_job(state);

	world_lead(w, 1);
	connect_worker(w, "w1");
	disconnect(w, "w1");
	world_lead(w, 0);
	restart_agent_without_attempts(w);
	assert_int_equal(w->worker[0].begun, 1);
	assert_non_null(strstr(trace.text, "job 1 failed"));
}

static void job_whose_checkpoint_was_copied_is_lost(void **state)
{
	struct world *w =
		world_with_running_job(state, "w1", (struct wanted){.on_lost = ON_LOST_FAIL});
	struct director *d = w->director[w->leader];
	struct job_entry *entry = job_index_find(&d->jobs, trace.job[0]);

	entry->has_checkpoint = true; /* the test's workers lack the capability */
	disconnect(w, "w1");
	checkpoints_finish_task(d, &(struct copy_task){.copy.attempt = job_entry_attempt(entry)},
				&(struct copy_outcome){.state = COPY_LOST});
	advance(w, SECOND);
	restart_agent_without_attempts(w);
	assert_int_equal(w->worker[0].begun, 1);
	assert_non_null(strstr(trace.text, "job 1 failed"));
}

/* An inventory leaves out lost attempts. The worker reports them if they are assigned again. */
static void full_worker_is_asked_about_an_attempt_that_may_have_run(void **state)
{
	struct world *w =
		world_with_running_job(state, "w1", (struct wanted){.on_lost = ON_LOST_FAIL});

	w->worker[0].slots = 2;
	disconnect(w, "w1");
	connect_worker(w, "w1");
	submit_job(w, (struct wanted){.on_lost = ON_LOST_FAIL});
	advance(w, SECOND);
	assert_int_equal(w->worker[0].count, 2);
	disconnect(w, "w1");
	w->worker[0].spool_lost = true; /* it knows the attempts, but lists neither */
	w->worker[0].ordered = (struct attempt){0};
	w->worker[0].slots = 1;
	world_fail_over(w);
	connect_worker(w, "w1");
	advance(w, SECOND);
	assert_null(strstr(trace.text, "requeued"));
	assert_int_equal(w->worker[0].ordered.number, 1);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		trace_test(job_runs_under_the_next_agent),
		trace_test(job_that_was_sent_later_is_lost),
		trace_test(job_that_another_director_sent_is_lost),
		trace_test(job_whose_checkpoint_was_copied_is_lost),
		trace_test(full_worker_is_asked_about_an_attempt_that_may_have_run),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
