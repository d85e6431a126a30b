/* The director with a wall clock that steps ahead and is corrected. */
#include "core/base/clock_step.h"
#include "sched/director/control/context.h"
#include "sched/shared/job/records/worker_record.h"
#include "sched/shared/job/spec/idempotency.h"
#include "test/unit/sched/director_plan.h"

#define DAY_US        (UINT64_C(86400) * SECOND)
#define AHEAD_US      (400 * DAY_US)
#define SUSPENSION_US (CLOCK_STEP_SUSPENSION_S * (uint64_t)SECOND)
#define KEEP_S        3600u

static int open_world(void **state)
{
	struct world *w = world_open(100);

	for (int i = 0; i < DIRECTORS; i++) {
		const struct director_config config = {.self = world_id((uint8_t)(0xd0 + i)),
						       .boot = 1,
						       .seed = 7,
						       .lease_ms = LEASE_MS,
						       .history_keep_s = KEEP_S,
						       .worker_expiry_s = KEEP_S};

		director_close(w->director[i]);
		w->director[i] = director_open(&config, w->kv);
	}
	w->level = SCHEMA_LATEST;
	world_lead(w, 0);
	*state = w;
	return 0;
}

static int close_world(void **state)
{
	world_close(*state);
	return 0;
}

static void step_ahead(struct world *w)
{
	w->wall_us += AHEAD_US;
	world_pump(w);
}

static void correct(struct world *w)
{
	w->wall_us -= AHEAD_US;
	world_pump(w);
}

static bool has_key(const struct world *w, struct state_key key)
{
	struct bytes value;

	return kv_get(w->kv, state_key_bytes(&key), &value) == OK;
}

static struct job stored_job(const struct world *w, struct id id)
{
	const struct state_key key = state_key_job(id);
	struct bytes value;
	struct job job;

	assert_int_equal(kv_get(w->kv, state_key_bytes(&key), &value), OK);
	assert_int_equal(job_decode(value, &job), OK);
	return job;
}

static void assert_now(const struct world *w, uint64_t wall_us)
{
	assert_in_range(wall_us, w->wall_us - SECOND, w->wall_us + SECOND);
}

/* Leaves an ended job, its idempotency key and an absent worker. */
static struct id leave_expiring_records(struct world *w)
{
	world_connect(w, 0);
	const struct id job = submitted_id(w, submit(w, (struct wanted){.key = "nightly"}));

	end_job(w, 0, job, 0);
	world_cut(w, 0);
	world_member(w, 0, MEMBER_DEAD);
	world_pass(w, LEASE_OVER_US);
	return job;
}

static void assert_records(const struct world *w, struct id job, bool exist)
{
	assert_int_equal(has_key(w, state_key_job(job)), exist);
	assert_int_equal(has_key(w, state_key_idempotency("nightly")), exist);
	assert_int_equal(has_key(w, state_key_worker(w->worker[0].id)), exist);
}

static void pass_seconds(struct world *w, uint64_t duration_us)
{
	for (uint64_t us = 0; us < duration_us; us += SECOND)
		world_pass(w, SECOND);
}

static void step_suspends_deletion_across_failover(void **state)
{
	struct world *w = *state;
	const struct id job = leave_expiring_records(w);

	step_ahead(w);
	pass_seconds(w, SUSPENSION_US / 2);
	world_fail_over(w);
	pass_seconds(w, SUSPENSION_US / 2 - 5 * SECOND);
	assert_records(w, job, true);
	assert_true(id_equal(submitted_id(w, submit(w, (struct wanted){.key = "nightly"})), job));
	pass_seconds(w, 70 * SECOND);
	assert_records(w, job, false);
}

static void corrected_step_deletes_nothing(void **state)
{
	struct world *w = *state;
	const struct id job = leave_expiring_records(w);

	step_ahead(w);
	pass_seconds(w, SUSPENSION_US - 5 * SECOND);
	correct(w);
	pass_seconds(w, SUSPENSION_US);
	assert_records(w, job, true);
}

