/* Overload never becomes false failures, and real ones are reported once it ends. */
#include "gossip/internal.h"
#include "test/unit/gossip/shared_cpu.h"

#define CROWD 140u /* enough for bulk syncs */
#define SEEDS 2u

static uint32_t deaths;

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

static void joining_node_waits_for_its_seed_for_a_limited_time(void **state)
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
	world_run(w, 60 * SECOND);
	assert_in_range(swim_size(w->node[40].swim), 2, 19);
	assert_int_equal(world_state(w, 40, 0), MEMBER_ALIVE);
	world_run(w, 60 * SECOND);
	assert_int_equal(swim_size(w->node[40].swim), 1);
	world_run(w, 240 * SECOND);
	assert_false(is_overloaded(w->node[40].swim));
	world_close(w);
}

/* A cluster of 120 has timeouts of 50 s and 120 s; the few members in this view, 24 s and 60 s. */
static void joining_node_takes_its_timeouts_from_the_size_of_the_cluster(void **state)
{
	struct world *w = world_open(121, 1);

	(void)state;
	start_range(w, 0, 120);
	world_run(w, 10 * SECOND);
	w->own_cards = true;
	w->delay_min_us = w->delay_max_us = SECOND / 100;
	start_range(w, 120, 121);
	while (world_state(w, 120, 0) != MEMBER_ALIVE)
		world_run(w, SECOND / 1000);
	world_split(w, 120, true);
	world_run(w, 150 * SECOND);
	assert_in_range(swim_size(w->node[120].swim), 2, 19);
	world_run(w, 40 * SECOND);
	assert_int_equal(swim_size(w->node[120].swim), 1);
	world_close(w);
}

/* The pause outlasts the suspicion and all that postpones it. The refutation is waiting unread. */
static void suspended_node_gives_its_suspects_time_again(void **state)
{
	struct world *w = world_grown(5, 1);

	(void)state;
	world_freeze(w, 4, 2 * SECOND);
	for (uint32_t ms = 0; ms < 2000 && world_state(w, 0, 4) == MEMBER_ALIVE; ms++)
		world_run(w, 1000);
	assert_int_equal(world_state(w, 0, 4), MEMBER_SUSPECT);
	world_freeze(w, 0, 600 * SECOND);
	world_run(w, 630 * SECOND);
	assert_int_equal(w->node[0].failures, 0);
	assert_true(world_agrees(w));
	world_close(w);
}

static void count_death(struct world *w, uint32_t at, const struct notification *notification)
{
	if (notification->kind == NOTIFY_MEMBER && notification->member.state == MEMBER_DEAD)
		deaths++;
	(void)w;
	(void)at;
}

/* As discovery does, for the nodes that are still alone. */
static void offer_seeds(struct world *w)
{
	struct event event = {.kind = EVENT_NOTIFICATION, .notification.kind = NOTIFY_CANDIDATE};

	event.notification.candidate.view = w->view;
	for (uint32_t i = 0; i < w->count; i++) {
		for (uint32_t seed = 0; seed < 2 && swim_size(w->node[i].swim) == 1; seed++) {
			event.notification.candidate.addr = world_addr(seed);
			send_to(w, i, 0, event, BYTES(""));
		}
	}
}

static uint32_t count_overloaded(const struct world *w)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < w->count; i++)
		count += w->node[i].swim != NULL && is_overloaded(w->node[i].swim);
	return count;
}

/* Each node has the share of the CPU that one of 2,000 has of two cores. Later the CPU is too slow
 * even for idle probing, and a machine fails. */
static void run_crowded_cluster(uint64_t seed, bool prefers_sleepers)
{
	struct world *w = world_open(CROWD, seed);
	struct shared_cpu cpu = cpu_open(w, prefers_sleepers);

	w->own_cards = true;
	w->told = count_death;
	deaths = 0;
	cpu.cost_factor = 2000 / CROWD;
	for (uint32_t i = 0; i < w->count; i++)
		world_start(w, i);
	for (uint32_t round = 0; round < 100 && !world_agrees(w); round++) {
		offer_seeds(w);
		cpu_run(&cpu, 10 * SECOND);
	}
	assert_int_equal(deaths, 0);
	assert_true(world_agrees(w));

	cpu.cost_factor *= 4;
	cpu_run(&cpu, 300 * SECOND);
	assert_int_equal(deaths, 0);
	assert_true(count_overloaded(w) > CROWD / 2);

	world_kill(w, CROWD / 2);
	cpu.cost_factor = 1;
	cpu_run(&cpu, 30 * SECOND); /* for the backlog */
	cpu_run(&cpu, OVERLOAD_MAX_US);
	assert_int_equal(deaths, CROWD - 1);
	assert_true(world_agrees(w));
	cpu_close(&cpu);
	world_close(w);
}

