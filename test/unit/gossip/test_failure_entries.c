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

static void node_that_loses_three_peers_blames_none(void **state)
{
	struct world *w = cluster_after_split(4, 1);
	(void)state;

	assert_int_equal(w->node[0].failures, 0);
	assert_int_equal(w->node[0].isolated, 1);
	world_close(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(two_of_three_that_fall_silent_have_failed),
		cmocka_unit_test(node_that_loses_three_peers_blames_none),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
