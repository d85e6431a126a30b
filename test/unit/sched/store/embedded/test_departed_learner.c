/* Gossip forgets a departed node when the leader restarts, but the configuration does not. */
#include "test/unit/sched/settled.h"

#define SECOND (1000 * MS)

enum { LEARNER = 3 };

static bool is_listed(const struct world *w)
{
	return voters_find_node(set(w), w->node[LEARNER].id) != VOTERS_NONE;
}

static void an_absent_learner_that_gossip_does_not_know_is_dropped_until_it_returns(void **state)
{
	struct world *w = settled_at(1, 4, 4, 0);

	(void)state;
	assert_true(is_listed(w) && !votes(w, LEARNER));
	for (uint32_t i = 0; i < w->count; i++)
		world_kill(w, i);
	world_run(w, 10 * SECOND);
	for (uint32_t i = 0; i < LEARNER; i++)
		world_up(w, i);
	world_run(w, 20 * SECOND);
	assert_false(is_listed(w));

	world_up(w, LEARNER);
	world_run(w, 5 * SECOND);
	assert_true(is_listed(w));
	end(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(
			an_absent_learner_that_gossip_does_not_know_is_dropped_until_it_returns),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
