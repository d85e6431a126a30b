/* Lease extensions for a planned outage. The grace after a crash is switched off. */
#include "test/unit/sched/director_outage.h"

static struct world *world_before_outage(void **state)
{
	struct world *w = world_with_outage_settings(state);

	for (int i = 0; i < DIRECTORS; i++)
		w->director[i]->config.outage_grace_ms = 0;
	return w;
}

static bool announce_outage(struct world *w)
{
	const bool is_ready =
		director_prepare_outage(w->director[w->leader], w->now_us, w->wall_us, w->outbox);

	world_collect(w, w->leader);
	advance(w, SECOND);
	return is_ready;
}

static void keeper_confirms(struct world *w)
{
	w->worker[0].confirmed_serial = w->worker[0].extension_serial;
	advance(w, SECOND);
}

static struct world *world_with_extension(void **state)
{
	struct world *w = world_before_outage(state);

	assert_false(announce_outage(w));
	assert_int_equal(w->worker[0].extension_ms, EXTENSION_MS);
	assert_false(announce_outage(w));
	keeper_confirms(w);
	assert_true(announce_outage(w));
	return w;
}

static void director_waits_for_an_extension_that_it_granted(void **state)
{
	struct world *w = world_with_extension(state);

	disconnect(w, "w1");
	expect_loss_after(w, EXTENSION_US);
}

static void new_director_counts_the_extension_from_its_own_start(void **state)
{
	struct world *w = world_with_extension(state);

	disconnect(w, "w1");
	advance(w, EXTENSION_US / 2);
	world_fail_over(w);
	expect_loss_after(w, EXTENSION_US);
}

static void extension_is_granted_only_once_it_is_committed(void **state)
{
	struct world *w = world_before_outage(state);
	const uint32_t leases = w->worker[0].leases;

	w->store = STORE_SLOW;
	assert_false(announce_outage(w));
	assert_true(w->worker[0].leases > leases);
	assert_int_equal(w->worker[0].extension_ms, 0);
}

static void extension_counts_until_the_keeper_confirms_its_end(void **state)
{
	struct world *w = world_with_extension(state);

	advance(w, LEASE_US);
	assert_int_equal(w->worker[0].extension_ms, 0);
	assert_true(w->worker[0].extension_serial > w->worker[0].confirmed_serial);
	disconnect(w, "w1");
	expect_loss_after(w, EXTENSION_US);
}

static void confirmed_end_restores_the_lease_for_later_directors(void **state)
{
	struct world *w = world_with_extension(state);

	advance(w, LEASE_US);
	keeper_confirms(w);
	advance(w, SECOND);
	disconnect(w, "w1");
	world_fail_over(w);
	expect_loss_after(w, LEASE_US);
}

static void worker_that_was_already_lost_gets_no_extension(void **state)
{
	struct world *w = world_before_outage(state);

	disconnect(w, "w1");
	assert_true(announce_outage(w));
	world_fail_over(w);
	expect_loss_after(w, LEASE_US);
}

static void jobs_start_again_if_the_outage_does_not_come(void **state)
{
	struct world *w = world_with_extension(state);

	submit_job(w, (struct wanted){.on_lost = ON_LOST_RESTART});
	assert_null(strstr(trace.text, "job 2 executing"));
	advance(w, LEASE_US);
	assert_non_null(strstr(trace.text, "job 2 executing"));
}

static void queued_step_waits_as_long_as_its_running_sibling(void **state)
{
	const struct job_step steps[] = {{.name = "a"}, {.name = "b", .with_previous = true}};
	struct world *w = world_before_outage(state);
	const struct id job = submitted_id(w, hand_in(w, (struct plan){.step = steps, .steps = 2}));

	assert_false(announce_outage(w));
	world_cut(w, 0);
	world_pass(w, 3 * LEASE_US);
	connect_worker(w, "w1");
	end_job(w, 0, job, 0);
	assert_int_equal(w->worker[0].ordered.step, 1);
	end_job(w, 0, job, 0);
	state_is(w, job, JOB_DONE, "");
}

/* The flag is set as `node remove --powered-off` leaves it on an entry that is still in use. */
static void power_off_is_forgotten_with_the_role(void **state)
{
	struct world *w = world_before_outage(state);

	world_lead(w, 1);
	worker_table_find(&w->director[0]->workers, w->worker[0].id)->powered_off = true;
	w->worker[0].mute = true;
	world_lead(w, 0);
	disconnect(w, "w1");
	expect_loss_after(w, LEASE_US);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		trace_test(director_waits_for_an_extension_that_it_granted),
		trace_test(new_director_counts_the_extension_from_its_own_start),
		trace_test(extension_is_granted_only_once_it_is_committed),
		trace_test(extension_counts_until_the_keeper_confirms_its_end),
		trace_test(confirmed_end_restores_the_lease_for_later_directors),
		trace_test(worker_that_was_already_lost_gets_no_extension),
		trace_test(queued_step_waits_as_long_as_its_running_sibling),
		trace_test(power_off_is_forgotten_with_the_role),
		trace_test(jobs_start_again_if_the_outage_does_not_come),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
