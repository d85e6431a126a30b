/* A director raises state below SCHEMA_OLDEST with its first batch, unless a live node cannot follow. */
#include "sched/director/model/audit.h"
#include "sched/shared/job/records/state_key.h"
#include "test/unit/sched/director_talk.h"

#define STORED_LEVEL 6u

/* The schedulers of a stopped cluster start with this release. None of them leads yet. */
static int open_old_cluster(void **state)
{
	struct world *w = *state = world_open(100);
	AUTO_BUFFER row = BUFFER_INIT(16);

	assert_int_equal(schema_version_encode(STORED_LEVEL, &row), OK);
	assert_int_equal(kv_put(w->kv, schema_version_key(), buffer_bytes(&row)), OK);
	for (int i = 0; i < DIRECTORS; i++) {
		director_close(w->director[i]);
		w->director[i] = world_director(w, (uint8_t)i, 100);
	}
	return 0;
}

static int close_world(void **state)
{
	world_close(*state);
	return 0;
}

static void lead_with_voters_at(struct world *w, uint32_t level)
{
	w->level = level;
	world_lead(w, 0);
}

static bool has_audit_text(const struct world *w, const char *text)
{
	struct audit_record record;
	struct bytes value;

	for (uint64_t at = 0; state_log_next(w->kv, STATE_AUDIT, &at, &value);)
		if (audit_record_decode(value, &record) == OK && strcmp(record.text, text) == 0)
			return true;
	return false;
}

static void new_cluster_starts_at_the_oldest_level(void **state)
{
	struct world *w = world_open(100);

	(void)state;
	assert_int_equal(schema_version_read(w->kv), SCHEMA_OLDEST);
	assert_false(has_audit_text(w, "state level 1 to 9"));
	world_close(w);
}

static void first_batch_raises_the_level(void **state)
{
	struct world *w = *state;

	lead_with_voters_at(w, SCHEMA_OLDEST);
	assert_int_equal(w->commits, 1);
	assert_int_equal(schema_version_read(w->kv), SCHEMA_OLDEST);
	assert_true(has_audit_text(w, "state level 6 to 9"));
}

static void leader_waits_for_the_versions_of_live_voters(void **state)
{
	struct world *w = *state;

	lead_with_voters_at(w, 0);
	world_pass(w, 60 * SECOND);
	assert_false(director_stats(w->director[0]).serving);
	assert_int_equal(w->commits, 0);

	w->term--; /* the same term */
	lead_with_voters_at(w, SCHEMA_OLDEST);
	assert_true(director_stats(w->director[0]).serving);
	assert_int_equal(schema_version_read(w->kv), SCHEMA_OLDEST);
}

static void leader_exits_beside_a_voter_that_cannot_follow(void **state)
{
	struct world *w = *state;
	const struct event event = {
		.kind = EVENT_NOTIFICATION,
		.now_us = w->now_us,
		.wall_us = w->wall_us,
		.notification = {.kind = NOTIFY_LEADER,
				 .leader = {.epoch = {1, w->term + 1},
					    .node_id = world_id(0xd0),
					    .is_self = true,
					    .serving = true,
					    .schema_version = SCHEMA_OLDEST - 1}}};

	director_step(w->director[0], &event, w->outbox);
	const struct effect *last = outbox_at(w->outbox, outbox_count(w->outbox) - 1);

	assert_int_equal(last->kind, EFFECT_EXIT);
	assert_int_equal(last->exit_code, EXIT_CONFIG);
	world_pass(w, 60 * SECOND);
	assert_int_equal(w->commits, 0);
	assert_int_equal(schema_version_read(w->kv), STORED_LEVEL);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, open_old_cluster, close_world)

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(new_cluster_starts_at_the_oldest_level),
		TEST(first_batch_raises_the_level),
		TEST(leader_waits_for_the_versions_of_live_voters),
		TEST(leader_exits_beside_a_voter_that_cannot_follow),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
