/* Absent workers: what is recorded, and which of them expire. */
#include "sched/shared/job/records/state_key.h"
#include "sched/shared/job/records/worker_record.h"
#include "test/unit/sched/director_plan.h"

#define EXPIRY_S  100u
#define EXPIRY_US (EXPIRY_S * SECOND)

static struct world *open_with_worker(uint32_t expiry_s)
{
	struct world *w = world_open(100);

	for (int i = 0; i < DIRECTORS; i++) {
		struct director_config config = {.self = world_id((uint8_t)(0xd0 + i)),
						 .boot = 1,
						 .seed = 7,
						 .lease_ms = LEASE_MS,
						 .worker_expiry_s = expiry_s};

		director_close(w->director[i]);
		w->director[i] = director_open(&config, w->kv);
	}
	w->level = SCHEMA_LATEST;
	world_lead(w, 0);
	world_connect(w, 0);
	world_member(w, 0, MEMBER_ALIVE);
	return w;
}

/* All zero if the worker is not registered. */
static struct worker_record stored(const struct world *w)
{
	struct state_key key = state_key_worker(w->worker[0].id);
	struct worker_record record = {0};
	struct bytes value;

	if (kv_get(w->kv, state_key_bytes(&key), &value) == OK)
		assert_int_equal(worker_record_decode(value, &record), OK);
	return record;
}

static bool is_registered(const struct world *w)
{
	return stored(w).registered_us != 0;
}

static void depart(struct world *w, enum member_state state)
{
	world_cut(w, 0);
	world_member(w, 0, state);
	world_pass(w, LEASE_OVER_US);
}

static void dead_worker_expires_on_time_across_failover(void **state)
{
	struct world *w = open_with_worker(EXPIRY_S);

	(void)state;
	depart(w, MEMBER_DEAD);
	assert_false(stored(w).absence.left);
	world_pass(w, EXPIRY_US / 2);
	world_fail_over(w);
	world_pass(w, EXPIRY_US / 2 - 2 * SECOND);
	assert_true(is_registered(w));
	world_pass(w, 3 * SECOND);
	assert_false(is_registered(w));
	world_connect(w, 0);
	assert_true(is_registered(w));
	world_close(w);
}

static void return_clears_absence(void **state)
{
	struct world *w = open_with_worker(EXPIRY_S);

	(void)state;
	depart(w, MEMBER_LEFT);
	assert_true(stored(w).absence.left);
	world_connect(w, 0);
	assert_int_equal(stored(w).absence.since_us, 0);
	world_close(w);
}

static void hold_job_survives_any_absence(void **state)
{
	struct world *w = open_with_worker(EXPIRY_S);
	struct id job = submit_good(w, ON_LOST_HOLD);

	(void)state;
	depart(w, MEMBER_DEAD);
	world_pass(w, 3 * EXPIRY_US);
	assert_true(is_registered(w));
	world_connect(w, 0);
	end_job(w, 0, job, 0);
	assert_int_equal(look(w, job).state, JOB_DONE);
	world_close(w);
}

static void hold_job_between_steps_delays_expiry(void **state)
{
	struct world *w = open_with_worker(EXPIRY_S);
	struct id job = three_steps(w, ON_LOST_HOLD);

	(void)state;
	act_good(w, job, JOB_ACTION_STOP, "");
	end_job(w, 0, job, 0);
	assert_int_equal(w->worker[0].count, 0);
	depart(w, MEMBER_DEAD);
	act_good(w, job, JOB_ACTION_RESUME, "");
	world_pass(w, 3 * EXPIRY_US);
	assert_true(is_registered(w));
	cancel(w, job);
	world_pass(w, 11 * SECOND);
	assert_false(is_registered(w));
	world_close(w);
}

static void stopped_hold_job_resumes_when_expired_worker_returns(void **state)
{
	struct world *w = open_with_worker(EXPIRY_S);
	struct id job = three_steps(w, ON_LOST_HOLD);

	(void)state;
	act_good(w, job, JOB_ACTION_STOP, "");
	end_job(w, 0, job, 0);
	depart(w, MEMBER_DEAD);
	world_pass(w, 3 * EXPIRY_US);
	assert_false(is_registered(w));
	act_good(w, job, JOB_ACTION_RESUME, "");
	world_connect(w, 1);
	assert_int_equal(w->worker[1].count, 0);
	world_connect(w, 0);
	end_job(w, 0, job, 0);
	end_job(w, 0, job, 0);
	assert_int_equal(look(w, job).state, JOB_DONE);
	world_close(w);
}

static void assert_never_expires(struct world *w, enum member_state state)
{
	depart(w, state);
	world_pass(w, 3 * EXPIRY_US);
	assert_true(is_registered(w));
	world_close(w);
}

static void disabled_worker_is_kept(void **state)
{
	struct world *w = open_with_worker(EXPIRY_S);

	(void)state;
	assert_int_equal(decide(w, "disable", "w0")->code, EXIT_OK);
	assert_never_expires(w, MEMBER_LEFT);
}

static void worker_alive_in_gossip_is_kept(void **state)
{
	(void)state;
	assert_never_expires(open_with_worker(EXPIRY_S), MEMBER_ALIVE);
}

static void zero_turns_expiry_off(void **state)
{
	(void)state;
	assert_never_expires(open_with_worker(0), MEMBER_DEAD);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(dead_worker_expires_on_time_across_failover),
		cmocka_unit_test(return_clears_absence),
		cmocka_unit_test(hold_job_survives_any_absence),
		cmocka_unit_test(hold_job_between_steps_delays_expiry),
		cmocka_unit_test(stopped_hold_job_resumes_when_expired_worker_returns),
		cmocka_unit_test(disabled_worker_is_kept),
		cmocka_unit_test(worker_alive_in_gossip_is_kept),
		cmocka_unit_test(zero_turns_expiry_off),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
