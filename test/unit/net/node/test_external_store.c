/* What the external store does beyond the contract of store.h, on models of both databases. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "sched/store/external/writer.h"
#include "test/database/cluster.h"

static struct bytes get_record(const struct cluster *c, const char *name)
{
	const struct model_key key = database_model_key(&c->database, "test", name);
	struct bytes value;

	assert_int_equal(kv_get(c->database.records, bytes_str(key.s), &value), OK);
	return value;
}

static void put_record(struct cluster *c, const char *name, struct bytes value)
{
	const struct model_key key = database_model_key(&c->database, "test", name);

	assert_int_equal(kv_put(c->database.records, bytes_str(key.s), value), OK);
}

static struct store_head get_head(const struct cluster *c)
{
	struct store_head head;

	assert_int_equal(
		layout_open_head(&c->nodes[0].keyring, get_record(c, LAYOUT_HEAD_KEY), &head), OK);
	return head;
}

static void set_head_state(struct cluster *c, enum head_state state)
{
	struct store_head head = get_head(c);
	struct buffer record;

	head.state = state;
	head.revision++;
	snprintf(head.note, sizeof(head.note), "embedded");
	buffer_init(&record, DATABASE_VALUE_MAX);
	layout_seal_head(&c->nodes[0].keyring, &head, &record);
	put_record(c, LAYOUT_HEAD_KEY, buffer_bytes(&record));
	buffer_fini(&record);
}

static void assert_problem(const struct cluster_node *node, const char *text)
{
	const char *problem = external_problem(node->external);

	if (problem == NULL || strstr(problem, text) == NULL)
		fail_msg("expected \"%s\", got \"%s\"", text, problem ? problem : "");
	assert_false(node->leader.leader.serving);
	assert_int_equal(store_status(node->store).state, STORE_FAULT);
}

static void await_problem_everywhere(struct cluster *c, const char *text)
{
	cluster_run(c, 30000);
	for (int i = 0; i < CLUSTER_NODES; i++)
		assert_problem(&c->nodes[i], text);
}

static void lost_response_still_commits_once(void **state)
{
	struct cluster *c = *state;
	struct cluster_node *director = cluster_start_all(c);

	director->loses_responses = true;
	uint64_t token = cluster_commit(c, director, "a", 1);
	director->loses_responses = false;
	assert_int_equal(cluster_await(c, token), OK);
	assert_int_equal(get_head(c).log.position, 1);
	assert_int_equal(c->latest_term, 1);
}

static void write_that_arrives_after_trimming_has_no_effect(void **state)
{
	struct cluster *c = *state;
	struct cluster_node *director = cluster_start_all(c);

	director->request_delay_us = 20000000;
	uint64_t token = cluster_commit(c, director, "k0", 1);
	director->request_delay_us = 0;
	assert_int_equal(cluster_await(c, token), OK);
	cluster_churn(c, director, 80, 2000);
	assert_true(get_head(c).log_first > 0);
	cluster_run(c, 20000);
	assert_int_equal(get_head(c).log.position, 81);
	assert_int_equal(c->latest_term, 1);
}

static void stored_size_levels_off(void **state)
{
	struct cluster *c = *state;
	struct cluster_node *director = cluster_start_all(c);

	for (int i = 0; i < 50; i++) {
		cluster_churn(c, director, 20, 1000);
		assert_true(kv_size(c->database.records) < 100000);
	}
}

static void unfinished_snapshot_is_deleted(void **state)
{
	struct cluster *c = *state;
	struct cluster_node *director = cluster_start_all(c);

	assert_int_equal(cluster_await(c, cluster_commit(c, director, "a", 400000)), OK);
	cluster_kill(director);
	director = cluster_await_director(c, director);
	assert_true(get_head(c).chunks_end > get_head(c).snapshot_end);
	assert_int_equal(cluster_await(c, cluster_commit(c, director, "a", 1)), OK);
	cluster_run(c, 20000);
	assert_int_equal(kv_count(c->database.records), 2);
}

static void scheduler_with_an_empty_disk_resumes_alone(void **state)
{
	struct cluster *c = *state;

	cluster_start(c, &c->nodes[0]);
	cluster_churn(c, cluster_await_director(c, NULL), 50, 1000);
	cluster_kill(&c->nodes[0]);
	cluster_start(c, &c->nodes[1]);
	assert_int_equal(cluster_await_director(c, NULL)->position, 50);
}

static void slow_or_briefly_absent_database_causes_no_election(void **state)
{
	struct cluster *c = *state;
	struct cluster_node *director = cluster_start_all(c);

	c->database.overloaded = true;
	uint64_t token = cluster_commit(c, director, "a", 1);
	cluster_run(c, 3000);
	c->database.overloaded = false;
	c->database.auth_token++;
	assert_int_equal(cluster_await(c, token), OK);
	for (int i = 0; i < CLUSTER_NODES; i++)
		c->nodes[i].request_delay_us = 2500000;
	cluster_churn(c, director, 20, 10);
	assert_int_equal(c->latest_term, 1);
}

static void outage_costs_one_election(void **state)
{
	struct cluster *c = *state;
	bool *faults[] = {&c->database.overloaded, &c->database.read_only};

	cluster_start_all(c);
	for (uint64_t i = 0; i < 2; i++) {
		*faults[i] = true;
		await_problem_everywhere(c, "store unavailable");
		*faults[i] = false;
		cluster_run(c, 10000);
		cluster_start_all(c);
		assert_int_equal(c->latest_term, 2 + i);
	}
}

static void director_without_the_database_is_replaced(void **state)
{
	struct cluster *c = *state;
	struct cluster_node *old = cluster_start_all(c);

	old->cut_from_database = true;
	const struct cluster_node *director = cluster_await_director(c, old);
	cluster_run(c, 100);
	assert_problem(old, "store unavailable");
	old->cut_from_database = false;
	assert_ptr_equal(cluster_start_all(c), director);
}

static void idle_cluster_makes_few_requests(void **state)
{
	struct cluster *c = *state;

	cluster_start_all(c);
	c->database.requests = 0;
	cluster_run(c, 100000);
	assert_in_range(c->database.requests, 1,
			c->database.kind == CONFIG_STORE_DYNAMODB ? 63 : 153);
}

static void records_are_encrypted_and_need_the_key(void **state)
{
	struct cluster *c = *state;
	struct bytes key = {0}, value;

	cluster_churn(c, cluster_start_all(c), 20, 1000);
	while (kv_next(c->database.records, key, &key, &value) == OK)
		assert_null(memmem(value.data, value.len, "SSSSSSSS", 8));
	cluster_kill(&c->nodes[2]);
	c->nodes[2].keyring.store_key[0]++;
	cluster_start(c, &c->nodes[2]);
	cluster_run(c, 1000);
	assert_problem(&c->nodes[2], "another key");
}

static void switch_store_key(struct keyring *keyring)
{
	memcpy(keyring->other_store_keys[keyring->other_store_key_count++], keyring->store_key, 32);
	keyring->store_key[0]++;
}

static void key_switch_reencrypts_the_database(void **state)
{
	struct cluster *c = *state;
	struct cluster_node *director = cluster_start_all(c);
	struct cluster_node *late = &c->nodes[director == &c->nodes[0]];

	cluster_churn(c, director, 20, 1000);
	for (int i = 0; i < CLUSTER_NODES; i++)
		if (&c->nodes[i] != late)
			switch_store_key(&c->nodes[i].keyring);
	cluster_churn(c, director, 2, 10);
	cluster_run(c, 1000);
	assert_problem(late, "another key");
	switch_store_key(&late->keyring);
	cluster_run(c, 30000);
	assert_null(external_problem(late->external));
	assert_true(director->leader.leader.serving);
	const struct store_head head = get_head(c);
	const size_t size = kv_size(store_map(director->store));

	assert_false(store_head_has_garbage(&head));
	for (int i = 0; i < CLUSTER_NODES; i++) {
		cluster_kill(&c->nodes[i]);
		c->nodes[i].keyring.other_store_key_count = 0;
	}
	assert_int_equal(kv_size(store_map(cluster_start_all(c)->store)), size);
}

static void misplaced_record_is_reported(void **state)
{
	struct cluster *c = *state;

	cluster_start(c, &c->nodes[0]);
	cluster_churn(c, cluster_await_director(c, NULL), 3, 10);
	cluster_kill(&c->nodes[0]);
	struct kv *intact = kv_snapshot(c->database.records);
	put_record(c, layout_key(LAYOUT_LOG, 1).s, get_record(c, layout_key(LAYOUT_LOG, 2).s));
	cluster_start(c, &c->nodes[0]);
	cluster_run(c, 10000);
	assert_problem(&c->nodes[0], "damaged record log/0000000000000001");
	kv_move(c->database.records, intact);
	kv_close(intact);
	assert_int_equal(cluster_await_director(c, NULL)->position, 3);
}

static void cluster_ids_that_share_a_prefix_are_separate(void **state)
{
	static const char *const ids[CLUSTER_NODES] = {"test", "tes", "testlog"};
	struct cluster *c = *state;

	c->unchecked = true;
	for (uint32_t i = 0; i < CLUSTER_NODES; i++) {
		snprintf(c->nodes[i].keyring.cluster, sizeof(c->nodes[i].keyring.cluster), "%s",
			 ids[i]);
		cluster_start(c, &c->nodes[i]);
		cluster_churn(c, cluster_await_director(c, NULL), 50 + i, 1000);
		cluster_kill(&c->nodes[i]);
	}
	for (uint32_t i = 0; i < CLUSTER_NODES; i++) {
		cluster_start(c, &c->nodes[i]);
		cluster_run(c, 1000);
		assert_true(c->nodes[i].leader.leader.serving);
		assert_int_equal(c->nodes[i].position, 50 + i);
	}
}

static void wiped_database_is_not_recreated(void **state)
{
	struct cluster *c = *state;

	cluster_start_all(c);
	kv_clear(c->database.records);
	await_problem_everywhere(c, "lost this cluster's state");
	for (int i = 0; i < CLUSTER_NODES; i++)
		cluster_kill(&c->nodes[i]);
	for (int i = 0; i < CLUSTER_NODES; i++)
		cluster_start(c, &c->nodes[i]);
	await_problem_everywhere(c, "lost this cluster's state");
	assert_int_equal(kv_count(c->database.records), 0);
}

static void rollback_stops_the_cluster_until_a_restart(void **state)
{
	struct cluster *c = *state;
	struct cluster_node *director = cluster_start_all(c);
	struct kv *backup = kv_snapshot(c->database.records);

	cluster_commit(c, director, "lost", 1);
	cluster_run(c, 200);
	kv_move(c->database.records, backup);
	kv_close(backup);
	await_problem_everywhere(c, "rolled back from position 1 to 0");

	/* The others must not append the new history to their old one. */
	c->unchecked = true;
	cluster_next(c, director)->paused = true;
	cluster_kill(director);
	cluster_start(c, director);
	cluster_churn(c, cluster_await_director(c, NULL), 5, 10);
	cluster_next(c, director)->paused = false;
	cluster_await_agreement(c);
	assert_false(cluster_has_key(director, "lost"));

	external_observe_term(director->external, 40);
	cluster_run(c, 1000);
	assert_int_equal(c->latest_term, 41);
}

