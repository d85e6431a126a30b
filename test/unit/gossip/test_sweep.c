/* Correlated failures, and what must not be mistaken for them. */
#include "test/unit/gossip/world.h"

#define MEMBERS 60u

static uint32_t boundary, false_deaths, suspicions;

/* A death is false if both members are on the same side of `boundary`. */
static void count_reports(struct world *w, uint32_t at, const struct notification *n)
{
	if (n->kind != NOTIFY_MEMBER)
		return;
	const uint32_t subject = world_at(w, n->member.info->addr);

	false_deaths += n->member.state == MEMBER_DEAD && (at < boundary) == (subject < boundary);
	suspicions += n->member.state != MEMBER_ALIVE && at == 0;
}

static struct world *idle_cluster(uint32_t members, uint32_t side)
{
	struct world *w = world_grown(members, 1);

	world_run(w, 20 * SECOND);
	w->told = count_reports;
	boundary = side;
	false_deaths = suspicions = 0;
	return w;
}

static void kill_from(struct world *w, uint32_t first)
{
	for (uint32_t i = first; i < w->count; i++)
		world_kill(w, i);
}

static void survivors_know_all_failures_within_seconds(void **state)
{
	(void)state;
	for (uint32_t survivors = 6; survivors < MEMBERS; survivors += 24) {
		struct world *w = idle_cluster(MEMBERS, survivors);

		kill_from(w, survivors);
		world_run(w, 10 * SECOND);
		assert_true(world_agrees(w));
		assert_int_equal(false_deaths, 0);
		world_close(w);
	}
}

static uint32_t events_received;

static void count_events(struct world *w, uint32_t at, const struct notification *n)
{
	(void)w;
	(void)at;
	events_received += n->kind == NOTIFY_USER_EVENT;
}

static void event_reaches_the_survivors_before_the_failures_are_known(void **state)
{
	(void)state;
	for (uint32_t survivors = 2; survivors <= 6; survivors++) {
		struct world *w = idle_cluster(MEMBERS, survivors);

		w->told = count_events;
		events_received = 0;
		kill_from(w, survivors);
		for (uint32_t i = 0; i < 8; i++) {
			struct user_event event = {.name = BYTES("failover")};

			assert_int_equal(
				swim_send_user_event(w->node[0].swim, &event, w->now_us, w->out),
				OK);
			world_carry(w, 0);
			world_run(w, SECOND);
		}
		world_run(w, 20 * SECOND);
		assert_int_equal(events_received, 8 * survivors);
		world_close(w);
	}
}

static void healed_partition_removes_no_reachable_member(void **state)
{
	(void)state;
	for (uint64_t cut_us = 2 * SECOND; cut_us <= 7 * SECOND; cut_us += SECOND) {
		struct world *w = idle_cluster(MEMBERS, 10);

		world_split(w, 10, true);
		world_run(w, cut_us);
		world_split(w, 10, false);
		world_run(w, 20 * SECOND);
		assert_true(world_agrees(w));
		assert_int_equal(false_deaths, 0);
		world_close(w);
	}
}

static void rack_that_has_flapped_is_still_detected(void **state)
{
	struct world *w = idle_cluster(MEMBERS, 20);

	(void)state;
	for (uint32_t round = 0; round < 2; round++) {
		world_split(w, 20, true);
		world_run(w, 2 * SECOND);
		world_split(w, 20, false);
		world_run(w, 30 * SECOND);
	}
	kill_from(w, 20);
	world_run(w, 15 * SECOND);
	assert_true(world_agrees(w));
	world_close(w);
}

static void last_member_back_from_a_partition_is_not_taken_for_flapping(void **state)
{
	struct world *w = idle_cluster(16, 12);

	(void)state;
	world_split(w, 12, true);
	world_run(w, 8 * SECOND);
	world_split(w, 12, false);
	world_run(w, 30 * SECOND);
	kill_from(w, 12);
	world_run(w, 12 * SECOND);
	assert_true(world_agrees(w));
	world_close(w);
}

