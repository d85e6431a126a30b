/* Slow members during a mass start, and the return to quick detection. */
#include "gossip/internal.h"
#include "test/unit/gossip/world.h"

static uint32_t count_failures(const struct world *w)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < w->count; i++)
		count += w->node[i].failures;
	return count;
}

static void start_range(struct world *w, uint32_t first, uint32_t end)
{
	for (uint32_t i = first; i < end; i++) {
		world_start(w, i);
		if (i > 0)
			world_join(w, i, 0);
	}
}

static void hangup_during_a_probe_is_no_closed_port(void **state)
{
	struct world *w = world_grown(8, 1);
	const struct event hangup = {
		.kind = EVENT_LINK,
		.link = {.peer.id = w->node[0].me.id, .purpose = PURPOSE_RPC, .broken = true}};

	(void)state;
	world_run(w, 10 * SECOND);
	world_freeze(w, 0, 3 * SECOND / 2);
	world_tell(w, 1, hangup);
	world_tell(w, 1, hangup);
	world_run(w, 10 * SECOND);
	assert_int_equal(count_failures(w), 0);
	world_close(w);
}

static void scheduler_that_stalls_in_a_mass_start_stays_alive(void **state)
{
	struct world *w = world_open(140, 1);

	(void)state;
	w->node[0].facts.roles = ROLE_SCHEDULER;
	start_range(w, 0, w->count);
	world_run(w, 10 * SECOND);
	world_freeze(w, 0, 30 * SECOND);
	world_run(w, 100 * SECOND);
	assert_int_equal(count_failures(w), 0);
	world_kill(w, 0);
	world_run(w, 8 * SECOND);
	assert_true(world_agrees(w));
	world_close(w);
}

static void pauses_do_not_restart_a_long_suspicion(void **state)
{
	struct world *w = world_open(140, 1);

	(void)state;
	w->node[0].facts.roles = ROLE_SCHEDULER;
	start_range(w, 0, w->count);
	world_run(w, 30 * SECOND);
	world_kill(w, 0);
	for (uint32_t i = 0; i < 4; i++) {
		world_run(w, 25 * SECOND);
		world_freeze(w, 1, 2 * SECOND);
	}
	assert_int_equal(world_state(w, 1, 0), MEMBER_DEAD);
	world_close(w);
}

static void failures_after_a_slow_start_are_reported_quickly(void **state)
{
	struct world *w = world_open(40, 1);

	(void)state;
	start_range(w, 0, 3);
	world_run(w, 5 * SECOND);
	world_freeze(w, 0, 15 * SECOND);
	start_range(w, 3, w->count);
	world_run(w, 20 * SECOND);
	for (uint32_t i = 35; i < w->count; i++)
		world_kill(w, i);
	world_run(w, 15 * SECOND);
	assert_true(world_agrees(w));
	assert_int_equal(w->node[1].isolated, 0);
	world_close(w);
}

static void joining_node_waits_for_its_only_peer(void **state)
{
	struct world *w = world_open(41, 1);

	(void)state;
	w->own_cards = true;
	start_range(w, 0, 40);
	world_run(w, 10 * SECOND);
	w->delay_min_us = w->delay_max_us = SECOND / 100;
	start_range(w, 40, 41);
	while (world_state(w, 40, 0) != MEMBER_ALIVE)
		world_run(w, SECOND / 1000);
	world_split(w, 40, true);
	world_run(w, 20 * SECOND);
	assert_int_equal(swim_size(w->node[40].swim), 2);
	world_close(w);
}

static void slow_join_backs_off_until_the_views_agree(void **state)
{
	struct world *w = world_open(61, 1);

	(void)state;
	start_range(w, 0, 60);
	world_run(w, 60 * SECOND);
	world_freeze(w, 0, 3 * SECOND / 2);
	start_range(w, 60, 61);
	world_run(w, 2 * SECOND);
	assert_true(swim_is_backing_off(w->node[60].swim));
	world_run(w, 15 * SECOND);
	assert_false(swim_is_backing_off(w->node[60].swim));
	world_close(w);
}

static void busy_seed_earns_the_other_seed_more_time(void **state)
{
	struct world *w = world_open(3, 1);

	(void)state;
	start_range(w, 0, 1);
	world_freeze(w, 0, 60 * SECOND);
	start_range(w, 2, 3);
	world_run(w, 15 * SECOND);
	world_start(w, 1);
	world_join(w, 2, 1);
	world_run(w, SECOND / 2);
	world_freeze(w, 1, 20 * SECOND);
	world_run(w, 19 * SECOND);
	assert_int_equal(world_state(w, 2, 1), MEMBER_SUSPECT);
	world_close(w);
}

static void restart_members_for(struct world *w, uint32_t seconds)
{
	for (uint32_t i = 0; i < 2 * seconds; i++) {
		const uint32_t member = 2 + i % (w->count - 2);

		world_kill(w, member);
		start_range(w, member, member + 1);
		world_run(w, SECOND / 2);
	}
}

static void churn_extends_a_backoff_for_a_limited_time(void **state)
{
	struct world *w = world_open(132, 1);

	(void)state;
	start_range(w, 0, 2);
	world_run(w, SECOND);
	start_range(w, 2, w->count);
	world_run(w, 10 * SECOND);
	assert_false(swim_is_backing_off(w->node[1].swim));
	world_freeze(w, 1, 2 * SECOND);
	restart_members_for(w, 60);
	assert_true(swim_is_backing_off(w->node[1].swim));
	restart_members_for(w, 25);
	assert_false(swim_is_backing_off(w->node[1].swim));
	world_close(w);
}

static void joining_a_large_cluster_is_no_mass_start(void **state)
{
	struct world *w = world_open(61, 1);

	(void)state;
	for (uint32_t i = 0; i < 60; i++) {
		world_start(w, i);
		if (i > 0)
			world_join(w, i, 0);
	}
	world_run(w, 70 * SECOND);
	world_start(w, 60);
	world_join(w, 60, 0);
	world_run(w, SECOND);
	assert_int_equal(swim_size(w->node[60].swim), 61);
	assert_false(backoff_is_mass_start(w->node[60].swim));
	world_close(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(joining_a_large_cluster_is_no_mass_start),
		cmocka_unit_test(hangup_during_a_probe_is_no_closed_port),
		cmocka_unit_test(scheduler_that_stalls_in_a_mass_start_stays_alive),
		cmocka_unit_test(pauses_do_not_restart_a_long_suspicion),
		cmocka_unit_test(failures_after_a_slow_start_are_reported_quickly),
		cmocka_unit_test(joining_node_waits_for_its_only_peer),
		cmocka_unit_test(slow_join_backs_off_until_the_views_agree),
		cmocka_unit_test(busy_seed_earns_the_other_seed_more_time),
		cmocka_unit_test(churn_extends_a_backoff_for_a_limited_time),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
