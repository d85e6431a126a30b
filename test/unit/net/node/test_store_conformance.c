/* The contract of store.h, for every back end. The harness checks its guarantees throughout. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "sched/shared/state/schema_version.h"
#include "test/database/cluster.h"

static void batches_are_applied_everywhere_in_order(void **state)
{
	struct cluster *c = *state;
	struct cluster_node *director = cluster_start_all(c);

	for (size_t i = 1; i <= 600; i++)
		cluster_commit(c, director, "key", i);
	for (uint64_t token = 1; token <= 600; token++)
		assert_int_equal(cluster_await(c, token), OK);
	cluster_await_agreement(c);
	assert_true(store_status(director->store).stats.syncs < 60);
}

static void standbys_follow_within_100_ms(void **state)
{
	struct cluster *c = *state;
	struct cluster_node *director = cluster_start_all(c);

	for (int i = 0; i < 30; i++) {
		cluster_churn(c, director, 1, 10);
		assert_int_equal(cluster_next(c, director)->position, director->position);
	}
}

static void largest_batches_survive_a_full_restart(void **state)
{
	struct cluster *c = *state;
	struct cluster_node *director = cluster_start_all(c);

	cluster_commit(c, director, "a", BATCH_MAX - 11);
	assert_int_equal(cluster_await(c, cluster_commit(c, director, "b", BATCH_MAX - 11)), OK);
	assert_int_equal(cluster_await(c, cluster_commit(c, director, "c", BATCH_MAX - 10)),
			 ERR_TOO_BIG);
	cluster_run(c, 5000);
	for (int i = 0; i < CLUSTER_NODES; i++)
		cluster_kill(&c->nodes[i]);
	director = cluster_start_all(c);
	assert_int_equal(kv_size(store_map(director->store)), 2 * (BATCH_MAX - 10));
	cluster_await_agreement(c);
}

static void only_the_director_commits_and_only_in_its_epoch(void **state)
{
	struct cluster *c = *state;
	struct cluster_node *director = cluster_start_all(c), *standby = cluster_next(c, director);

	assert_int_equal(cluster_await(c, cluster_fence(c, director)), OK);
	assert_int_equal(cluster_await(c, cluster_fence(c, standby)), ERR_FENCED);
	assert_int_equal(cluster_await(c, cluster_commit(c, standby, "a", 1)), ERR_NO_DIRECTOR);
	assert_int_equal(cluster_await(c, cluster_commit(c, director, "", 1)), ERR_MALFORMED);
	director->leader.leader.epoch.term--;
	assert_int_equal(cluster_await(c, cluster_commit(c, director, "a", 1)), ERR_FENCED);
}

static void standby_takes_over_within_3_s(void **state)
{
	struct cluster *c = *state;

	for (uint64_t round = 0; round < 10; round++) {
		struct cluster_node *director = cluster_start_all(c);

		cluster_churn(c, director, 1, 10);
		cluster_run(c, round * 700);
		uint64_t killed_us = c->now_us;
		cluster_kill(director);
		assert_true(cluster_has_key(cluster_await_director(c, director), "k0"));
		assert_true(c->now_us - killed_us < 3000000);
	}
}

/* Returns a director that has been replaced and does not know it. Its next log slot is trimmed. */
static struct cluster_node *depose_while_paused(struct cluster *c)
{
	struct cluster_node *old = cluster_start_all(c);

	cluster_churn(c, old, 1, 10);
	old->paused = old->cut_from_peers = true;
	cluster_churn(c, cluster_await_director(c, old), 60, 2000);
	old->paused = false;
	return old;
}

static void paused_director_cannot_commit_after_trimming(void **state)
{
	struct cluster *c = *state;
	struct cluster_node *old = depose_while_paused(c);

	assert_int_not_equal(cluster_await(c, cluster_commit(c, old, "stale", 1)), OK);
	old->cut_from_peers = false;
	cluster_await_agreement(c);
	assert_false(cluster_has_key(old, "stale"));
}

static void paused_director_fails_its_fence(void **state)
{
	struct cluster *c = *state;

	assert_int_equal(cluster_await(c, cluster_fence(c, depose_while_paused(c))), ERR_FENCED);
}

static void fence_is_not_confirmed_by_an_earlier_response(void **state)
{
	struct cluster *c = *state;
	struct cluster_node *old = cluster_start_all(c);

	cluster_fence(c, old);
	old->paused = true;
	cluster_await_director(c, old);
	old->paused = false;
	assert_int_equal(cluster_await(c, cluster_fence(c, old)), ERR_FENCED);
}