static void new_times_follow_corrected_clock(void **state)
{
	struct world *w = *state;

	step_ahead(w);
	world_connect(w, 0);
	end_job(w, 0, submit_good(w, ON_LOST_FAIL), 0);
	correct(w);
	const struct id job = submit_good(w, ON_LOST_FAIL);

	/* The worker registered in the future, which must not make the attempt stale. */
	assert_false(job_index_find(&w->director[w->leader]->jobs, job)->stale);
	end_job(w, 0, job, 0);
	assert_now(w, stored_job(w, job).submitted_us);
	assert_now(w, stored_job(w, job).assigned_us);
	assert_now(w, stored_job(w, job).ended_us);
	assert_int_equal(stored_job(w, job).state, JOB_DONE);

	/* Nor does the job that ended in the future hold back its expiry. */
	world_pass(w, (KEEP_S + 10) * (uint64_t)SECOND);
	assert_false(has_key(w, state_key_job(job)));
}

static void queue_order_survives_correction_and_failover(void **state)
{
	struct world *w = *state;
	struct id jobs[6];

	for (int i = 0; i < 6; i++) {
		if (i == 2)
			step_ahead(w);
		if (i == 4)
			correct(w);
		jobs[i] = submit_good(w, ON_LOST_FAIL);
		world_pass(w, SECOND);
	}
	world_fail_over(w);
	world_connect(w, 0);
	for (int i = 0; i < 6; i++) {
		assert_int_equal(stored_job(w, jobs[i]).state, JOB_EXECUTING);
		assert_true(i == 0 || stored_job(w, jobs[i]).assigned_us >
					      stored_job(w, jobs[i - 1]).assigned_us);
		end_job(w, 0, jobs[i], 0);
	}
}

static struct id submit_array_of_one(struct world *w)
{
	const struct submit_request request = {
		.spec = {.command = BYTES("\x91\xa4true"),
			 .array = {.first = 1, .last = 1, .step = 1}}};
	struct buffer b;

	buffer_init(&b, JOB_SIZE_MAX);
	return submitted_id(w, ask(w, RPC_SUBMIT, 1000, submit_request_encode(&request, &b), &b));
}

static void retry_and_fail(struct world *w, struct id array)
{
	const struct id element = job_array_element_id(array, 1);

	act_good(w, array, JOB_ACTION_RETRY, "");
	assert_int_equal(stored_job(w, element).state, JOB_EXECUTING);
	end_job(w, 0, element, 1);
	world_pass(w, SECOND);
	assert_int_equal(stored_job(w, array).state, JOB_FAILED);
}

static void array_retry_runs_each_failed_element_once(void **state)
{
	struct world *w = *state;

	world_connect(w, 0);
	const struct id array = submit_array_of_one(w);

	step_ahead(w);
	end_job(w, 0, job_array_element_id(array, 1), 1);
	correct(w);
	retry_and_fail(w, array);
	retry_and_fail(w, array);
}

static void drift_is_not_a_step(void **state)
{
	struct clock_step clock = {0};

	(void)state;
	assert_int_equal(clock_step_update(&clock, SECOND, WALL), 0);
	assert_int_equal(clock_step_update(&clock, 1001 * SECOND, WALL + 1040 * SECOND), 0);
	assert_int_equal(clock_step_update(&clock, 1002 * SECOND, WALL + 1051 * SECOND),
			 10 * SECOND);
	assert_int_equal(clock_step_expiry_us(&clock), WALL + 1041 * SECOND);
}

#define WORLD_TEST(f) cmocka_unit_test_setup_teardown(f, open_world, close_world)

int main(void)
{
	const struct CMUnitTest tests[] = {
		WORLD_TEST(step_suspends_deletion_across_failover),
		WORLD_TEST(corrected_step_deletes_nothing),
		WORLD_TEST(new_times_follow_corrected_clock),
		WORLD_TEST(queue_order_survives_correction_and_failover),
		WORLD_TEST(array_retry_runs_each_failed_element_once),
		cmocka_unit_test(drift_is_not_a_step),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