static void nodes_that_share_a_slow_cpu_report_only_real_failures(void **state)
{
	(void)state;
	for (uint64_t seed = 1; seed <= SEEDS; seed++) {
		run_crowded_cluster(seed, false);
		run_crowded_cluster(seed, true);
	}
}

/* The first `count` nodes run only for a moment after every `late_us`. */
static void starve_by(struct world *w, uint32_t count, uint64_t late_us, uint64_t for_us)
{
	const uint64_t end_us = w->now_us + for_us;

	while (w->now_us < end_us) {
		for (uint32_t i = 0; i < count; i++)
			world_freeze(w, i, late_us);
		world_run(w, late_us + 2000);
	}
}

static void starve(struct world *w, uint32_t count, uint64_t for_us)
{
	starve_by(w, count, 400000, for_us);
}

static void kill_last(struct world *w, uint32_t count)
{
	for (uint32_t i = w->count - count; i < w->count; i++)
		world_kill(w, i);
}

static void expect_last_reported(struct world *w, uint32_t count)
{
	const uint32_t survivors = w->count - count;

	for (uint32_t i = 0; i < survivors; i++)
		for (uint32_t k = 0; k < w->count; k++)
			assert_int_equal(world_state(w, i, k) == MEMBER_DEAD, k >= survivors);
}

static void one_starved_node_does_not_delay_the_others(void **state)
{
	struct world *w = world_grown(40, 1);

	(void)state;
	starve(w, 1, 60 * SECOND);
	for (uint32_t i = 1; i < w->count; i++)
		assert_false(overload_is_active(&w->node[i].swim->overload, w->now_us));
	kill_last(w, 1);
	starve(w, 1, 6 * SECOND);
	for (uint32_t i = 1; i < w->count - 1; i++)
		assert_int_equal(world_state(w, i, w->count - 1), MEMBER_DEAD);
	world_close(w);
}

/* Without late members, Serf's median is 5.5 to 7 s at these sizes. */
static void two_late_members_do_not_slow_a_small_cluster(void **state)
{
	const uint32_t seeds = 5;

	(void)state;
	for (uint32_t size = 4; size <= 12; size++) {
		uint64_t total_us = 0;

		for (uint32_t seed = 1; seed <= seeds; seed++) {
			struct world *w = world_grown(size, seed);
			const uint64_t late_us = rng_between(&w->rng, 150000, 450000);

			starve_by(w, 2, late_us, 60 * SECOND);
			kill_last(w, 1);
			const uint64_t killed_us = w->now_us;

			while (count_failures(w) < size - 1 && w->now_us < killed_us + 15 * SECOND)
				starve_by(w, 2, late_us, 1);
			total_us += w->now_us - killed_us;
			expect_last_reported(w, 1);
			world_close(w);
		}
		assert_in_range(total_us / seeds, 0, 7 * SECOND);
	}
}

/* Their nacks would miss every deadline, and each pause extends their suspicions. */
static void members_that_keep_pausing_do_not_prevent_a_report(void **state)
{
	(void)state;
	for (uint32_t seed = 1; seed <= 5; seed++) {
		struct world *w = world_grown(5, seed);

		starve_by(w, 2, 900000, 60 * SECOND);
		kill_last(w, 2);
		starve_by(w, 2, 900000, 45 * SECOND);
		expect_last_reported(w, 2);
		world_close(w);
	}
}

