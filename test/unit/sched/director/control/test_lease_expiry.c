/* What happens to a running job when its worker is cut off. */
#include "test/unit/sched/director_trace.h"

static const struct wanted restartable = {.on_lost = ON_LOST_RESTART};

static void expired_lease_requeues_job(void **state)
{
	struct world *w = world_with_running_job(state, "w1", restartable);

	disconnect(w, "w1");
	advance(w, LEASE_US * 2);
	expect_trace(w, "w1 disconnected", "w1 lease expired", "job 1 requeued");
}

static void job_moves_only_after_the_lease_has_expired(void **state)
{
	struct world *w = world_with_running_job(state, "w1", restartable);

	connect_worker(w, "w2");
	disconnect(w, "w1");
	advance(w, LEASE_US);
	expect_trace(w, "w2 connected", "w1 disconnected");
	advance(w, LEASE_US);
	expect_trace(w, "w1 lease expired", "job 1 requeued", "job 1 executing on w2, attempt 2");
}

static void short_outage_leaves_job_running(void **state)
{
	struct world *w = world_with_running_job(state, "w1", restartable);

	disconnect(w, "w1");
	advance(w, LEASE_US / 2);
	connect_worker(w, "w1");
	advance(w, LEASE_US * 2);
	exit_job(w, 1, "w1", 0);
	expect_trace(w, "w1 disconnected", "w1 connected", "job 1 done");
}

static void held_job_waits_for_its_worker(void **state)
{
	struct world *w =
		world_with_running_job(state, "w1", (struct wanted){.on_lost = ON_LOST_HOLD});

	connect_worker(w, "w2");
	disconnect(w, "w1");
	advance(w, LEASE_US * 2);
	expect_trace(w, "w2 connected", "w1 disconnected", "w1 lease expired");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		trace_test(expired_lease_requeues_job),
		trace_test(job_moves_only_after_the_lease_has_expired),
		trace_test(short_outage_leaves_job_running),
		trace_test(held_job_waits_for_its_worker),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
