/* The policy in the store: who writes it first, and what a change does to leases. */
#include "core/config/policy.h"
#include "sched/shared/api/policy.h"
#include "test/unit/sched/director_trace.h"

static const struct wanted restartable = {.on_lost = ON_LOST_RESTART};
static struct policy own[DIRECTORS];

static struct policy own_policy(const char *text)
{
	static struct config defaults;
	struct policy given;

	config_init(&defaults);
	defaults.lease_s = LEASE_MS / 1000;
	defaults.kill_after_s = defaults.outage_grace_s = 0;
	const struct policy base = policy_of_config(&defaults, ORIGIN_FILE);

	assert_int_equal(policy_parse(bytes_str(text), &given), OK);
	return policy_merge(&base, &given);
}

/* The first scheduler directs. */
static struct world *world_with_settings(void **state, uint32_t level, const char *first,
					 const char *second)
{
	struct world *w = *state = world_open(100);

	memset(&trace, 0, sizeof(trace));
	for (uint8_t i = 0; i < (uint8_t)DIRECTORS; i++) {
		const struct director_config config = {
			.self = world_id((uint8_t)(0xd0 + i)), .boot = 1, .own_policy = &own[i]};

		own[i] = own_policy(i == 0 ? first : second);
		director_close(w->director[i]);
		w->director[i] = director_open(&config, w->kv);
	}
	w->level = level;
	w->observe = trace_changes;
	world_lead(w, 0);
	advance(w, 6 * SECOND);
	return w;
}

static uint64_t ask_for_change(struct world *w, const char *text)
{
	struct buffer arguments = BUFFER_INIT(FRAME_MAX);
	const enum err err = policy_change_encode(
		&(struct policy_change){.settings = bytes_str(text)}, &arguments);

	return ask(w, RPC_POLICY_CHANGE, 0, err, &arguments);
}

static uint8_t change(struct world *w, const char *text)
{
	const struct heard_answer *answer = answer_of(w, ask_for_change(w, text));

	assert_true(answer->came);
	return answer->code;
}

static const struct director_config *in_force(const struct world *w)
{
	return &w->director[w->leader]->config;
}

static bool find_record(const struct world *w, struct policy_record *record)
{
	struct bytes value;

	return kv_get(w->kv, state_key_prefix(STATE_POLICY), &value) == OK &&
	       policy_record_decode(value, record) == OK;
}

static void a_failover_keeps_the_first_directors_values(void **state)
{
	struct world *w =
		world_with_settings(state, SCHEMA_POLICY, "history_jobs=500", "history_jobs=100");

	world_fail_over(w);
	assert_int_equal(in_force(w)->history_max, 500);
	assert_int_equal(change(w, "history_jobs=200"), EXIT_OK);
	assert_int_equal(in_force(w)->history_max, 200);
}

static void below_its_level_each_director_uses_its_own(void **state)
{
	struct world *w =
		world_with_settings(state, SCHEMA_OLDEST, "history_jobs=500", "history_jobs=100");
	struct policy_record record;

	assert_int_equal(change(w, "history_jobs=200"), EXIT_ERROR);
	assert_false(find_record(w, &record));
	world_fail_over(w);
	assert_int_equal(in_force(w)->history_max, 100);
}

static void connect_with_lease(struct world *w, const char *name, uint32_t lease_s)
{
	w->worker[worker_index(name)].own_lease_s = lease_s;
	connect_worker(w, name);
}

static void below_its_level_a_director_with_a_shorter_lease_starts_nothing_twice(void **state)
{
	struct world *w = world_with_settings(state, SCHEMA_OLDEST, "lease_s=100", "lease_s=10");

	connect_with_lease(w, "w1", 100);
	submit_job(w, restartable);
	advance(w, SECOND);
	connect_with_lease(w, "w2", 100);
	disconnect(w, "w1");
	world_fail_over(w);
	advance(w, 90 * SECOND);
	assert_int_equal(w->worker[0].count, 1);
	assert_int_equal(w->worker[1].begun, 0);
}

static void below_its_level_a_worker_gets_no_longer_lease_than_its_own(void **state)
{
	struct world *w = world_with_settings(state, SCHEMA_OLDEST, "lease_s=100", "lease_s=10");

	connect_with_lease(w, "w1", 10);
	advance(w, SECOND);
	assert_int_equal(w->worker[0].lease_us - w->now_us, 10 * SECOND);
}

static void a_stored_lease_applies_to_every_worker(void **state)
{
	struct world *w = world_with_settings(state, SCHEMA_POLICY, "lease_s=100", "");

	connect_with_lease(w, "w1", 10);
	submit_job(w, restartable);
	advance(w, SECOND);
	assert_int_equal(w->worker[0].begun, 1);
	assert_int_equal(w->worker[0].lease_us - w->now_us, 100 * SECOND);
}

