/* store_status, store_describe and store_deadline_us on the embedded back end. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "test/unit/sched/settled.h"

static void only_leader_knows_progress_of_other_members(void **state)
{
	struct world *w = settled_at(21, 3, 3, 0);

	(void)state;
	for (uint32_t i = 0; i < 3; i++) {
		struct embedded_store *node = w->node[i].store;
		struct store_status status = store_status(embedded_as_store(node));
		struct store_description description;

		store_describe(embedded_as_store(node), w->now, &description);
		assert_int_equal(status.state, STORE_COUPLED);
		assert_int_equal(status.stats.applied, node->applied);
		assert_true(id_equal(description.director, w->node[0].store->cfg.self));
		assert_false(description.is_last_replica);
		assert_int_equal(description.member_count, 3);
		for (uint32_t j = 0; j < description.member_count; j++) {
			const struct store_member *member = &description.members[j];
			bool known = i == 0 || id_equal(member->node, node->cfg.self);

			assert_true(member->votes);
			assert_int_equal(member->has_position, known);
			assert_int_equal(member->has_contact, known);
		}
	}
	end(w);
}

/* The event loop asks for the deadline after each step, before the turn that drops the fence. */
static void leader_deposed_during_a_membership_fence_has_a_deadline(void **state)
{
	struct world *w = settled_at(21, 3, 3, 0);
	struct embedded_store *leader = w->node[0].store;

	(void)state;
	leader->membership.fence_round = raft_begin_fence(&leader->raft);
	raft_step_down(&leader->raft, raft_term(&leader->raft) + 1, "saw a higher term");
	assert_true(store_deadline_us(embedded_as_store(leader)) < UINT64_MAX);
	end(w);
}

/* Nodes from `first_lost` on restart without their replicas, so gossip never sees them fail. */
static void expect_healthy_only_with_replica(uint32_t count, uint32_t first_lost)
{
	struct world *w = settled_at(21, count, count, 0);

	for (uint32_t i = first_lost; i < count; i++)
		world_wipe(w, i);
	start_all(w);
	world_run(w, 10000 * MS);
	for (uint32_t i = 0; i < first_lost; i++) {
		struct store_description description;
		uint32_t healthy = 0;

		store_describe(embedded_as_store(w->node[i].store), w->now, &description);
		for (uint32_t j = 0; j < description.member_count; j++) {
			const struct store_member *member = &description.members[j];
			const struct embedded_store *node =
				w->node[world_who(w, member->node)].store;

			if (!member->votes)
				continue;
			assert_int_equal(member->healthy,
					 id_equal(member->replica, node->wal.voter));
			healthy += member->healthy;
		}
		assert_int_equal(description.quorum.healthy, healthy);
	}
	end(w);
}

static void running_voter_without_its_replica_is_not_healthy(void **state)
{
	(void)state;
	expect_healthy_only_with_replica(2, 1);
	expect_healthy_only_with_replica(3, 1);
	expect_healthy_only_with_replica(3, 2);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_leader_knows_progress_of_other_members),
		cmocka_unit_test(leader_deposed_during_a_membership_fence_has_a_deadline),
		cmocka_unit_test(running_voter_without_its_replica_is_not_healthy),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