static void halves_joined_by_one_member_stay_alive(void **state)
{
	struct world *w = idle_cluster(MEMBERS, 0);

	(void)state;
	world_split(w, MEMBERS / 2, true);
	for (uint32_t i = 0; i < MEMBERS; i++) {
		world_cut(w, 0, i, false);
		world_cut(w, i, 0, false);
	}
	world_run(w, 120 * SECOND);
	/* Half of all gossip is lost, so one observer can still miss a refutation. */
	assert_in_range(false_deaths, 0, 2);
	world_close(w);
}

static void node_that_is_cut_off_accuses_nobody(void **state)
{
	struct world *w = idle_cluster(MEMBERS, 1);

	(void)state;
	world_split(w, 1, true);
	world_run(w, 30 * SECOND);
	world_split(w, 1, false);
	world_run(w, 20 * SECOND);
	assert_true(world_agrees(w));
	assert_int_equal(suspicions, 0);
	world_close(w);
}

static void time_asleep_does_not_count_as_isolation(void **state)
{
	struct world *w = idle_cluster(6, 1);

	(void)state;
	world_split(w, 1, true);
	world_freeze(w, 0, 30 * SECOND);
	world_run(w, 45 * SECOND);
	assert_int_equal(suspicions, 0);
	world_close(w);
}

/* Like processes on a machine with too few cores, all members run late by varying times. */
static void overload_causes_no_death(void **state)
{
	struct world *w = idle_cluster(MEMBERS, 0);

	(void)state;
	for (uint64_t second = 1; second <= 40; second++) {
		const uint64_t longest_us = (second < 12 ? second : 12) * SECOND / 2;

		for (uint32_t i = 0; i < MEMBERS; i++)
			if (w->node[i].frozen_us < w->now_us && rng_below(&w->rng, 3) == 0)
				world_freeze(w, i, rng_below(&w->rng, longest_us));
		world_run(w, SECOND);
	}
	world_run(w, 30 * SECOND);
	assert_true(world_agrees(w));
	assert_int_equal(false_deaths, 0);
	world_close(w);
}

static void tombstones_do_not_slow_healing(void **state)
{
	struct world *w = idle_cluster(156, 2);

	(void)state;
	kill_from(w, 6);
	world_run(w, 60 * SECOND);
	for (uint32_t round = 0; round < 4; round++) {
		world_split(w, 2, true);
		world_run(w, 700 * SECOND);
		assert_int_equal(world_state(w, 0, 5), MEMBER_DEAD);
		world_split(w, 2, false);
		world_run(w, 12 * SECOND);
		assert_true(world_agrees(w));
	}
	world_close(w);
}

static void mass_start_needs_few_datagrams(void **state)
{
	struct world *w = world_open(200, 1);

	(void)state;
	for (uint32_t i = 0; i < w->count; i++)
		world_start(w, i);
	for (uint32_t i = 1; i < w->count; i++)
		world_join(w, i, 0);
	world_run(w, 10 * SECOND);
	assert_true(world_agrees(w));
	assert_in_range(w->datagrams / w->count, 0, 85); /* gossip alone needs 105 */
	world_close(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(survivors_know_all_failures_within_seconds),
		cmocka_unit_test(event_reaches_the_survivors_before_the_failures_are_known),
		cmocka_unit_test(healed_partition_removes_no_reachable_member),
		cmocka_unit_test(rack_that_has_flapped_is_still_detected),
		cmocka_unit_test(last_member_back_from_a_partition_is_not_taken_for_flapping),
		cmocka_unit_test(halves_joined_by_one_member_stay_alive),
		cmocka_unit_test(node_that_is_cut_off_accuses_nobody),
		cmocka_unit_test(time_asleep_does_not_count_as_isolation),
		cmocka_unit_test(overload_causes_no_death),
		cmocka_unit_test(tombstones_do_not_slow_healing),
		cmocka_unit_test(mass_start_needs_few_datagrams),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
