/* Detection times in views of 2 to 12 members, for every number of failures. */
#include "gossip/internal.h"
#include "test/unit/gossip/world.h"

#define MEMBERS_MOST 12u
#define SEEDS        5u
#define STEP_US      10000u

/* A lower bound for Serf with its defaults, from the first probe of a failed member until it has
 * reported all of them. The formulas are memberlist's. */
static uint64_t serf_detection_ms(uint32_t members, uint32_t survivors)
{
	const uint32_t failures = members - survivors;
	const uint64_t min_ms = members <= 10 ? 4000 : members == 11 ? 4165 : 4316; /* 4 log10 n */
	const uint64_t max_ms = 6 * min_ms;
	/* Each survivor runs one probe at a time, and a failed one takes a second. */
	const uint64_t probes_ms = 1000 * (uint64_t)((failures + survivors - 1) / survivors);

	/* Below four members it expects no confirmation. A missing nack doubles the next probe. */
	if (members < 4)
		return probes_ms + (failures == 2 ? 1000 : 0) + min_ms;
	if (survivors == 1)
		return probes_ms + max_ms;
	if (survivors == 2) /* one of two confirmations: log 2 / log 3 */
		return probes_ms + max_ms - (max_ms - min_ms) * 631 / 1000;
	return probes_ms + min_ms;
}

/* The members from `survivors` on are the ones that fail. */
static bool is_probing_failed_member(const struct world *w, uint32_t survivors)
{
	for (uint32_t i = 0; i < survivors; i++) {
		for (uint32_t k = 0; k < PROBES_MAX; k++) {
			const struct probe *probe = &w->node[i].swim->probes[k];

			for (uint32_t failed = survivors; failed < w->count; failed++)
				if (probe->seq != 0 &&
				    id_equal(probe->target, w->node[failed].me.id))
					return true;
		}
	}
	return false;
}

/* Until the first probe, Serf and witan wait for the same shuffled round robin. */
static uint64_t detection_ms(struct world *w, uint32_t survivors)
{
	const uint64_t limit_us = w->now_us + 30 * SECOND;

	while (!is_probing_failed_member(w, survivors)) {
		assert_true(w->now_us < limit_us);
		world_run(w, STEP_US);
	}
	return world_settle(w, 120 * SECOND);
}

static struct world *idle_cluster(uint32_t members, uint64_t seed)
{
	struct world *w = world_grown(members, seed);

	world_run(w, 10 * SECOND + rng_below(&w->rng, SECOND));
	return w;
}

static void for_each_case(void (*check)(struct world *w, uint32_t survivors))
{
	for (uint32_t members = 2; members <= MEMBERS_MOST; members++) {
		for (uint32_t survivors = 1; survivors < members; survivors++) {
			for (uint32_t seed = 1; seed <= SEEDS; seed++) {
				struct world *w = idle_cluster(members, seed * 100 + survivors);

				check(w, survivors);
				world_close(w);
			}
		}
	}
}

static void expect_within(const struct world *w, uint32_t survivors, uint64_t ms, uint64_t limit_ms)
{
	if (ms > limit_ms)
		fail_msg("%u of %u members survive: took %llu ms, limit %llu", survivors, w->count,
			 (unsigned long long)ms, (unsigned long long)limit_ms);
}

/* Survivors that hear each other log exactly the failures, and isolation only if those are most. */
static void expect_failures_logged(const struct world *w, uint32_t survivors)
{
	for (uint32_t i = 0; i < survivors && survivors > 1; i++) {
		assert_in_range(w->node[i].isolated, 0, 2 * survivors < w->count ? 1 : 0);
		assert_int_equal(w->node[i].failures, w->count - survivors);
	}
	assert_true(w->node[0].isolated + w->node[0].failures > 0);
}

static void check_silence(struct world *w, uint32_t survivors)
{
	for (uint32_t i = survivors; i < w->count; i++)
		world_kill(w, i);
	expect_within(w, survivors, detection_ms(w, survivors),
		      serf_detection_ms(w->count, survivors));
	expect_failures_logged(w, survivors);
}

static void silence_is_reported_at_least_as_quickly_as_by_serf(void **state)
{
	(void)state;
	for_each_case(check_silence);
}

/* No stream is open, so only a probe finds the closed port. The time includes the wait for it. */
static void check_refusals(struct world *w, uint32_t survivors)
{
	w->refuse = true;
	for (uint32_t i = survivors; i < w->count; i++)
		world_kill(w, i);
	expect_within(w, survivors, world_settle(w, 120 * SECOND), 2000);
	expect_failures_logged(w, survivors);
}

