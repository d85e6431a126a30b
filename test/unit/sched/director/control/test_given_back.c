/* A multi-node job waits for a task that its worker has given back unstarted. */
#include "test/unit/sched/director_trace.h"

static struct world *world_with_workers(void **state)
{
	struct world *w = empty_world(state);

	for (int i = 0; i < 2; i++) {
		world_member(w, i, MEMBER_ALIVE);
		world_connect(w, i);
	}
	return w;
}

static void submit_gang(struct world *w, enum on_lost on_lost)
{
	const struct submit_request request = {
		.spec = {.command = BYTES("\x91\xa4true"), .nodes = 2, .on_lost = on_lost}};
	struct buffer body;

	buffer_init(&body, FRAME_MAX);
	const enum err err = submit_request_encode(&request, &body);

	trace.job[trace.job_count++] = submitted_id(w, ask(w, RPC_SUBMIT, 1000, err, &body));
}

static const struct job_entry *the_job(const struct world *w)
{
	return job_index_find(&w->director[w->leader]->jobs, trace.job[0]);
}

static void give_back(struct world *w, struct fake *f, int32_t code)
{
	f->begun--;
	fake_report(w, f, f->ordered, REPORT_REFUSED, code);
	world_pump(w);
	assert_int_equal(f->count, 0);
}

static void stop_and_give_back(struct world *w, int i)
{
	w->worker[i].slots = 0;
	fake_attach(w, &w->worker[i]);
	world_pump(w);
	give_back(w, &w->worker[i], REFUSAL_WORKER_FAULT);
	world_cut(w, i);
}

static void start_agent(struct world *w, int i)
{
	w->worker[i].boot++;
	w->worker[i].slots = 1;
	world_connect(w, i);
}

/* The agent on w1 has stopped as its task arrived. */
static struct world *world_with_waiting_task(void **state, enum on_lost on_lost)
{
	struct world *w = world_with_workers(state);

	submit_gang(w, on_lost);
	stop_and_give_back(w, 0);
	advance(w, SECOND);
	assert_int_equal(the_job(w)->state, JOB_EXECUTING);
	return w;
}

static void expect_one_run(struct world *w)
{
	advance(w, 2 * LEASE_US);
	for (int i = 0; i < 2; i++) {
		assert_int_equal(w->worker[i].begun, 1);
		exit_job(w, 1, i == 0 ? "w1" : "w2", 0);
	}
	assert_int_equal(the_job(w)->state, JOB_DONE);
	assert_int_equal(the_job(w)->attempt, 1);
}

static void task_starts_when_its_agent_is_back(void **state)
{
	struct world *w = world_with_waiting_task(state, ON_LOST_RESTART);

	start_agent(w, 0);
	expect_one_run(w);
}

/* The worker does not attach again for that, so it still has its slots. */
static void task_waits_for_an_agent_that_announced_its_restart(void **state)
{
	struct world *w = world_with_workers(state);
	struct fake *f = &w->worker[0];
	struct buffer body;

	w->director[w->leader]->config.restart_grace_ms = 9 * LEASE_MS;
	submit_gang(w, ON_LOST_RESTART);
	const struct lease_request request = {
		.node = f->id, .sent_us = w->now_us, .restarting = true};

	buffer_init(&body, FRAME_MAX);
	fake_say(w, f, FRAME_LEASE_REQUEST, lease_request_encode(&request, &body), &body);
	give_back(w, f, REFUSAL_WORKER_FAULT);
	world_cut(w, 0);
	advance(w, SECOND);
	start_agent(w, 0);
	expect_one_run(w);
}

static void new_director_knows_that_the_task_has_not_started(void **state)
{
	struct world *w = world_with_waiting_task(state, ON_LOST_FAIL);

	world_fail_over(w);
	connect_worker(w, "w2");
	start_agent(w, 0);
	expect_one_run(w);
}

static void restarted_agent_gets_the_secrets_again(void **state)
{
	struct world *w = world_with_workers(state);

	submit_gang(w, ON_LOST_FAIL);
	start_agent(w, 0);
	give_back(w, &w->worker[0], REFUSAL_UNSTARTED);
	expect_one_run(w);
}

static void delayed_refusal_does_not_end_the_task(void **state)
{
	struct world *w = world_with_waiting_task(state, ON_LOST_RESTART);
	struct fake stopped_agent = w->worker[0];

	start_agent(w, 0);
	stopped_agent.connected = true;
	fake_report(w, &stopped_agent, stopped_agent.ordered, REPORT_REFUSED, REFUSAL_WORKER_FAULT);
	expect_one_run(w);
}