static void a_change_is_checked_against_the_stored_values(void **state)
{
	struct world *w = world_with_settings(state, SCHEMA_POLICY, "kill_after_s=5", "");

	assert_int_equal(change(w, "lease_s=8"), EXIT_CONFIG);
	assert_int_equal(change(w, "slots=8"), EXIT_USAGE);
	assert_int_equal(in_force(w)->lease_ms, LEASE_MS);
	assert_int_equal(change(w, "lease_s=8 kill_after_s=4"), EXIT_OK);
}

/* w1 is cut off with a job, and with a lease ten times as long as the new one. */
static struct world *world_after_a_shorter_lease(void **state)
{
	struct world *w = world_with_settings(state, SCHEMA_POLICY, "lease_s=100", "");

	connect_worker(w, "w1");
	submit_job(w, restartable);
	advance(w, SECOND);
	disconnect(w, "w1");
	assert_int_equal(change(w, "lease_s=10"), EXIT_OK);
	trace.text[0] = '\0';
	return w;
}

static void a_shorter_lease_leaves_granted_ones_whole(void **state)
{
	struct world *w = world_after_a_shorter_lease(state);

	advance(w, 100 * SECOND);
	expect_trace(w, NULL);
	advance(w, 15 * SECOND);
	expect_trace(w, "w1 lease expired", "job 1 requeued");
}

static void the_next_director_awaits_them_too(void **state)
{
	struct world *w = world_after_a_shorter_lease(state);
	struct policy_record record = {0};

	world_fail_over(w);
	advance(w, 100 * SECOND);
	expect_trace(w, NULL);
	advance(w, 15 * SECOND);
	expect_trace(w, "w1 lease expired", "job 1 requeued");
	assert_true(find_record(w, &record));
	assert_int_equal(record.former_lease_s, 0);
}

static void a_change_with_an_unknown_outcome_counts_once_applied(void **state)
{
	struct world *w = world_with_settings(state, SCHEMA_POLICY, "", "");
	struct policy_record record = {0};

	w->store = STORE_UNSURE;
	assert_int_equal(change(w, "lease_s=100"), EXIT_NO_DIRECTOR);
	w->store = STORE_GOOD;
	advance(w, SECOND);
	assert_int_equal(in_force(w)->lease_ms, 100000);
	assert_int_equal(change(w, "lease_s=10"), EXIT_OK);
	assert_true(find_record(w, &record));
	assert_int_equal(record.former_lease_s, 100);
}

static void announce_restart(struct world *w, const char *name)
{
	struct fake *f = &w->worker[worker_index(name)];
	const struct lease_request request = {
		.node = f->id, .sent_us = w->now_us, .restarting = true};
	struct buffer body = BUFFER_INIT(FRAME_MAX);

	fake_say(w, f, FRAME_LEASE_REQUEST, lease_request_encode(&request, &body), &body);
	world_pump(w);
}

static struct world *world_with_restart_grace(void **state, const char *setting)
{
	struct world *w = world_with_settings(state, SCHEMA_POLICY, setting, "");

	connect_worker(w, "w1");
	submit_job(w, restartable);
	advance(w, SECOND);
	return w;
}

static void a_shorter_restart_grace_leaves_a_granted_one_whole(void **state)
{
	struct world *w = world_with_restart_grace(state, "restart_grace_s=300");

	announce_restart(w, "w1");
	assert_int_equal(change(w, "restart_grace_s=30"), EXIT_OK);
	announce_restart(w, "w1");
	disconnect(w, "w1");
	world_fail_over(w);
	trace.text[0] = '\0';
	advance(w, 300 * SECOND);
	expect_trace(w, NULL);
	advance(w, 40 * SECOND);
	expect_trace(w, "w1 lease expired", "job 1 requeued");
}

static void a_restart_gets_no_longer_grace_than_was_committed_for_it(void **state)
{
	struct world *w = world_with_restart_grace(state, "restart_grace_s=30");

	w->store = STORE_SLOW;
	ask_for_change(w, "restart_grace_s=300");
	announce_restart(w, "w1");
	world_release(w, STORE_GOOD);
	assert_int_equal(in_force(w)->restart_grace_ms, 300000);
	assert_int_equal(w->worker[0].lease_us - w->now_us, 30 * SECOND);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		trace_test(a_failover_keeps_the_first_directors_values),
		trace_test(below_its_level_each_director_uses_its_own),
		trace_test(below_its_level_a_director_with_a_shorter_lease_starts_nothing_twice),
		trace_test(below_its_level_a_worker_gets_no_longer_lease_than_its_own),
		trace_test(a_stored_lease_applies_to_every_worker),
		trace_test(a_change_is_checked_against_the_stored_values),
		trace_test(a_shorter_lease_leaves_granted_ones_whole),
		trace_test(the_next_director_awaits_them_too),
		trace_test(a_change_with_an_unknown_outcome_counts_once_applied),
		trace_test(a_shorter_restart_grace_leaves_a_granted_one_whole),
		trace_test(a_restart_gets_no_longer_grace_than_was_committed_for_it),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
