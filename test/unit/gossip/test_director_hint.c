/* How member-only nodes learn who the director is. */
#include "test/unit/gossip/world.h"

enum { SCHEDULERS = 2, NODES = 40 };

static int set_up(void **state)
{
	struct world *w = world_open(NODES, 1);

	for (uint32_t i = 0; i < NODES; i++) {
		w->node[i].facts.roles = i < SCHEDULERS ? ROLE_SCHEDULER : ROLE_MEMBER;
		world_start(w, i);
		if (i > 0)
			world_join(w, i, 0);
	}
	world_run(w, 10 * SECOND);
	*state = w;
	return 0;
}

static int tear_down(void **state)
{
	world_close(*state);
	return 0;
}

static void report(struct world *w, uint32_t from, struct id director, uint64_t term)
{
	swim_set_director(w->node[from].swim, director,
			  (struct epoch){.generation = 1, .term = term});
}

static void expect_after(struct world *w, uint64_t seconds, struct id director)
{
	world_run(w, seconds * SECOND);
	for (uint32_t i = SCHEDULERS; i < NODES; i++)
		assert_true(id_equal(swim_director(w->node[i].swim), director));
}

static void later_term_replaces_a_stale_report(void **state)
{
	struct world *w = *state;

	report(w, 0, w->node[0].me.id, 1);
	expect_after(w, 8, w->node[0].me.id);
	report(w, 1, w->node[1].me.id, 2);
	expect_after(w, 8, w->node[1].me.id);
	for (int i = 0; i < 70; i++)
		expect_after(w, 1, w->node[1].me.id);
}

static void change_is_forwarded_at_once(void **state)
{
	struct world *w = *state;
	uint32_t informed = 0;

	report(w, 0, w->node[0].me.id, 1);
	report(w, 1, w->node[0].me.id, 1);
	world_run(w, SECOND + SECOND / 10);
	for (uint32_t i = SCHEDULERS; i < NODES; i++)
		informed += id_equal(swim_director(w->node[i].swim), w->node[0].me.id);
	assert_in_range(informed, NODES * 3 / 4, NODES);
}

static void report_that_nobody_renews_expires(void **state)
{
	struct world *w = *state;

	report(w, 0, w->node[0].me.id, 9);
	expect_after(w, 8, w->node[0].me.id);
	report(w, 0, id_none, 9);
	expect_after(w, 32, id_none);
	report(w, 1, w->node[1].me.id, 1);
	expect_after(w, 8, w->node[1].me.id);
}

static void only_a_live_scheduler_is_the_director(void **state)
{
	struct world *w = *state;

	report(w, 1, w->node[SCHEDULERS].me.id, 1);
	expect_after(w, 8, id_none);
	report(w, 1, w->node[0].me.id, 2);
	expect_after(w, 8, w->node[0].me.id);
	world_kill(w, 0);
	expect_after(w, 15, id_none);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(change_is_forwarded_at_once, set_up, tear_down),
		cmocka_unit_test_setup_teardown(later_term_replaces_a_stale_report, set_up,
						tear_down),
		cmocka_unit_test_setup_teardown(report_that_nobody_renews_expires, set_up,
						tear_down),
		cmocka_unit_test_setup_teardown(only_a_live_scheduler_is_the_director, set_up,
						tear_down),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