static void isolated_director_steps_down(void **state)
{
	struct cluster *c = *state;
	struct cluster_node *old = cluster_start_all(c);

	old->cut_from_peers = old->cut_from_database = true;
	assert_int_equal(cluster_await(c, cluster_commit(c, old, "a", 1)), ERR_OUTCOME_UNKNOWN);
	assert_false(old->leader.leader.serving);
	cluster_await_director(c, old);
}

static void isolated_standby_does_not_disturb_the_director(void **state)
{
	struct cluster *c = *state;
	struct cluster_node *director = cluster_start_all(c);
	uint64_t term = c->latest_term;

	cluster_next(c, director)->cut_from_peers = true;
	cluster_run(c, 60000);
	assert_int_equal(director->ready_standbys, 1);
	assert_int_equal(c->latest_term, term);
}

static void lagging_standby_loads_a_snapshot(void **state)
{
	struct cluster *c = *state;
	struct cluster_node *director = cluster_start_all(c), *standby = cluster_next(c, director);
	uint32_t restores = standby->restores;

	c->database.page_max = 1;
	standby->paused = true;
	cluster_churn(c, director, 80, 9000);
	standby->paused = false;
	cluster_await_agreement(c);
	assert_true(standby->restores > restores);
}

static void transfer_reaches_the_named_standby(void **state)
{
	struct cluster *c = *state;

	for (int i = 0; i < CLUSTER_NODES; i++) {
		struct cluster_node *old = cluster_start_all(c), *target = cluster_next(c, old);

		cluster_commit(c, old, "a", 1);
		cluster_notify(c, old,
			       (struct notification){.kind = NOTIFY_TRANSFER_LEADER,
						     .leader.node_id = target->info.id});
		cluster_run(c, 300);
		assert_true(target->leader.leader.serving && cluster_has_key(target, "a"));
		assert_true(id_equal(old->leader.leader.node_id, target->info.id));
	}
}

static void release_is_answered_once_even_when_isolated(void **state)
{
	struct cluster *c = *state;
	struct cluster_node *director = cluster_start_all(c);

	director->cut_from_peers = director->cut_from_database = true;
	cluster_notify(c, director, (struct notification){.kind = NOTIFY_RELEASE_VOTE});
	for (int i = 0; i < 2; i++) {
		cluster_run(c, VOTE_RELEASE_TIMEOUT_MS);
		assert_int_equal(director->releases, 1);
	}
}

static void commit_oldest_level(struct cluster *c, struct cluster_node *director)
{
	AUTO_BUFFER row = BUFFER_INIT(16);

	assert_int_equal(schema_version_encode(SCHEMA_OLDEST, &row), OK);
	const uint64_t token = cluster_put(c, director, schema_version_key(), buffer_bytes(&row));

	assert_int_equal(cluster_await(c, token), OK);
	cluster_run(c, 100);
}

static void schema_version_waits_for_a_stopped_old_scheduler(void **state)
{
	struct cluster *c = *state;

	c->nodes[0].schema_version = c->nodes[1].schema_version = SCHEMA_OLDEST + 1;
	c->nodes[2].schema_version = SCHEMA_OLDEST;
	commit_oldest_level(c, cluster_start_all(c));
	assert_int_equal(cluster_await_director(c, NULL)->leader.leader.schema_version,
			 SCHEMA_OLDEST);
	for (int i = 0; i < CLUSTER_NODES; i++)
		cluster_kill(&c->nodes[i]);
	cluster_start(c, &c->nodes[0]);
	cluster_start(c, &c->nodes[1]);
	cluster_run(c, 20000);
	assert_true(cluster_await_director(c, NULL)->leader.leader.schema_version <= SCHEMA_OLDEST);
	c->nodes[2].schema_version = SCHEMA_OLDEST + 1;
	cluster_start(c, &c->nodes[2]);
	cluster_run(c, 10000);
	assert_int_equal(cluster_await_director(c, NULL)->leader.leader.schema_version,
			 SCHEMA_OLDEST + 1);
}

static void limit_of_one_scheduler_holds_the_schema_version(void **state)
{
	struct cluster *c = *state;

	for (int i = 0; i < CLUSTER_NODES; i++)
		c->nodes[i].schema_version = SCHEMA_OLDEST + 1;
	c->nodes[2].schema_limit = SCHEMA_OLDEST;
	commit_oldest_level(c, cluster_start_all(c));
	cluster_run(c, 10000);
	assert_int_equal(cluster_await_director(c, NULL)->leader.leader.schema_version,
			 SCHEMA_OLDEST);
	cluster_kill(&c->nodes[2]);
	c->nodes[2].schema_limit = 0;
	cluster_start(c, &c->nodes[2]);
	cluster_run(c, 20000);
	assert_int_equal(cluster_await_director(c, NULL)->leader.leader.schema_version,
			 SCHEMA_OLDEST + 1);
}