static void unmigrated_embedded_state_is_not_abandoned(void **state)
{
	struct cluster *c = *state;
	struct cluster_node *node = &c->nodes[0];

	node->embedded_store = (struct id){{7}};
	cluster_start(c, node);
	cluster_run(c, 10000);
	assert_problem(node, "witan store migrate");
	assert_int_equal(kv_count(c->database.records), 0);
	cluster_start(c, &c->nodes[1]);
	cluster_run(c, 10000);
	assert_problem(node, "witan store migrate");
	cluster_kill(node);
	node->embedded_store = get_head(c).store;
	cluster_start_all(c);
}

static void migration_states_stop_the_schedulers(void **state)
{
	struct cluster *c = *state;

	cluster_start_all(c);
	set_head_state(c, HEAD_IMPORTING);
	await_problem_everywhere(c, "unfinished migration");
	set_head_state(c, HEAD_MIGRATED);
	await_problem_everywhere(c, "migrated to embedded");
	set_head_state(c, HEAD_ACTIVE);
	cluster_start_all(c);
}

/* Start one scheduler that uses the production rule for snapshots. */
static struct cluster_node *start_with_rows(struct cluster *c, uint32_t count, size_t size)
{
	c->nodes[0].snapshot_every = 0;
	cluster_start(c, &c->nodes[0]);
	struct cluster_node *director = cluster_await_director(c, NULL);

