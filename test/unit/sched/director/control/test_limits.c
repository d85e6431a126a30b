/* Owners' limits across failed commits and a change of director. */
#include "sched/shared/api/limits.h"
#include "test/unit/sched/director_trace.h"

static void set_default(struct world *w, enum limit_kind kind, uint64_t value)
{
	struct limit_set_request request = {.owner = "default", .change = owner_limits_empty()};
	struct buffer arguments;

	request.change.values[kind] = value;
	buffer_init(&arguments, FRAME_MAX);
	ask(w, RPC_LIMIT_SET, 0, limit_set_request_encode(&request, &arguments), &arguments);
}

static double use_s(const struct world *w)
{
	const struct owner_table *table = &w->director[w->leader]->jobs.fair_queue.owners;

	return fair_share_use_s(&table->share, &owner_table_get(table, "uid:1000")->share);
}

static void limit_that_was_not_committed_is_undone(void **state)
{
	struct world *w = empty_world(state);

	w->store = STORE_FORGETS;
	set_default(w, LIMIT_RUNNING, 0);
	w->store = STORE_GOOD;
	advance(w, 2 * SECOND);
	connect_worker(w, "w1");
	advance(w, SECOND);
	trace.text[0] = '\0';
	submit_job(w, (struct wanted){0});
	expect_trace(w, "job 1 executing on w1, attempt 1");
}

static void new_director_counts_running_jobs(void **state)
{
	struct world *w = world_with_running_job(state, "w1", (struct wanted){0});

	set_default(w, LIMIT_RUNNING, 1);
	submit_job(w, (struct wanted){0});
	world_fail_over(w);
	advance(w, 2 * SECOND);
	state_is(w, trace.job[1], JOB_QUEUED, "uid 1000 is at the limit running=1, with 1 running");
	trace.text[0] = '\0';
	set_default(w, LIMIT_RUNNING, 2);
	expect_trace(w, "job 2 executing on w1, attempt 1");
}

static void use_survives_a_failover_until_fair_share_is_off(void **state)
{
	struct world *w = world_with_running_job(state, "w1", (struct wanted){0});

	set_default(w, LIMIT_FAIR_SHARE, 1);
	advance(w, 100 * SECOND);
	exit_job(w, 1, "w1", 0);
	advance(w, 61 * SECOND);
	const double before_s = use_s(w);
	assert_true(before_s > 10);
	world_fail_over(w);
	assert_float_equal(use_s(w), before_s, 0.1);

	set_default(w, LIMIT_FAIR_SHARE, 0);
	advance(w, SECOND);
	set_default(w, LIMIT_FAIR_SHARE, 1);
	assert_float_equal(use_s(w), 0, 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		trace_test(limit_that_was_not_committed_is_undone),
		trace_test(new_director_counts_running_jobs),
		trace_test(use_survives_a_failover_until_fair_share_is_off),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
