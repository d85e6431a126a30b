/* Elections, fences and status with slow networks, slow or hung disks, and starved processes. */
#include "test/unit/sched/settled.h"

#define SECOND (1000 * MS)

enum { SEEDS = 20 };

static bool claims_redundancy(const struct world *w, uint32_t node)
{
	char text[STORE_TOLERANCE_MAX];

	return strstr(embedded_fault_tolerance(w->node[node].store, text), "tolerates") != NULL;
}

static void send_timeout_now(struct world *w, uint32_t to)
{
	struct raft_message msg = {.kind = RAFT_TIMEOUT_NOW,
				   .boot = w->node[0].store->wal.state.boot,
				   .nonce = raft_of(w, 0)->nonce,
				   .term = raft_term(raft_of(w, 0))};

	world_inject(w, 0, to, &msg);
}

static void losing_candidate_forgets_previous_fence_round(void **state)
{
	struct world *w = settled_at(1, 3, 3, 0);
	uint64_t term = raft_term(raft_of(w, 0)), token;

	(void)state;
	for (int i = 0; i < 50; i++) {
		world_fence(w, 0);
		world_run(w, 5 * MS);
	}
	send_timeout_now(w, 1);
	send_timeout_now(w, 2);
	world_run(w, 100 * MS);
	assert_int_equal(raft_term(raft_of(w, server(w))), term + 1);
	assert_int_equal(raft_of(w, 1)->elections + raft_of(w, 2)->elections, 2);
	world_kill(w, 0);
	token = world_fence(w, server(w));
	world_run(w, SECOND);
	assert_int_equal(w->fenced, token);
	assert_int_equal(w->fenced_err, OK);
	end(w);
}

static void run_with_commits(struct world *w, int seconds)
{
	for (int i = 0; i < seconds; i++) {
		if (world_server(w) != NODES_MAX)
			world_commit(w, server(w));
		world_run(w, SECOND);
	}
}

/* Kill the director and return the time until another one serves. */
static uint64_t fail_over_us(struct world *w)
{
	uint64_t start_us = w->now;

	world_kill(w, server(w));
	while (world_server(w) == NODES_MAX && w->now < start_us + 60 * SECOND)
		world_run(w, 10 * MS);
	return w->now - start_us;
}

/* `slow_disks` is a bit mask of nodes. With even seeds the delay begins as the director dies. */
static void check_failover(uint32_t voters, uint32_t schedulers, uint64_t one_way_us,
			   uint64_t sync_us, uint32_t slow_disks)
{
	uint64_t worst_us = 0;

	for (uint64_t seed = 1; seed <= SEEDS; seed++) {
		struct world *w = open_world(seed, voters, schedulers, 0);
		uint64_t took_us, term;

		w->base.target_voters = voters;
		assert_true(story_settle(w));
		w->delay_min += one_way_us;
		w->delay_max += one_way_us;
		for (uint32_t i = 0; i < voters; i++)
			w->node[i].slow_us = slow_disks >> i & 1 ? sync_us : 0;
		run_with_commits(w, seed % 2 ? 25 : 0);
		took_us = fail_over_us(w);
		worst_us = took_us > worst_us ? took_us : worst_us;
		term = raft_term(raft_of(w, server(w)));
		run_with_commits(w, 10);
		assert_int_equal(raft_term(raft_of(w, server(w))), term);
		end(w);
	}
	assert_in_range(worst_us, 0, 20 * SECOND);
}

static void election_finishes_on_slow_disks(void **state)
{
	(void)state;
	for (uint64_t us = 250 * MS; us <= SECOND; us *= 2) {
		check_failover(3, 3, 0, us, 0x07);
		check_failover(3, 3, 0, us, 0x04);
		check_failover(3, 2, 0, us, 0x07);
		check_failover(5, 5, 0, us, 0x1f);
	}
}

static void election_finishes_on_slow_network(void **state)
{
	(void)state;
	for (uint64_t us = 250 * MS; us <= SECOND; us *= 2) {
		check_failover(3, 3, us, 0, 0);
		check_failover(5, 5, us, 0, 0);
		check_failover(3, 2, us, 0, 0);
	}
}

static void bootstrap_finishes_on_slow_network(void **state)
{
	struct world *w = world_open(1, 3, 3);

	(void)state;
	w->base.bootstrap_expect = 3;
	w->delay_min = w->delay_max = SECOND;
	start_all(w);
	world_run(w, 20 * SECOND);
	assert_int_not_equal(world_server(w), NODES_MAX);
	end(w);
}

static void failover_is_fast_again_after_delay_ends(void **state)
{
	uint32_t fast = 0;

	(void)state;
	for (uint64_t seed = 1; seed <= SEEDS; seed++) {
		struct world *w = settled_at(seed, 3, 3, 0);

		w->delay_min = w->delay_max = w->sync_min = w->sync_max = 400 * MS;
		run_with_commits(w, 20);
		w->delay_min = w->delay_max = w->sync_min = w->sync_max = MS;
		run_with_commits(w, 3);
		fast += fail_over_us(w) <= 500 * MS;
		end(w);
	}
	assert_true(fast > SEEDS / 2);
}