	for (uint32_t i = 0; i < count; i++) {
		char key[16];

		snprintf(key, sizeof(key), "row%u", i);
		assert_int_equal(cluster_await(c, cluster_commit(c, director, key, size)), OK);
	}
	return director;
}

static void compaction_leaves_capacity_for_commits(void **state)
{
	struct cluster *c = *state;
	struct cluster_node *director = start_with_rows(c, 6, 500000);

	c->limits_capacity = true;
	for (int i = 0; i < 400; i++) {
		uint64_t start_us = c->now_us;

		assert_int_equal(cluster_await(c, cluster_commit(c, director, "a", 8000)), OK);
		assert_in_range(c->now_us - start_us, 0, 100000);
		cluster_run(c, 300);
	}
	assert_true(get_head(c).chunks_first > 0);
	assert_int_equal(c->latest_term, 1);
}

static void compaction_keeps_up_with_constant_load(void **state)
{
	static const size_t sizes[] = {100, 20000, 200000};
	struct cluster *c = *state;
	struct cluster_node *director = start_with_rows(c, 2, 500000);

	c->limits_capacity = true;
	director->request_delay_us = 100000;
	for (size_t i = 0; i < sizeof(sizes) / sizeof(sizes[0]); i++) {
		uint64_t end = get_head(c).log.record + 40;

		while (get_head(c).log_first < end) {
			assert_int_equal(
				cluster_await(c, cluster_commit(c, director, "a", sizes[i])), OK);
			assert_in_range(kv_size(c->database.records), 0, 16u << 20);
		}
	}
}