static void refused_connections_count_within_two_seconds(void **state)
{
	(void)state;
	for_each_case(check_refusals);
}

static void check_broken_streams(struct world *w, uint32_t survivors)
{
	w->refuse = true;
	for (uint32_t i = survivors; i < w->count; i++)
		world_break(w, i);
	expect_within(w, survivors, world_settle(w, 120 * SECOND), 1000);
}

static void broken_streams_lead_to_the_refusals_at_once(void **state)
{
	(void)state;
	for_each_case(check_broken_streams);
}

/* Just after a round of probes, which gives the longest wait for the next. In that one, several
 * failed members may have been due to probe only each other. */
static void check_refusals_after_probes(struct world *w, uint32_t survivors)
{
	const uint64_t datagrams = w->datagrams;

	while (w->datagrams < datagrams + w->count)
		world_run(w, 1000);
	world_run(w, 3000);
	w->refuse = true;
	for (uint32_t i = survivors; i < w->count; i++)
		world_kill(w, i);
	world_run(w, SECOND);
	if (survivors == 1 || survivors == w->count - 1)
		assert_true(is_probing_failed_member(w, survivors));
	expect_within(w, survivors, detection_ms(w, survivors), 1000);
	expect_failures_logged(w, survivors);
}

static void closed_port_is_probed_within_a_second_and_reported_in_another(void **state)
{
	(void)state;
	for_each_case(check_refusals_after_probes);
}

/* It cannot tell that from the failure of all others, and must report those as quickly as Serf. */
static void member_that_is_cut_off_reports_isolation(void **state)
{
	(void)state;
	for (uint32_t members = 3; members <= 5; members++) {
		for (uint64_t cut_us = SECOND; cut_us <= 30 * SECOND; cut_us += SECOND / 2) {
			struct world *w = idle_cluster(members, cut_us);

			world_split(w, 1, true);
			world_run(w, cut_us);
			world_split(w, 1, false);
			world_run(w, 30 * SECOND);
			assert_true(world_agrees(w));
			if (members > 3)
				assert_int_equal(w->node[0].failures, 0);
			if (cut_us >= 26 * SECOND)
				assert_int_equal(w->node[0].isolated, 1);
			for (uint32_t i = 1; i < members; i++)
				assert_in_range(w->node[i].failures + w->node[i].isolated, 0, 1);
			world_close(w);
		}
	}
}

static void refusal_counts_while_all_others_are_silent(void **state)
{
	(void)state;
	for (uint32_t members = 3; members <= MEMBERS_MOST; members++) {
		struct world *w = idle_cluster(members, members);

		w->refuse = true;
		world_split(w, 1, true);
		world_break(w, 1);
		world_run(w, 2 * SECOND);
		assert_int_equal(world_state(w, 0, 1), MEMBER_DEAD);
		assert_int_equal(swim_size(w->node[0].swim), members - 1);
		world_close(w);
	}
}

static void refusal_by_an_earlier_boot_accuses_nobody(void **state)
{
	struct world *w = idle_cluster(2, 1);

	(void)state;
	w->refuse = true;
	world_break(w, 1);
	world_run(w, SECOND / 5);
	world_start(w, 1);
	for (uint32_t step = 0; step < 2000; step++) {
		world_run(w, 1000);
		assert_int_equal(world_state(w, 0, 1), MEMBER_ALIVE);
	}
	world_close(w);
}

static bool is_rejecting;

/* The firewall of member 0 answers its connections with a reset. */
static bool reject_connections(struct world *w, uint32_t to, struct event *event)
{
	(void)w;
	if (is_rejecting && to == 0 && event->kind == EVENT_LINK)
		event->link.refused = event->link.broken = true;
	return true;
}

static void rejecting_firewall_removes_nobody_from_other_views(void **state)
{
	(void)state;
	for (uint32_t members = 3; members <= MEMBERS_MOST; members++) {
		for (uint64_t cut_us = SECOND; cut_us <= 5 * SECOND; cut_us += SECOND / 4) {
			struct world *w = idle_cluster(members, cut_us);

			w->forge = reject_connections;
			is_rejecting = true;
			world_split(w, 1, true);
			world_run(w, cut_us);
			is_rejecting = false;
			world_split(w, 1, false);
			for (uint32_t step = 0; step < 300; step++) {
				world_run(w, SECOND / 20);
				for (uint32_t i = 1; i < members; i++)
					assert_true(swim_size(w->node[i].swim) +
							    (world_state(w, i, 0) == MEMBER_DEAD) ==
						    members);
			}
			world_close(w);
		}
	}
}

