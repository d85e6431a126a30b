/* Which workers hold back the level of the replicated state. */
#include "sched/director/control/context.h"
#include "test/unit/sched/director_talk.h"

#define OLD_LEVEL SCHEMA_OLDEST
#define NEW_LEVEL (SCHEMA_OLDEST + 1)

static void attach_old_worker(struct world *w)
{
	struct fake *worker = &w->worker[0];
	const struct attach_request request = {.node = worker->id,
					       .boot = worker->boot,
					       .serial = ++worker->serial,
					       .slots = worker->slots,
					       .complete = true,
					       .schema_version = OLD_LEVEL};
	struct buffer body = BUFFER_INIT(FRAME_MAX);

	worker->connected = true;
	worker->link = ++w->link;
	world_link(w, worker, true);
	fake_say(w, worker, FRAME_ATTACH, attach_request_encode(&request, &body), &body);
	world_pump(w);
	assert_true(worker->attached);
}

/* The only scheduler has been upgraded. Gossip has not told it of the registered worker yet. */
static int restart_director(void **state)
{
	struct world *w = *state = world_open(100);
	const struct director_config upgraded = {.self = world_id(0xd0),
						 .boot = 2,
						 .lease_ms = LEASE_MS,
						 .schema_version = NEW_LEVEL};

	w->worker[0].mute = true; /* it attaches only when the test says so */
	attach_old_worker(w);
	assert_int_equal(schema_version_read(w->kv), OLD_LEVEL);

	world_cut(w, 0);
	director_close(w->director[0]);
	director_close(w->director[1]);
	w->director[0] = director_open(&upgraded, w->kv);
	w->director[1] = NULL;
	w->level = NEW_LEVEL;
	world_lead(w, 0);
	return 0;
}

static int close_world(void **state)
{
	world_close(*state);
	return 0;
}

static void restarted_director_waits_for_a_registered_worker(void **state)
{
	struct world *w = *state;

	world_pass(w, SECOND);
	assert_int_equal(schema_version_read(w->kv), OLD_LEVEL);
	attach_old_worker(w);
	for (int i = 0; i < 20; i++) {
		fake_ask(w, &w->worker[0]);
		world_pass(w, SECOND);
	}
	assert_int_equal(schema_version_read(w->kv), OLD_LEVEL);
}

static void worker_that_never_returns_does_not_hold_the_level(void **state)
{
	struct world *w = *state;

	world_pass(w, 20 * SECOND);
	assert_int_equal(schema_version_read(w->kv), NEW_LEVEL);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, restart_director, close_world)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(restarted_director_waits_for_a_registered_worker),
		TEST(worker_that_never_returns_does_not_hold_the_level),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
