/* The times of records that are made after the director's clock was ahead. */
#include "sched/director/control/context.h"
#include "sched/director/control/role/failover.h"
#include "sched/director/model/audit.h"
#include "test/unit/sched/director_plan.h"

#define AHEAD_US (UINT64_C(400) * 86400 * SECOND)

struct audit_log {
	uint32_t count;
	struct audit_record records[AUDIT_MAX + 1]; /* oldest first, each with its time */
};

static int open_world(void **state)
{
	struct world *w = world_open(100);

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

static void assert_now(const struct world *w, uint64_t wall_us)
{
	assert_in_range(wall_us, w->wall_us - SECOND, w->wall_us + SECOND);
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

static const struct audit_log *read_log(const struct world *w)
{
	static struct audit_log log;
	struct bytes key = state_key_prefix(STATE_AUDIT), value, name;

	log.count = 0;
	while (kv_next(w->kv, key, &key, &value) == OK &&
	       state_key_kind(key, &name) == STATE_AUDIT) {
		assert_true(log.count <= AUDIT_MAX);
		struct audit_record *record = &log.records[log.count++];

		assert_int_equal(audit_record_decode(value, record), OK);
		record->time_us = audit_record_time_us(record, state_key_position(name));
	}
	return &log;
}

static void audit(struct world *w, const char *action)
{
	assert_int_equal(decide(w, action, id_text(w->worker[0].id).s)->code, EXIT_OK);
}

/* The standby takes over with nothing but the map, as after a snapshot or with a database. */
static void fail_over_to_new_process(struct world *w)
{
	const int standby = (w->leader + 1) % DIRECTORS;

	director_close(w->director[standby]);
	w->director[standby] = world_director(w, (uint8_t)(0xd0 + standby), 100);
	world_fail_over(w);
}

static void audit_log_keeps_the_order_of_the_actions(void **state)
{
	struct world *w = *state;

	world_connect(w, 0);
	w->wall_us += AHEAD_US;
	audit(w, "disable");
	w->wall_us -= AHEAD_US;
	audit(w, "enable");
	fail_over_to_new_process(w);
	world_connect(w, 0);
	audit(w, "drain");
	const struct audit_log *log = read_log(w);

	assert_int_equal(log->count, 3);
	assert_non_null(strstr(log->records[0].action, "disable"));
	assert_now(w, log->records[0].time_us - AHEAD_US);
	assert_non_null(strstr(log->records[1].action, "enable"));
	assert_now(w, log->records[1].time_us);
	assert_non_null(strstr(log->records[2].action, "drain"));
	assert_now(w, log->records[2].time_us);
}

static void full_audit_log_evicts_the_records_of_the_wrong_clock(void **state)
{
	struct world *w = *state;

	world_connect(w, 0);
	w->wall_us += AHEAD_US;
	for (uint32_t i = 0; i < AUDIT_MAX; i++)
		audit(w, i % 2 ? "enable" : "disable");
	w->wall_us -= AHEAD_US;
	for (uint32_t i = 0; i < 10; i++)
		audit(w, i % 2 ? "enable" : "disable");
	const struct audit_log *log = read_log(w);

	assert_int_equal(log->count, AUDIT_MAX);
	for (uint32_t i = AUDIT_MAX - 10; i < AUDIT_MAX; i++)
		assert_now(w, log->records[i].time_us);
}

static void restore_is_audited_once_and_last(void **state)
{
	struct world *w = *state;
	const struct notification restored = {
		.kind = NOTIFY_GENERATION,
		.generation = {.is_restore = true, .wall_us = w->wall_us - 1}};

	world_connect(w, 0);
	w->wall_us += AHEAD_US;
	audit(w, "disable");
	w->wall_us -= AHEAD_US;
	for (int i = 0; i < 2; i++) {
		world_tell(w, w->leader, &restored);
		world_tell(w, w->leader, &restored);
		world_pump(w);
		world_fail_over(w);
	}
	const struct audit_log *log = read_log(w);

	assert_int_equal(log->count, 2);
	assert_string_equal(log->records[1].action, "store restore");
	assert_int_equal(log->records[1].time_us, restored.generation.wall_us);
}

static void new_director_dates_its_role_by_its_clock(void **state)
{
	struct world *w = *state;

	w->wall_us += AHEAD_US;
	world_connect(w, 0);
	end_job(w, 0, submit_good(w, ON_LOST_FAIL), 0);
	w->wall_us -= AHEAD_US;
	fail_over_to_new_process(w);
	assert_now(w, failover_role(w->director[w->leader])->since_us);
	world_connect(w, 0);
	assert_now(w, stored_job(w, submit_good(w, ON_LOST_FAIL)).submitted_us);
}

/* The submission is the first event after the correction, and the worker's registration has yet to
 * be moved. */
static void submission_waits_for_the_rewind(void **state)
{
	struct world *w = *state;

	w->wall_us += AHEAD_US;
	world_connect(w, 0);
	w->wall_us -= AHEAD_US;
	assert_int_equal(answer_of(w, submit(w, (struct wanted){0}))->code, EXIT_NO_DIRECTOR);
	assert_now(w, stored_job(w, submit_good(w, ON_LOST_FAIL)).submitted_us);
}

static void stale_job_does_not_keep_the_wrong_time(void **state)
{
	struct world *w = *state;

	world_connect(w, 0);
	const struct id held = submit_good(w, ON_LOST_HOLD);

	world_cut(w, 0);
	world_member(w, 0, MEMBER_DEAD);
	world_pass(w, LEASE_OVER_US);
	audit(w, "remove");
	w->wall_us += AHEAD_US;
	world_connect(w, 0);
	w->wall_us -= AHEAD_US;
	world_pump(w);
	assert_now(w, stored_job(w, submit_good(w, ON_LOST_FAIL)).submitted_us);
	fail_over_to_new_process(w);
	assert_true(job_index_find(&w->director[w->leader]->jobs, held)->stale);
}

#define WORLD_TEST(f) cmocka_unit_test_setup_teardown(f, open_world, close_world)

int main(void)
{
	const struct CMUnitTest tests[] = {
		WORLD_TEST(audit_log_keeps_the_order_of_the_actions),
		WORLD_TEST(full_audit_log_evicts_the_records_of_the_wrong_clock),
		WORLD_TEST(restore_is_audited_once_and_last),
		WORLD_TEST(new_director_dates_its_role_by_its_clock),
		WORLD_TEST(submission_waits_for_the_rewind),
		WORLD_TEST(stale_job_does_not_keep_the_wrong_time),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