static void starved_leader_keeps_leadership(void **state)
{
	struct world *w = settled_at(2, 3, 3, 0);
	uint64_t term = raft_term(raft_of(w, 0));

	(void)state;
	for (uint64_t us = 200 * MS; us <= 1600 * MS; us *= 2) {
		world_pause(w, 0, us);
		world_run(w, 3 * SECOND);
	}
	assert_int_equal(raft_term(raft_of(w, server(w))), term);
	end(w);
}

static void pause_of_all_voters_causes_no_election(void **state)
{
	struct world *w = settled_at(3, 3, 3, 0);
	uint64_t term = raft_term(raft_of(w, 0));

	(void)state;
	for (uint32_t i = 0; i < 3; i++)
		world_pause(w, i, SECOND - i * 50 * MS);
	world_run(w, 5 * SECOND);
	assert_int_equal(raft_term(raft_of(w, server(w))), term);
	end(w);
}

/* Hang the disks in the bit mask for 30 s, and run for half of that. */
static void hang_disks(struct world *w, uint32_t disks)
{
	for (uint32_t i = 0; i < w->count; i++)
		if (disks >> i & 1)
			w->node[i].lane_us = w->now + 30 * SECOND;
	run_with_commits(w, 15);
}

static void hung_disk_is_reported_and_not_counted(void **state)
{
	(void)state;
	for (uint32_t hung = 0; hung < 2; hung++) {
		struct world *w = settled_at(4, 3, 3, 0);

		hang_disks(w, 1u << hung);
		assert_true(world_said(&w->node[hung], "disk stalled"));
		assert_int_equal(embedded_state(w->node[hung].store), STORE_FAULT);
		assert_int_not_equal(server(w), hung);
		for (uint32_t i = 0; i < 3; i++)
			assert_false(claims_redundancy(w, i));
		world_run(w, 20 * SECOND);
		assert_true(world_said(&w->node[hung], "disk responds again"));
		for (uint32_t i = 0; i < 3; i++)
			assert_true(claims_redundancy(w, i));
		end(w);
	}
}

/* Fences renew the leases of running jobs, and need no disk. */
static void fences_succeed_while_all_disks_hang(void **state)
{
	struct world *w = settled_at(5, 3, 3, 0);
	uint64_t token;

	(void)state;
	hang_disks(w, 0x07);
	token = world_fence(w, 0);
	world_run(w, SECOND);
	assert_int_equal(w->fenced, token);
	assert_int_equal(w->fenced_err, OK);
	assert_false(claims_redundancy(w, 0));
	end(w);
}

static void paused_process_does_not_blame_its_disk(void **state)
{
	struct world *w = settled_at(6, 1, 1, 0);

	(void)state;
	w->node[0].lane_us = w->now + 21 * SECOND;
	story_commit(w, 0, 1);
	world_pause(w, 0, 20 * SECOND);
	world_run(w, 25 * SECOND);
	assert_false(world_said(&w->node[0], "disk stalled"));
	end(w);
}

static void reachable_majority_is_not_reported_as_lost(void **state)
{
	struct world *w = settled_at(7, 3, 3, 0);

	(void)state;
	w->node[2].lane_us = w->now + 100 * SECOND;
	world_kill(w, 0);
	for (int i = 0; i < 90; i++) {
		world_run(w, SECOND);
		assert_int_equal(embedded_state(w->node[1].store), STORE_NO_DIRECTOR);
	}
	world_kill(w, 2);
	world_run(w, 50 * SECOND);
	assert_int_equal(embedded_state(w->node[1].store), STORE_NO_QUORUM);
	end(w);
}

static void isolated_director_claims_no_redundancy(void **state)
{
	struct world *w = settled_at(8, 3, 3, 0);

	(void)state;
	world_cut(w, 0, true, true);
	for (int i = 0; i < 4; i++) {
		world_run(w, SECOND);
		assert_false(claims_redundancy(w, 0));
	}
	assert_int_equal(embedded_state(w->node[0].store), STORE_NO_QUORUM);
	end(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(losing_candidate_forgets_previous_fence_round),
		cmocka_unit_test(election_finishes_on_slow_disks),
		cmocka_unit_test(election_finishes_on_slow_network),
		cmocka_unit_test(bootstrap_finishes_on_slow_network),
		cmocka_unit_test(failover_is_fast_again_after_delay_ends),
		cmocka_unit_test(starved_leader_keeps_leadership),
		cmocka_unit_test(pause_of_all_voters_causes_no_election),
		cmocka_unit_test(hung_disk_is_reported_and_not_counted),
		cmocka_unit_test(fences_succeed_while_all_disks_hang),
		cmocka_unit_test(paused_process_does_not_blame_its_disk),
		cmocka_unit_test(reachable_majority_is_not_reported_as_lost),
		cmocka_unit_test(isolated_director_claims_no_redundancy),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