/* Whether all survivors are starved, or only enough of them for the others to share that. */
static void endless_overload_delays_a_report_for_a_limited_time(void **state)
{
	static const struct {
		uint32_t size, starved, killed;
	} cases[] = {{2, 1, 1}, {3, 1, 2}, {3, 2, 1}, {5, 4, 1}, {5, 3, 2}, {8, 3, 1}, {20, 10, 3}};

	(void)state;
	for (size_t c = 0; c < sizeof(cases) / sizeof(*cases); c++) {
		struct world *w = world_grown(cases[c].size, 1);

		starve(w, cases[c].starved, 300 * SECOND);
		assert_int_equal(count_failures(w), 0);
		kill_last(w, cases[c].killed);
		starve(w, cases[c].starved, 40 * SECOND);
		assert_true(overload_is_active(&w->node[0].swim->overload, w->now_us));
		expect_last_reported(w, cases[c].killed);
		world_close(w);
	}
}

/* Once an overload is at its longest, rare stalls prolong it. Each also cancels the probes. */
static void recurring_stalls_delay_a_report_for_a_limited_time(void **state)
{
	struct world *w = world_grown(3, 1);

	(void)state;
	starve(w, 2, 60 * SECOND);
	world_freeze(w, 0, 5 * SECOND);
	world_kill(w, 1);
	for (uint32_t i = 0; i < 20 && world_state(w, 0, 1) != MEMBER_DEAD; i++) {
		world_freeze(w, 0, 5 * SECOND);
		world_run(w, 6 * SECOND);
		assert_true(is_overloaded(w->node[0].swim));
		world_run(w, 11 * SECOND);
	}
	assert_int_equal(world_state(w, 0, 1), MEMBER_DEAD);
	world_close(w);
}

/* The 38 starved peers excuse a silence of 15 s. */
static void separate_silences_do_not_add_up(void **state)
{
	struct world *w = world_grown(40, 1);
	const uint32_t silent = w->count - 1;

	(void)state;
	starve(w, silent, 60 * SECOND);
	for (uint32_t round = 0; round < 40; round++) {
		world_freeze(w, silent, 12 * SECOND);
		starve(w, silent, 11 * SECOND);
		for (uint32_t i = 0; i < silent; i++)
			assert_int_equal(world_state(w, i, silent), MEMBER_ALIVE);
		starve(w, silent, 10 * SECOND);
	}
	world_close(w);
}

/* It cannot know yet that the two are not the first of thousands. */
static void joining_node_excuses_the_longest_silence(void **state)
{
	struct world *w = world_open(2, 1);

	(void)state;
	start_range(w, 0, 1);
	world_run(w, SECOND);
	start_range(w, 1, 2);
	while (!w->node[0].swim->has_answered_probe)
		world_run(w, SECOND / 100);
	starve(w, 1, SECOND);
	world_freeze(w, 1, 100 * SECOND);
	starve(w, 1, 120 * SECOND);
	assert_int_equal(w->node[0].failures, 0);
	world_close(w);
}

static void suspended_node_reports_failures_soon_after_it_wakes(void **state)
{
	struct world *w = world_grown(3, 1);

	(void)state;
	world_freeze(w, 0, 3600 * SECOND);
	world_run(w, 3000 * SECOND);
	world_kill(w, 2);
	world_run(w, 620 * SECOND);
	assert_true(world_agrees(w));
	assert_int_equal(count_overloaded(w), 0);
	world_close(w);
}

static void closed_port_counts_during_overload(void **state)
{
	struct world *w = world_grown(40, 1);

	(void)state;
	w->refuse = true;
	starve(w, 39, 60 * SECOND);
	world_break(w, 39);
	starve(w, 39, 20 * SECOND);
	assert_int_equal(count_overloaded(w), 39);
	assert_true(world_agrees(w));
	world_close(w);
}

static void node_shares_the_overload_of_its_seed(void **state)
{
	struct world *w = world_open(3, 1);

	(void)state;
	start_range(w, 0, 2);
	starve(w, 1, 60 * SECOND);
	start_range(w, 2, 3);
	world_run(w, SECOND);
	assert_false(is_overloaded(w->node[1].swim));
	assert_true(is_overloaded(w->node[2].swim));
	world_run(w, OVERLOAD_MAX_US);
	assert_int_equal(count_overloaded(w), 0);
	world_close(w);
}