static void state_below_the_oldest_level_waits_only_for_live_schedulers(void **state)
{
	struct cluster *c = *state;

	c->nodes[2].schema_version = SCHEMA_OLDEST - 1;
	cluster_churn(c, cluster_start_all(c), 1, 1);
	assert_int_equal(cluster_await_director(c, NULL)->leader.leader.schema_version,
			 SCHEMA_OLDEST - 1);
	for (int i = 0; i < CLUSTER_NODES; i++)
		cluster_kill(&c->nodes[i]);
	cluster_start(c, &c->nodes[0]);
	cluster_start(c, &c->nodes[1]);
	cluster_run(c, 20000);
	assert_int_equal(cluster_await_director(c, NULL)->leader.leader.schema_version,
			 SCHEMA_OLDEST);
}

static void all_nodes_describe_the_same_store(void **state)
{
	struct cluster *c = *state;
	const struct cluster_node *director = cluster_start_all(c);
	struct store_description description;

	for (int i = 0; i < CLUSTER_NODES; i++) {
		store_describe(c->nodes[i].store, c->now_us, &description);
		assert_true(id_equal(description.id, director->leader.leader.store));
		assert_string_equal(description.director_name, director->info.name);
		assert_int_equal(description.quorum.healthy, CLUSTER_NODES);
		assert_true(description.quorum.tolerance > 0 && !description.is_last_replica);
		assert_int_equal(store_status(c->nodes[i].store).state, STORE_COUPLED);
	}
}

static void set_fault(struct cluster_node *node, uint64_t fault)
{
	node->paused = fault == 1;
	node->cut_from_peers = fault == 2 || fault == 3;
	node->cut_from_database = fault == 3 || fault == 4;
	node->loses_responses = fault == 5;
	node->request_delay_us = fault == 6 ? 5000000 : 0;
	if (fault == 7)
		cluster_kill(node);
}

static void guarantees_hold_through_100_director_faults(void **state)
{
	struct cluster *c = *state;
	struct rng rng;

	rng_init(&rng, 1);
	cluster_start_all(c);
	for (int round = 0; round < 100; round++) {
		struct cluster_node *victim = cluster_await_director(c, NULL);

		cluster_commit(c, victim, "a", rng_between(&rng, 1, 2000));
		set_fault(victim, rng_between(&rng, 1, 7));
		for (int i = 0; i < 30; i++) {
			struct cluster_node *node = &c->nodes[i % CLUSTER_NODES];

			if (node->leader.leader.serving && !node->paused) {
				cluster_commit(c, node, node->info.name, rng_between(&rng, 1, 500));
				cluster_fence(c, node);
			}
			cluster_run(c, rng_below(&rng, 500));
		}
		set_fault(victim, 0);
		cluster_start(c, victim);
		cluster_run(c, rng_below(&rng, 3000));
	}
	cluster_run(c, 20000);
	cluster_await_agreement(c);
	assert_true(c->latest_term > 30 && c->last_position > 300);
}

static enum config_store kind;

static int set_up(void **state)
{
	*state = cluster_open(kind);
	return 0;
}

static int tear_down(void **state)
{
	cluster_close(*state);
	return 0;
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(batches_are_applied_everywhere_in_order),
		TEST(standbys_follow_within_100_ms),
		TEST(largest_batches_survive_a_full_restart),
		TEST(only_the_director_commits_and_only_in_its_epoch),
		TEST(standby_takes_over_within_3_s),
		TEST(paused_director_cannot_commit_after_trimming),
		TEST(paused_director_fails_its_fence),
		TEST(fence_is_not_confirmed_by_an_earlier_response),
		TEST(isolated_director_steps_down),
		TEST(isolated_standby_does_not_disturb_the_director),
		TEST(lagging_standby_loads_a_snapshot),
		TEST(transfer_reaches_the_named_standby),
		TEST(release_is_answered_once_even_when_isolated),
		TEST(schema_version_waits_for_a_stopped_old_scheduler),
		TEST(limit_of_one_scheduler_holds_the_schema_version),
		TEST(state_below_the_oldest_level_waits_only_for_live_schedulers),
		TEST(all_nodes_describe_the_same_store),
		TEST(guarantees_hold_through_100_director_faults),
	};
	int failed = 0;

	kind = CONFIG_STORE_EMBEDDED;
	failed += cmocka_run_group_tests_name("embedded", tests, NULL, NULL);
	kind = CONFIG_STORE_ETCD;
	failed += cmocka_run_group_tests_name("etcd", tests, NULL, NULL);
	kind = CONFIG_STORE_DYNAMODB;
	failed += cmocka_run_group_tests_name("dynamodb", tests, NULL, NULL);
	return failed;
}