static void small_records_load_in_large_pages(void **state)
{
	struct cluster *c = *state;

	cluster_kill(start_with_rows(c, 640, 100));
	c->database.requests = 0;
	cluster_start(c, &c->nodes[0]);
	assert_int_equal(cluster_await_director(c, NULL)->position, 640);
	assert_in_range(c->database.requests, 1, 15);
}

static void reader_waits_for_the_rest_of_a_transaction(void **state)
{
	struct cluster *c = *state;

	cluster_kill(start_with_rows(c, 1, 100000));
	struct kv *complete = kv_snapshot(c->database.records);
	const struct model_key key =
		database_model_key(&c->database, "test", layout_key(LAYOUT_LOG, 1).s);

	kv_delete(c->database.records, bytes_str(key.s));
	cluster_start(c, &c->nodes[0]);
	cluster_run(c, 1000);
	assert_false(c->nodes[0].leader.leader.serving);
	assert_null(external_problem(c->nodes[0].external));
	kv_move(c->database.records, complete);
	kv_close(complete);
	assert_true(cluster_has_key(cluster_await_director(c, NULL), "row0"));
}

static void reader_restarts_when_its_snapshot_is_trimmed(void **state)
{
	struct cluster *c = *state;
	struct cluster_node *director = start_with_rows(c, 3, 400000), *reader = &c->nodes[1];

	cluster_run(c, 20000);
	uint64_t snapshot_end = get_head(c).snapshot_end;
	c->database.page_max = 1;
	cluster_start(c, reader);
	cluster_run(c, 20);
	assert_int_equal(reader->restores, 0);
	reader->paused = true;
	while (get_head(c).chunks_first < snapshot_end)
		cluster_churn(c, director, 1, 30000);
	reader->paused = false;
	cluster_await_agreement(c);
	assert_int_equal(reader->restores, 1);
}

static void busy_director_in_a_smaller_partition_is_replaced(void **state)
{
	struct cluster *c = *state;

	for (uint64_t delay_us = 5000; delay_us <= 100000; delay_us *= 20) {
		struct cluster_node *old = cluster_start_all(c);
		uint64_t start_us = c->now_us;

		for (int i = 0; i < CLUSTER_NODES; i++)
			c->nodes[i].request_delay_us = delay_us;
		old->cut_from_peers = true;
		while (cluster_await(c, cluster_commit(c, old, "a", 1)) == OK)
			assert_in_range(c->now_us - start_us, 0, 20000000);
		cluster_await_director(c, old);
		old->cut_from_peers = false;
	}
}

static void new_scheduler_does_not_recreate_a_slow_wiped_database(void **state)
{
	struct cluster *c = *state;

	start_with_rows(c, 1, 1);
	kv_clear(c->database.records);
	c->nodes[1].request_delay_us = 100000;
	c->nodes[1].cut_from_database = true;
	cluster_start(c, &c->nodes[1]);
	cluster_run(c, 500);
	c->nodes[1].cut_from_database = false;
	cluster_run(c, 60000);
	assert_int_equal(kv_count(c->database.records), 0);
	assert_problem(&c->nodes[1], "lost this cluster's state");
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
		TEST(lost_response_still_commits_once),
		TEST(write_that_arrives_after_trimming_has_no_effect),
		TEST(stored_size_levels_off),
		TEST(unfinished_snapshot_is_deleted),
		TEST(scheduler_with_an_empty_disk_resumes_alone),
		TEST(slow_or_briefly_absent_database_causes_no_election),
		TEST(outage_costs_one_election),
		TEST(director_without_the_database_is_replaced),
		TEST(idle_cluster_makes_few_requests),
		TEST(records_are_encrypted_and_need_the_key),
		TEST(key_switch_reencrypts_the_database),
		TEST(misplaced_record_is_reported),
		TEST(cluster_ids_that_share_a_prefix_are_separate),
		TEST(wiped_database_is_not_recreated),
		TEST(rollback_stops_the_cluster_until_a_restart),
		TEST(unmigrated_embedded_state_is_not_abandoned),
		TEST(migration_states_stop_the_schedulers),
		TEST(compaction_leaves_capacity_for_commits),
		TEST(compaction_keeps_up_with_constant_load),
		TEST(small_records_load_in_large_pages),
		TEST(reader_waits_for_the_rest_of_a_transaction),
		TEST(reader_restarts_when_its_snapshot_is_trimmed),
		TEST(busy_director_in_a_smaller_partition_is_replaced),
		TEST(new_scheduler_does_not_recreate_a_slow_wiped_database),
	};
	int failed = 0;

	kind = CONFIG_STORE_ETCD;
	failed += cmocka_run_group_tests_name("etcd", tests, NULL, NULL);
	kind = CONFIG_STORE_DYNAMODB;
	failed += cmocka_run_group_tests_name("dynamodb", tests, NULL, NULL);
	return failed;
}
