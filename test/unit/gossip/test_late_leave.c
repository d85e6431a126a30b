/* A leave that takes effect only after its member has been declared dead. */
#include "test/unit/gossip/world.h"

#define LEAVER 4u

static int notified_state[LEAVER];

static void record_state(struct world *w, uint32_t at, const struct notification *notification)
{
	if (at != LEAVER && notification->kind == NOTIFY_MEMBER &&
	    id_equal(notification->member.info->id, w->node[LEAVER].me.id))
		notified_state[at] = (int)notification->member.state;
}

static void expect_everywhere(struct world *w, int state)
{
	for (uint32_t i = 0; i < LEAVER; i++) {
		assert_int_equal(world_state(w, i, LEAVER), state);
		assert_int_equal(notified_state[i], state);
	}
}

static void the_rest_of_the_node_learns_of_it(void **state)
{
	struct world *w = world_grown(LEAVER + 1, 1);

	(void)state;
	w->told = record_state;
	world_freeze(w, LEAVER, 60 * SECOND);
	world_run(w, 60 * SECOND - 1);
	expect_everywhere(w, MEMBER_DEAD);
	swim_leave(w->node[LEAVER].swim, w->now_us, w->out);
	world_carry(w, LEAVER);
	world_run(w, 5 * SECOND);
	expect_everywhere(w, MEMBER_LEFT);
	world_close(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(the_rest_of_the_node_learns_of_it)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