static void task_that_was_sent_again_can_be_lost(void **state)
{
	struct world *w = world_with_waiting_task(state, ON_LOST_FAIL);

	start_agent(w, 0);
	w->worker[0].count = 0;
	start_agent(w, 0);
	assert_int_equal(the_job(w)->state, JOB_FAILED);
	assert_int_equal(w->worker[0].begun, 1);
}

/* The agent exited before it had removed the assignment. The next would start it with a lease. */
static void task_that_is_still_in_the_spool_is_stopped(void **state)
{
	struct world *w = world_with_waiting_task(state, ON_LOST_RESTART);
	struct fake *f = &w->worker[0];
	const struct attempt task = f->ordered;

	f->held[f->count++] = (struct held_attempt){task, HELD_ACCEPTED};
	w->store = STORE_SLOW;
	f->leases = 0;
	start_agent(w, 0);
	fake_ask(w, f);
	world_pump(w);
	assert_int_equal(f->leases, 0);
	world_release(w, STORE_GOOD);
	assert_null(fake_find(f, task));
	advance(w, 2 * SECOND);
	assert_int_equal(the_job(w)->attempt, 2);
}

static void task_waits_for_each_restart(void **state)
{
	struct world *w = world_with_waiting_task(state, ON_LOST_FAIL);

	for (int i = 0; i < 3; i++) {
		start_agent(w, 0);
		stop_and_give_back(w, 0);
		advance(w, SECOND);
		assert_int_equal(the_job(w)->state, JOB_EXECUTING);
	}
	start_agent(w, 0);
	expect_one_run(w);
}

static void task_does_not_wait_again_for_a_fault(void **state)
{
	struct world *w = world_with_waiting_task(state, ON_LOST_FAIL);

	start_agent(w, 0);
	give_back(w, &w->worker[0], REFUSAL_WORKER_FAULT);
	assert_int_equal(the_job(w)->state, JOB_FAILED);
}

static void wait_ends_if_the_agent_stays_away(void **state)
{
	struct world *w = world_with_waiting_task(state, ON_LOST_HOLD);

	world_fail_over(w);
	connect_worker(w, "w2");
	advance(w, LEASE_US);
	assert_int_equal(the_job(w)->state, JOB_FAILED);
	assert_int_equal(w->worker[1].count, 0);
}

static void cancellation_does_not_wait_for_the_agent(void **state)
{
	struct world *w = world_with_waiting_task(state, ON_LOST_FAIL);

	cancel(w, trace.job[0]);
	advance(w, SECOND);
	assert_int_equal(the_job(w)->state, JOB_CANCELLED);
}

static void failure_during_the_wait_costs_no_retry(void **state)
{
	struct world *w = world_with_waiting_task(state, ON_LOST_RESTART);

	exit_job(w, 1, "w2", 1);
	advance(w, SECOND);
	assert_int_equal(the_job(w)->state, JOB_QUEUED);
}

static void job_is_queued_if_all_tasks_are_given_back(void **state)
{
	struct world *w = world_with_waiting_task(state, ON_LOST_FAIL);

	stop_and_give_back(w, 1);
	advance(w, SECOND);
	assert_int_equal(the_job(w)->state, JOB_QUEUED);
}

static void job_that_may_restart_does_not_wait_for_a_faulty_worker(void **state)
{
	struct world *w = world_with_workers(state);

	submit_gang(w, ON_LOST_RESTART);
	give_back(w, &w->worker[0], REFUSAL_WORKER_FAULT);
	assert_int_equal(the_job(w)->state, JOB_QUEUED);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		trace_test(task_starts_when_its_agent_is_back),
		trace_test(task_waits_for_an_agent_that_announced_its_restart),
		trace_test(new_director_knows_that_the_task_has_not_started),
		trace_test(restarted_agent_gets_the_secrets_again),
		trace_test(delayed_refusal_does_not_end_the_task),
		trace_test(task_that_was_sent_again_can_be_lost),
		trace_test(task_that_is_still_in_the_spool_is_stopped),
		trace_test(task_waits_for_each_restart),
		trace_test(task_does_not_wait_again_for_a_fault),
		trace_test(wait_ends_if_the_agent_stays_away),
		trace_test(cancellation_does_not_wait_for_the_agent),
		trace_test(failure_during_the_wait_costs_no_retry),
		trace_test(job_is_queued_if_all_tasks_are_given_back),
		trace_test(job_that_may_restart_does_not_wait_for_a_faulty_worker),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