/* The members from `hubs` on reach only the first `hubs`. */
static void cut_all_but_hubs(struct world *w, uint32_t hubs, bool rejects)
{
	for (uint32_t a = hubs; a < w->count; a++)
		for (uint32_t b = hubs; b < w->count; b++)
			world_cut(w, a, b, a != b);
	w->cuts_reject = rejects;
}

static void expect_no_reports(const struct world *w)
{
	for (uint32_t i = 0; i < w->count; i++)
		assert_int_equal(w->node[i].failures + w->node[i].isolated, 0);
}

static uint64_t packets_behind_firewall(uint32_t members, uint32_t hubs, bool rejects)
{
	struct world *w = idle_cluster(members, members);
	const uint64_t before = w->datagrams + w->frames;

	cut_all_but_hubs(w, hubs, rejects);
	world_run(w, 120 * SECOND);
	const uint64_t packets = w->datagrams + w->frames - before;

	expect_no_reports(w);
	world_close(w);
	return packets;
}

static void lasting_firewall_costs_as_little_if_it_rejects_as_if_it_drops(void **state)
{
	(void)state;
	for (uint32_t members = 3; members <= MEMBERS_MOST; members++) {
		const uint32_t hubs = members / 2;

		assert_in_range(packets_behind_firewall(members, hubs, true), 0,
				packets_behind_firewall(members, hubs, false) * 3 / 2);
	}
}

/* In a view of this size, a probe's random helpers seldom include a hub. */
static void member_that_refuses_all_but_a_few_hubs_is_not_reported(void **state)
{
	(void)state;
	for (uint32_t hubs = 1; hubs <= 3; hubs++) {
		for (uint32_t seed = 1; seed <= SEEDS; seed++) {
			struct world *w = idle_cluster(40, seed * 100 + hubs);

			cut_all_but_hubs(w, hubs, true);
			world_run(w, 15 * SECOND);
			expect_no_reports(w);
			world_close(w);
		}
	}
}

/* Member 1 has just got the member list from member 0, and has not probed it yet. */
static struct world *just_joined(uint64_t seed)
{
	struct world *w = world_open(2, seed);

	world_start(w, 0);
	world_start(w, 1);
	world_join(w, 1, 0);
	while (swim_size(w->node[1].swim) < 2)
		world_run(w, 100);
	return w;
}

static void seed_that_stalls_after_a_join_is_not_reported(void **state)
{
	(void)state;
	for (uint32_t seed = 1; seed <= SEEDS; seed++) {
		struct world *w = just_joined(seed);

		world_freeze(w, 0, 20 * SECOND);
		world_run(w, 60 * SECOND);
		assert_int_equal(w->node[1].failures + w->node[1].isolated, 0);
		assert_int_equal(swim_size(w->node[1].swim), 2);
		world_close(w);
	}
}

static void seed_that_fails_after_a_join_is_reported(void **state)
{
	struct world *w = just_joined(1);

	(void)state;
	world_kill(w, 0);
	world_run(w, 27 * SECOND);
	assert_int_equal(world_state(w, 1, 0), MEMBER_DEAD);
	world_close(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(silence_is_reported_at_least_as_quickly_as_by_serf),
		cmocka_unit_test(refused_connections_count_within_two_seconds),
		cmocka_unit_test(closed_port_is_probed_within_a_second_and_reported_in_another),
		cmocka_unit_test(member_that_is_cut_off_reports_isolation),
		cmocka_unit_test(broken_streams_lead_to_the_refusals_at_once),
		cmocka_unit_test(refusal_counts_while_all_others_are_silent),
		cmocka_unit_test(refusal_by_an_earlier_boot_accuses_nobody),
		cmocka_unit_test(rejecting_firewall_removes_nobody_from_other_views),
		cmocka_unit_test(lasting_firewall_costs_as_little_if_it_rejects_as_if_it_drops),
		cmocka_unit_test(member_that_refuses_all_but_a_few_hubs_is_not_reported),
		cmocka_unit_test(seed_that_stalls_after_a_join_is_not_reported),
		cmocka_unit_test(seed_that_fails_after_a_join_is_reported),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
