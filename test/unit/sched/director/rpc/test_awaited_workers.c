/* Requests that reach a new director before its workers do. */
#include "test/unit/sched/director_trace.h"

/* Job 1 runs on w1, which has not reached the new director. */
static struct world *world_after_failover(void **state)
{
	struct world *w = world_with_running_job(state, "w1", (struct wanted){0});

	disconnect(w, "w1");
	world_fail_over(w);
	return w;
}

static int abort_job(struct world *w)
{
	return act(w, trace.job[0], JOB_ACTION_ABORT, "")->code;
}

static int plan_job(struct world *w)
{
	const struct submit_request request = {.spec.command = BYTES("\x91\xa4true")};
	struct buffer arguments;

	buffer_init(&arguments, JOB_TEXT_MAX);
	const enum err err = submit_request_encode(&request, &arguments);

	return answer_of(w, ask(w, RPC_PLAN, 1000, err, &arguments))->code;
}

static void requests_are_repeated_until_the_worker_attaches(void **state)
{
	struct world *w = world_after_failover(state);

	assert_int_equal(abort_job(w), EXIT_NO_DIRECTOR);
	assert_int_equal(plan_job(w), EXIT_NO_DIRECTOR);
	connect_worker(w, "w1");
	assert_int_equal(abort_job(w), EXIT_OK);
	assert_int_equal(plan_job(w), EXIT_OK);
}

static void idle_worker_is_not_removed_before_it_attaches(void **state)
{
	struct world *w = empty_world(state);

	connect_worker(w, "w1");
	disconnect(w, "w1");
	world_fail_over(w);
	assert_int_equal(decide(w, "remove", id_text(w->worker[0].id).s)->code, EXIT_NO_DIRECTOR);
	connect_worker(w, "w1");
	assert_int_equal(decide(w, "remove", id_text(w->worker[0].id).s)->code, EXIT_ERROR);
}

static void wait_ends_after_three_seconds(void **state)
{
	struct world *w = world_after_failover(state);

	advance(w, 3 * (uint64_t)SECOND);
	assert_int_equal(abort_job(w), EXIT_ERROR);
	assert_int_equal(plan_job(w), EXIT_OK);
}

static void dead_worker_is_not_awaited(void **state)
{
	struct world *w = world_after_failover(state);

	world_member(w, 0, MEMBER_DEAD);
	assert_int_equal(abort_job(w), EXIT_ERROR);
	assert_int_equal(plan_job(w), EXIT_OK);
}

static void multi_node_job_waits_for_the_addresses_of_its_workers(void **state)
{
	const struct submit_request request = {
		.spec = {.command = BYTES("\x91\xa4true"), .nodes = 2}};
	struct world *w = empty_world(state);
	struct buffer arguments;

	connect_worker(w, "w1");
	connect_worker(w, "w2");
	world_member(w, 0, MEMBER_ALIVE);
	buffer_init(&arguments, JOB_TEXT_MAX);
	const enum err err = submit_request_encode(&request, &arguments);
	const struct id job = submitted_id(w, ask(w, RPC_SUBMIT, 1000, err, &arguments));

	assert_int_equal(look(w, job).state, JOB_QUEUED);
	world_member(w, 1, MEMBER_ALIVE);
	assert_int_equal(look(w, job).state, JOB_EXECUTING);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		trace_test(requests_are_repeated_until_the_worker_attaches),
		trace_test(idle_worker_is_not_removed_before_it_attaches),
		trace_test(wait_ends_after_three_seconds),
		trace_test(dead_worker_is_not_awaited),
		trace_test(multi_node_job_waits_for_the_addresses_of_its_workers),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
