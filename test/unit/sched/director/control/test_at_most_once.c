/* An attempt that may have run is not requeued as if it had been refused. */
#include "sched/shared/api/workers.h"
#include "test/unit/sched/director_trace.h"

static void attempt_that_its_worker_can_no_longer_run_is_lost(void **state)
{
	struct world *w = empty_world(state);

	w->worker[0].can_hold = EXEC_CAP_MEMORY | EXEC_CAP_CPU | EXEC_CAP_PROCESSES;
	connect_worker(w, "w1");
	advance(w, SECOND);
	submit_job(w, (struct wanted){.on_lost = ON_LOST_FAIL, .memory = 1 << 20});
	assert_int_equal(w->worker[0].begun, 1);
	disconnect(w, "w1");
	w->worker[0].count = 0; /* its keeper was replaced by one that cannot limit memory */
	w->worker[0].can_hold = 0;
	world_fail_over(w);
	connect_worker(w, "w1");
	advance(w, SECOND);
	assert_null(strstr(trace.text, "requeued"));
	assert_non_null(strstr(trace.text, "job 1 failed"));
}

static void drain_waits_for_the_inventory(void **state)
{
	struct world *w = empty_world(state);
	struct worker_admin_request drain = {.action = WORKER_ACTION_DRAIN, .has_deadline = true};
	struct buffer body = BUFFER_INIT(FRAME_MAX);

	w->worker[0].boot += 2;
	connect_worker(w, "w1");
	advance(w, SECOND);
	submit_job(w, (struct wanted){.on_lost = ON_LOST_FAIL});
	disconnect(w, "w1");
	snprintf(drain.node, sizeof(drain.node), "%s", id_text(w->worker[0].id).s);
	ask(w, RPC_WORKER_ADMIN, 0, worker_admin_request_encode(&drain, &body), &body);
	w->worker[0].boot--; /* its data directory was restored */
	w->worker[0].count = 0;
	world_fail_over(w);
	connect_worker(w, "w1");
	advance(w, LEASE_US);
	assert_int_equal(w->ends, 0);
	assert_null(strstr(trace.text, "requeued"));
	assert_non_null(strstr(trace.text, "job 1 failed"));
}

static void refusal_of_a_later_agent_is_a_loss(void **state)
{
	struct world *w =
		world_with_running_job(state, "w1", (struct wanted){.on_lost = ON_LOST_FAIL});
	struct fake *worker = &w->worker[0];

	disconnect(w, "w1");
	worker->boot++;
	worker->count = 0;
	worker->whole = false; /* so that the inventory settles nothing */
	connect_worker(w, "w1");
	fake_report(w, worker, worker->ordered, REPORT_REFUSED, 0);
	advance(w, SECOND);
	assert_int_equal(worker->begun, 1);
	assert_non_null(strstr(trace.text, "job 1 failed"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		trace_test(attempt_that_its_worker_can_no_longer_run_is_lost),
		trace_test(drain_waits_for_the_inventory),
		trace_test(refusal_of_a_later_agent_is_a_loss),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
