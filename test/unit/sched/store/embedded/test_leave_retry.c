/* A leave that has timed out is tried again only if it can still succeed, and somebody needs that. */
#include "test/unit/sched/settled.h"

#define SECOND     (1000 * MS)
#define TIMEOUT_US (VOTE_RELEASE_TIMEOUT_MS * MS + 100 * MS)

static bool retries(const struct world *w, uint32_t node)
{
	return embedded_should_retry_leave(w->node[node].store);
}

static void leave_until_timeout(struct world *w, uint32_t node)
{
	world_give_up(w, node, true);
	world_run(w, TIMEOUT_US);
}

static void a_leave_waits_for_a_scheduler_with_a_full_disk(void **state)
{
	struct world *w = settled_at(1, 3, 3, 0);

	(void)state;
	w->node[2].full = true;
	story_commit(w, 0, 1);
	world_give_up(w, 0, true);
	leave_until_timeout(w, 1);
	assert_true(retries(w, 0));
	assert_true(retries(w, 1));
	end(w);
}

static void nobody_waits_if_all_schedulers_leave(void **state)
{
	struct world *w = settled_at(1, 3, 3, 0);

	(void)state;
	world_give_up(w, 0, true);
	world_give_up(w, 1, true);
	leave_until_timeout(w, 2);
	for (uint32_t i = 0; i < w->count; i++)
		assert_false(retries(w, i));
	end(w);
}

static void a_node_that_started_on_a_full_disk_cannot_ask_and_does_not_wait(void **state)
{
	struct world *w = settled_at(1, 3, 3, 0);

	(void)state;
	world_stop(w, 2);
	w->node[2].full = true;
	world_up(w, 2);
	leave_until_timeout(w, 2);
	assert_false(retries(w, 2));
	end(w);
}

/* n3 knows the voters n0, n1 and itself. Meanwhile n2 has taken its vote, and leads. */
static void a_dismissed_witness_that_does_not_know_the_leader_does_not_wait(void **state)
{
	struct world *w = open_world(1, 4, 3, 1000);

	(void)state;
	w->base.replace_after_ms = 12000;
	world_up(w, 0);
	world_up(w, 1);
	world_up(w, 3);
	world_run(w, 5 * SECOND);
	assert_true(votes(w, 3));
	world_kill(w, 3);
	world_up(w, 2);
	world_run(w, 30 * SECOND);
	assert_int_equal(voters_find_node(set(w), w->node[3].id), VOTERS_NONE);
	world_resign(w, server(w), w->node[2].id);
	world_up(w, 3);
	world_run(w, 5 * SECOND);
	assert_int_equal(server(w), 2);

	leave_until_timeout(w, 3);
	assert_false(retries(w, 3));
	end(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_leave_waits_for_a_scheduler_with_a_full_disk),
		cmocka_unit_test(nobody_waits_if_all_schedulers_leave),
		cmocka_unit_test(a_node_that_started_on_a_full_disk_cannot_ask_and_does_not_wait),
		cmocka_unit_test(a_dismissed_witness_that_does_not_know_the_leader_does_not_wait),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
