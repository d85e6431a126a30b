/* What arrives while a change to the same job or worker is being committed is not lost. */
#include "test/unit/sched/director_trace.h"

/* The worker would repeat it, but its agent may exit first. */
static void refusal_waits_for_the_commit(void **state)
{
	struct world *w = empty_world(state);
	struct fake *f = &w->worker[0];

	connect_worker(w, "w1");
	submit_job(w, (struct wanted){.on_lost = ON_LOST_FAIL});
	f->mute = true;
	w->store = STORE_SLOW;
	cancel(w, trace.job[0]);
	fake_report(w, f, f->ordered, REPORT_REFUSED, REFUSAL_WORKER_FAULT);
	world_pump(w);
	world_release(w, STORE_GOOD);
	assert_int_equal(look(w, trace.job[0]).state, JOB_CANCELLED);
	assert_int_equal(f->count, 0);
}

static void drain_that_follows_a_removal_keeps_jobs_away(void **state)
{
	struct world *w = empty_world(state);
	const struct id_text node = id_text(w->worker[0].id);

	connect_worker(w, "w1");
	disconnect(w, "w1");
	advance(w, 2 * LEASE_US);
	w->store = STORE_SLOW;
	const struct heard_answer *removal = decide(w, "remove", node.s);
	const struct heard_answer *drain = decide(w, "drain", node.s);

	world_release(w, STORE_GOOD);
	assert_true(removal->came && removal->code == EXIT_OK);
	assert_true(drain->came && drain->code == EXIT_OK);
	connect_worker(w, "w1");
	submit_job(w, (struct wanted){0});
	assert_int_equal(look(w, trace.job[0]).state, JOB_QUEUED);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		trace_test(refusal_waits_for_the_commit),
		trace_test(drain_that_follows_a_removal_keeps_jobs_away),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
