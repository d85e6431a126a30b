/* A keeper from before the previous release finishes its jobs, gets no others, and is then replaced. */
#include "test/unit/sched/worker_world.h"

#include "core/proto/release.h"
#include "sched/worker/internal.h"

static void assign_step(struct world *w, uint32_t step, uint32_t lease_ms)
{
	SAY(w, anna, FRAME_ASSIGNMENT, assignment_encode,
	    &(struct assignment){.fence = fence_of(4),
				 .serial = w->serial[anna.b[0]],
				 .attempt = {.job = job(9).job, .step = step, .number = step + 1},
				 .command = BYTES("\x91\xa4true"),
				 .env = BYTES("\x90"),
				 .run = 1,
				 .own_lease.ms = lease_ms,
				 .creates_workdir = step == 0});
}

/* Restart the agent, whose keeper then names this release in its inventory. */
static void upgrade_agent(struct world *w, const char *keeper_release)
{
	struct keeper_message end;

	restart(w);
	w->keeper_late = true;
	step(w, &(struct event){.kind = EVENT_WAKE});
	struct buffer *last = &w->late[w->lates - 1];

	assert_int_equal(keeper_message_decode(buffer_bytes(last), &end), OK);
	assert_int_equal(end.type, KEEPER_LIST_END);
	snprintf(end.list_end.release, sizeof(end.list_end.release), "%s", keeper_release);
	buffer_clear(last);
	must_ok(keeper_message_encode(&end, last));
	release_keeper(w);
	join(w, 4);
}

static struct world *world_with_running_job(void)
{
	struct world *w = world_make();

	join(w, 4);
	say_order(w, anna, 4, 1);
	assert_true(w->alive[1]);
	return w;
}

static void renew_lease_for(struct world *w, uint32_t seconds)
{
	for (uint32_t i = 0; i < seconds; i++) {
		pass(w, SECOND);
		say_lease(w, anna, 4);
	}
}

static void await_next_keeper(struct world *w)
{
	renew_lease_for(w, 2);
	assert_int_equal(w->keepers, 2);
	say_attached(w, anna, 4);
	say_lease(w, anna, 4);
}

static void it_finishes_its_job_and_is_replaced(void **state)
{
	struct world *w = world_with_running_job();
	struct attempt_report report;

	upgrade_agent(w, *state);
	assert_int_equal(last_attach(w).slots, 0);
	assert_int_equal(last_attach(w).self_test.result, SELF_TEST_FAILED);
	assert_false(last_attach(w).self_test.finishes_jobs);
	assert_string_equal(last_attach(w).self_test.detail, KEEPER_OUTDATED_REASON);
	say_order(w, anna, 4, 2);
	assert_int_equal(reported_kind(w, 2, &report), REPORT_REFUSED);
	assert_int_equal(report.code, REFUSAL_WORKER_FAULT);
	say_reported(w, anna, 4, 2);

	renew_lease_for(w, 3 * LEASE_MS / 1000);
	assert_true(w->alive[1]);
	assert_int_equal(w->keepers, 1);
	child_exits(w, w->pids[1], 7);
	assert_int_equal(reported_kind(w, 1, &report), REPORT_ENDED);
	assert_int_equal(report.code, 7);
	say_reported(w, anna, 4, 1);

	await_next_keeper(w);
	assert_int_equal(last_attach(w).slots, 2);
	say_order(w, anna, 4, 3);
	assert_true(w->alive[3]);
	assert_int_equal(w->spawns, 2);
	world_end(w);
}

static void its_job_can_be_cancelled(void **state)
{
	struct world *w = world_with_running_job();
	struct attempt_report report;

	(void)state;
	upgrade_agent(w, "");
	say_end(w, anna, 4, 1);
	assert_int_equal(reported_kind(w, 1, &report), REPORT_ENDED);
	assert_int_equal(report.signal, SIGTERM);
	world_end(w);
}

/* The second step of job 9 is accepted under an outdated keeper, which is then replaced. */
static struct world *world_with_waiting_step(uint32_t lease_ms)
{
	struct world *w = world_with_running_job();
	struct attempt_report report;

	assign_step(w, 0, 0);
	child_exits(w, w->pids[9], 0);
	say_reported(w, anna, 4, 9);
	upgrade_agent(w, "");
	assign_step(w, 1, lease_ms);
	renew_lease_for(w, 5);
	assert_int_equal(w->begun[9], 1);

	child_exits(w, w->pids[1], 0);
	assert_int_equal(reported_kind(w, 1, &report), REPORT_ENDED);
	say_reported(w, anna, 4, 1);
	await_next_keeper(w);
	return w;
}

static void next_step_waits_for_its_successor(void **state)
{
	struct world *w = world_with_waiting_step(0);

	(void)state;
	assert_int_equal(w->begun[9], 2);
	world_end(w);
}

static void successor_without_own_leases_gets_no_such_step(void **state)
{
	struct world *w = world_with_waiting_step(60000);

	(void)state;
	assert_int_equal(w->begun[9], 1);
	world_end(w);
}

static void keeper_of_the_previous_release_takes_jobs(void **state)
{
	struct world *w = world_with_running_job();

	(void)state;
	upgrade_agent(w, RELEASE_OLDEST_PEER);
	assert_int_equal(last_attach(w).slots, 2);
	say_order(w, anna, 4, 2);
	assert_true(w->alive[1] && w->alive[2]);
	assert_int_equal(w->keepers, 1);
	world_end(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_prestate(it_finishes_its_job_and_is_replaced, ""),
		cmocka_unit_test_prestate(it_finishes_its_job_and_is_replaced, "0.5.0"),
		cmocka_unit_test(its_job_can_be_cancelled),
		cmocka_unit_test(next_step_waits_for_its_successor),
		cmocka_unit_test(successor_without_own_leases_gets_no_such_step),
		cmocka_unit_test(keeper_of_the_previous_release_takes_jobs),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