static void one_late_timer_has_a_short_effect(void **state)
{
	struct overload overload = {0};

	(void)state;
	overload_observe_timer(&overload, SECOND, SECOND + OVERLOAD_LATE_US - 1);
	assert_false(overload_is_active(&overload, 2 * SECOND));
	overload_observe_timer(&overload, 2 * SECOND, 60 * SECOND);
	assert_true(overload_is_active(&overload, 60 * SECOND));
	assert_int_equal(overload_slowdown(&overload, NEVER, 60 * SECOND), 1);
	assert_int_equal(overload_own_report(&overload, 60 * SECOND).remaining_ms, 0);
	assert_false(overload_is_active(&overload, 60 * SECOND + OVERLOAD_MIN_US));
}

static void lasting_overload_slows_a_node_down_and_then_ends(void **state)
{
	struct world *w = world_grown(40, 1);

	(void)state;
	starve(w, 40, 60 * SECOND);
	w->datagrams = 0;
	starve(w, 40, 60 * SECOND);
	assert_in_range(w->datagrams, 1, 40 * 60 * 2 / 2); /* half of the usual pings and acks */
	world_run(w, OVERLOAD_MAX_US + SECOND);
	assert_int_equal(count_overloaded(w), 0);
	assert_int_equal(count_failures(w), 0);
	world_close(w);
}

static void reported_overload_is_bounded_and_not_passed_on(void **state)
{
	const struct overload_report longest = {UINT32_MAX, UINT32_MAX};
	struct overload overload = {0};

	(void)state;
	overload_observe_peer(&overload, (struct id){{1}}, false, longest, SECOND);
	overload_observe_peer(&overload, (struct id){{2}}, false, (struct overload_report){0},
			      SECOND);
	overload_observe_peer(&overload, (struct id){{3}}, false, longest, SECOND);
	assert_false(overload_is_active(&overload, SECOND));
	overload_observe_peer(&overload, (struct id){{1}}, false, longest, SECOND);
	assert_int_equal(overload.until_us, SECOND + OVERLOAD_MAX_US);
	assert_int_equal(overload_own_report(&overload, SECOND).remaining_ms, 0);
}

static void long_lateness_is_forgotten(void **state)
{
	struct overload overload = {0};
	uint64_t now_us = 10 * SECOND;

	(void)state;
	overload_observe_timer(&overload, now_us - 5 * SECOND, now_us);
	for (; now_us < 10 * SECOND + OVERLOAD_MAX_US; now_us += SECOND) {
		overload_observe_timer(&overload, now_us - SECOND / 5, now_us);
		assert_int_equal(overload_own_report(&overload, now_us).lateness_ms, 5000);
	}
	overload_observe_timer(&overload, now_us - SECOND / 5, now_us);
	assert_int_equal(overload_own_report(&overload, now_us).lateness_ms, 200);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(hangup_during_a_probe_is_no_closed_port),
		cmocka_unit_test(pauses_do_not_restart_a_long_suspicion),
		cmocka_unit_test(failures_after_a_slow_start_are_reported_quickly),
		cmocka_unit_test(joining_node_waits_for_its_seed_for_a_limited_time),
		cmocka_unit_test(joining_node_takes_its_timeouts_from_the_size_of_the_cluster),
		cmocka_unit_test(suspended_node_gives_its_suspects_time_again),
		cmocka_unit_test(nodes_that_share_a_slow_cpu_report_only_real_failures),
		cmocka_unit_test(one_starved_node_does_not_delay_the_others),
		cmocka_unit_test(two_late_members_do_not_slow_a_small_cluster),
		cmocka_unit_test(members_that_keep_pausing_do_not_prevent_a_report),
		cmocka_unit_test(joining_node_excuses_the_longest_silence),
		cmocka_unit_test(long_lateness_is_forgotten),
		cmocka_unit_test(endless_overload_delays_a_report_for_a_limited_time),
		cmocka_unit_test(recurring_stalls_delay_a_report_for_a_limited_time),
		cmocka_unit_test(separate_silences_do_not_add_up),
		cmocka_unit_test(suspended_node_reports_failures_soon_after_it_wakes),
		cmocka_unit_test(closed_port_counts_during_overload),
		cmocka_unit_test(node_shares_the_overload_of_its_seed),
		cmocka_unit_test(lasting_overload_slows_a_node_down_and_then_ends),
		cmocka_unit_test(one_late_timer_has_a_short_effect),
		cmocka_unit_test(reported_overload_is_bounded_and_not_passed_on),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
