/* A scheduler that has had a replica never takes part in creating another store. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "test/proof/disk_damage.h"
#include "test/unit/sched/settled.h"

#define SCHEDULERS_MAX 3u

static struct world *bootstrapped(uint32_t count)
{
	struct world *w = world_open(count, count, count);

	w->base.bootstrap_expect = count;
	start_all(w);
	world_run(w, 10000 * MS);
	story_commit(w, server(w), 10);
	return w;
}

static void restart(struct world *w, uint32_t at)
{
	world_kill(w, at);
	world_up(w, at);
}

static void delete_marker(struct world *w, uint32_t at)
{
	struct wfile *marker = shelf_find(&w->node[at].shelf, FOUNDED_MARKER_FILE, false);

	assert_non_null(marker);
	shelf_clear(marker);
}

static void expect_no_store(struct world *w)
{
	world_run(w, 20000 * MS);
	for (uint32_t i = 0; i < w->count; i++)
		assert_int_equal(embedded_state(w->node[i].store), STORE_EMPTY);
}

/* Those that do not restart must not accept a proposal either. */
static void retired_schedulers_wait_whichever_of_them_restart(void **state)
{
	(void)state;
	for (uint32_t count = 1; count <= SCHEDULERS_MAX; count++) {
		for (uint32_t restarts = 0; restarts < 1u << count; restarts++) {
			struct world *w = bootstrapped(count);

			for (uint32_t i = 0; i < count; i++)
				set_aside(w, i);
			world_run(w, 100 * MS);
			for (uint32_t i = 0; i < count; i++)
				if (restarts & 1u << i)
					restart(w, i);
			expect_no_store(w);
			end(w);
		}
	}
}

/* Releases before 0.5.0 wrote no marker for bootstrap_expect. */
static void scheduler_retired_as_it_starts_without_a_marker_waits(void **state)
{
	struct world *w = bootstrapped(1);

	(void)state;
	world_kill(w, 0);
	delete_marker(w, 0);
	world_up(w, 0);
	set_aside(w, 0);
	world_run(w, 1000 * MS);
	restart(w, 0);
	expect_no_store(w);
	end(w);
}

static void schedulers_that_lost_their_replicas_wait_and_say_why(void **state)
{
	(void)state;
	for (uint32_t count = 1; count <= SCHEDULERS_MAX; count++) {
		struct world *w = bootstrapped(count);

		for (uint32_t i = 0; i < count; i++)
			world_wipe(w, i);
		start_all(w);
		expect_no_store(w);
		assert_true(world_said(&w->node[0], "this node has had a replica"));
		end(w);
	}
}

static void damaged_schedulers_without_a_marker_wait(void **state)
{
	struct world *w = bootstrapped(SCHEDULERS_MAX);

	(void)state;
	for (uint32_t i = 0; i < w->count; i++)
		disk_damage_stop_node(w, i);
	for (uint32_t i = 0; i < w->count; i++) {
		disk_damage_file(w, i, "store/wal-00000001", DISK_DAMAGE_TRUNCATE, 100);
		delete_marker(w, i);
	}
	start_all(w);
	expect_no_store(w);
	end(w);
}

/* Until then, the bootstrap may still be aborted, and the node must be able to join another. */
static void marker_waits_until_the_first_entry_is_synced(void **state)
{
	struct world *w = world_open(1, SCHEDULERS_MAX, SCHEDULERS_MAX);

	(void)state;
	w->base.bootstrap_expect = w->count;
	w->node[0].slow_us = 500 * MS;
	start_all(w);
	for (uint32_t ms = 0; ms < 10000 && !w->node[0].store->bootstrap.founded; ms++)
		world_run(w, MS);
	assert_true(w->node[0].store->bootstrap.founded);
	assert_true(raft_of(w, 0)->synced_index > 0);
	end(w);
}

static struct generation recovered_generation(struct world *w, uint32_t survivor)
{
	const struct generation first = generation_first(id_random(&w->rng));
	struct generation second = generation_child(&first, id_random(&w->rng));

	voters_add(&second.voters, (struct raft_member){.voter = id_random(&w->rng),
							.node = w->node[survivor].id,
							.scheduler = true,
							.votes = true});
	return second;
}

/* The node's messages carry the generation of its former store, which the proposer does not share. */
static void rejection_counts_from_a_node_that_remembers_a_later_generation(void **state)
{
	(void)state;
	for (uint32_t at = 0; at < SCHEDULERS_MAX; at++) {
		struct world *w = world_open(1, SCHEDULERS_MAX, SCHEDULERS_MAX);

		w->base.bootstrap_expect = w->count;
		start_all(w);
		struct embedded_store *former = w->node[at].store;

		former->generations.latest = recovered_generation(w, at);
		former->bootstrap.founded = true;
		world_run(w, 20000 * MS);
		assert_int_equal(world_server(w), NODES_MAX);
		former->bootstrap.founded = false;
		world_run(w, 70000 * MS);
		story_commit(w, server(w), 1);
		end(w);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(retired_schedulers_wait_whichever_of_them_restart),
		cmocka_unit_test(scheduler_retired_as_it_starts_without_a_marker_waits),
		cmocka_unit_test(schedulers_that_lost_their_replicas_wait_and_say_why),
		cmocka_unit_test(damaged_schedulers_without_a_marker_wait),
		cmocka_unit_test(marker_waits_until_the_first_entry_is_synced),
		cmocka_unit_test(rejection_counts_from_a_node_that_remembers_a_later_generation),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
