/* Which entries a node logs when it loses many members at once. Alerts depend on each kind. */
#include "gossip/internal.h"
#include "test/unit/gossip/world.h"

static struct world *cluster_after_split(uint32_t members, uint32_t survivors)
{
	struct world *w = world_grown(members, members);

	world_run(w, 10 * SECOND);
	world_split(w, survivors, true);
	world_run(w, 90 * SECOND);
	assert_int_equal(swim_size(w->node[0].swim), survivors);
	return w;
}

static void two_of_three_that_fall_silent_have_failed(void **state)
{
	struct world *w = cluster_after_split(3, 1);
	(void)state;

	assert_int_equal(w->node[0].failures, 2);
	assert_int_equal(w->node[0].isolated, 1);
	world_close(w);
}

static void peer_that_has_just_returned_counts_once(void **state)
{
	struct world *w = world_grown(3, 3);
	(void)state;

	world_run(w, 10 * SECOND);
	world_split(w, 2, true);
	while (w->node[0].failures == 0)
		world_run(w, SECOND / 10);
	world_split(w, 2, false);
	while (swim_size(w->node[0].swim) < 3)
		world_run(w, SECOND / 10);
	world_split(w, 1, true);
	world_run(w, 90 * SECOND);
	assert_int_equal(w->node[0].failures, 3);
	world_close(w);
}

static void node_that_loses_three_peers_blames_none(void **state)
{
	struct world *w = cluster_after_split(4, 1);
	(void)state;

	assert_int_equal(w->node[0].failures, 0);
	assert_int_equal(w->node[0].isolated, 1);
	world_close(w);
}

static void minority_is_isolated_and_logs_each_failure(void **state)
{
	struct world *w = cluster_after_split(8, 3);
	(void)state;

	for (uint32_t i = 0; i < 8; i++) {
		assert_int_equal(w->node[i].isolated, i < 3 ? 1 : 0);
		assert_int_equal(w->node[i].failures, i < 3 ? 5 : 3);
	}
	world_close(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(two_of_three_that_fall_silent_have_failed),
		cmocka_unit_test(peer_that_has_just_returned_counts_once),
		cmocka_unit_test(node_that_loses_three_peers_blames_none),
		cmocka_unit_test(minority_is_isolated_and_logs_each_failure),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
