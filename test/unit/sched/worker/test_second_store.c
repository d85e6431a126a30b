/* A second store takes an idle worker only once that has no director of its own. */
#include "test/unit/sched/worker_world.h"

static bool follows_second_store(struct world *w)
{
	const struct fence fence = {.store = other_store, .epoch = {1, 9}};

	SAY(w, bert, FRAME_ANNOUNCE, director_announce_encode,
	    &(struct director_announce){.fence = fence});
	SAY(w, bert, FRAME_ATTACH_RESPONSE, attach_response_encode,
	    &(struct attach_response){.fence = fence,
				      .serial = w->serial[bert.b[0]],
				      .accepted = true,
				      .lease_ms = LEASE_MS});
	return id_equal(worker_store_id(w->worker), other_store);
}

static void an_idle_worker_stays_with_its_store_through_a_failover(void **state)
{
	struct world *w = world_make();

	(void)state;
	meet(w, bert, "bert");
	join(w, 4);
	pass(w, 3 * SECOND);
	say_lease(w, anna, 4);
	pass(w, 3 * SECOND);
	assert_false(follows_second_store(w));

	step(w, &(struct event){.kind = EVENT_LINK,
				.link = {.peer = {.id = anna, .link = 1}, .purpose = PURPOSE_RPC}});
	pass(w, 3 * SECOND);
	assert_false(follows_second_store(w));

	pass(w, 3 * SECOND);
	assert_true(follows_second_store(w));
	world_end(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(an_idle_worker_stays_with_its_store_through_a_failover),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
