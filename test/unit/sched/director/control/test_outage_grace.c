/* How long an attempt survives without a director, and how long the director waits for it. */
#include "sched/director/control/workers/lease_history.h"
#include "test/unit/sched/director_outage.h"

#define YEAR_US (UINT64_C(365) * 86400 * SECOND)

static uint64_t granted_us(const struct world *w)
{
	return w->worker[0].grace_ms * UINT64_C(1000);
}

static void young_job_has_only_the_lease_and_costs_no_write(void **state)
{
	struct world *w = world_with_outage_settings(state);
	const uint32_t commits = w->commits;

	advance(w, LEASE_US / 4);
	assert_int_equal(granted_us(w), 0);
	assert_int_equal(w->commits, commits);
	disconnect(w, "w1");
	expect_loss_after(w, LEASE_US);
}

static void grace_follows_the_age_and_the_director_waits_as_long(void **state)
{
	struct world *w = world_with_outage_settings(state);

	advance(w, 5 * LEASE_US);
	assert_in_range(granted_us(w), 5 * LEASE_US, 6 * LEASE_US);
	disconnect(w, "w1");
	expect_loss_after(w, granted_us(w));
}

static void grace_and_writes_stop_at_the_setting(void **state)
{
	struct world *w = world_with_outage_settings(state);

	advance(w, GRACE_US);
	const uint32_t commits = w->commits;

	advance(w, 3 * GRACE_US);
	assert_int_equal(granted_us(w), GRACE_US);
	/* Only the record `served` is still written. */
	assert_in_range(w->commits - commits, 0, 3 * GRACE_US / SERVED_INTERVAL_US);
}

static void young_job_moves_before_an_old_one_on_the_same_worker(void **state)
{
	struct world *w = world_with_outage_settings(state);

	advance(w, GRACE_US);
	submit_job(w, (struct wanted){.on_lost = ON_LOST_RESTART});
	disconnect(w, "w1");
	advance(w, 2 * LEASE_US);
	expect_trace(w, "job 2 executing on w1, attempt 1", "w1 disconnected", "w1 lease expired",
		     "job 2 requeued");
}

static void young_step_does_not_discard_the_work_of_an_old_sibling(void **state)
{
	const struct job_step steps[] = {{.name = "a"}, {.name = "b", .with_previous = true}};
	struct world *w = world_with_outage_settings(state);
	const struct id job = submitted_id(w, hand_in(w, (struct plan){.step = steps, .steps = 2}));
	struct fake *worker = &w->worker[0];

	advance(w, GRACE_US);
	exit_job(w, 1, "w1", 0); /* b gets its slot */
	assert_int_equal(worker->held[1].attempt.step, 1);
	world_cut(w, 0);
	world_pass(w, 3 * LEASE_US);
	worker->count = 1; /* the keeper has killed b */
	connect_worker(w, "w1");
	advance(w, SECOND);
	end_job(w, 0, job, 0);
	end_job(w, 0, job, 0);
	state_is(w, job, JOB_DONE, "");
}

static void wait_does_not_grow_with_the_grace_of_other_workers(void **state)
{
	struct world *w = world_with_outage_settings(state);

	advance(w, 3 * LEASE_US);
	disconnect(w, "w1");
	w->worker[1].slots = 1;
	connect_worker(w, "w2");
	submit_job(w, (struct wanted){.on_lost = ON_LOST_RESTART});
	expect_loss_after(w, granted_us(w));
}

static void grace_is_granted_only_once_it_is_committed(void **state)
{
	struct world *w = world_with_outage_settings(state);
	const uint32_t leases = w->worker[0].leases;

	w->store = STORE_FORGETS;
	advance(w, 3 * LEASE_US);
	assert_true(w->worker[0].leases > leases);
	assert_int_equal(granted_us(w), 0);
	w->store = STORE_GOOD;
	advance(w, LEASE_US / 2);
	assert_true(granted_us(w) >= 3 * LEASE_US);
}

static void new_director_counts_the_grace_from_its_own_start(void **state)
{
	struct world *w = world_with_outage_settings(state);

	advance(w, GRACE_US);
	disconnect(w, "w1");
	advance(w, GRACE_US / 2);
	w->director[1]->config.outage_grace_ms = 0;
	world_fail_over(w);
	expect_loss_after(w, GRACE_US);
}

static void lower_setting_waits_for_the_grace_that_was_granted(void **state)
{
	struct world *w = world_with_outage_settings(state);

	advance(w, GRACE_US);
	w->director[0]->config.outage_grace_ms = 0;
	advance(w, 3 * (uint64_t)SECOND);
	assert_int_equal(granted_us(w), 0);
	disconnect(w, "w1");
	expect_loss_after(w, GRACE_US);
}

static void setting_of_zero_returns_to_the_lease(void **state)
{
	struct world *w = world_with_outage_settings(state);

	advance(w, GRACE_US);
	w->director[1]->config.outage_grace_ms = 0;
	world_fail_over(w);
	connect_worker(w, "w1");
	advance(w, 2 * GRACE_US);
	disconnect(w, "w1");
	expect_loss_after(w, LEASE_US);
}

static void clock_that_was_ahead_does_not_slow_later_jobs(void **state)
{
	struct world *w = world_with_outage_settings(state);

	w->wall_us += YEAR_US;
	advance(w, LEASE_US);
	w->wall_us -= YEAR_US;
	advance(w, 3 * GRACE_US);
	submit_job(w, (struct wanted){.on_lost = ON_LOST_RESTART});
	disconnect(w, "w1");
	advance(w, 2 * LEASE_US);
	assert_non_null(strstr(trace.text, "job 2 requeued"));
	assert_null(strstr(trace.text, "job 1 requeued"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		trace_test(young_job_has_only_the_lease_and_costs_no_write),
		trace_test(grace_follows_the_age_and_the_director_waits_as_long),
		trace_test(grace_and_writes_stop_at_the_setting),
		trace_test(young_job_moves_before_an_old_one_on_the_same_worker),
		trace_test(young_step_does_not_discard_the_work_of_an_old_sibling),
		trace_test(wait_does_not_grow_with_the_grace_of_other_workers),
		trace_test(grace_is_granted_only_once_it_is_committed),
		trace_test(new_director_counts_the_grace_from_its_own_start),
		trace_test(lower_setting_waits_for_the_grace_that_was_granted),
		trace_test(setting_of_zero_returns_to_the_lease),
		trace_test(clock_that_was_ahead_does_not_slow_later_jobs),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
