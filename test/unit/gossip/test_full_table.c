/* A member table that is full of live members, some of them suspects. */
#include "gossip/internal.h"
#include "test/unit/gossip/world.h"

static struct id stub_id(uint32_t number)
{
	struct id id = {0};

	put_u32(id.b, number);
	return id;
}

/* Stubs 1 to `suspects` are suspected, the last of them for longest. Then node 1 tries to join. */
static struct world *join_full_table(uint32_t suspects)
{
	struct world *w = world_open(2, 1);

	world_start(w, 0);
	struct swim *s = w->node[0].swim;

	for (uint32_t number = 1; number < MEMBERS_MAX; number++) {
		const struct node_info info = {
			.id = stub_id(number),
			.boot = 1,
			.addr = addr_v4(10, 9, (uint8_t)(number >> 8), (uint8_t)number, 8081)};
		const uint32_t slot =
			member_table_add(&s->members, node_info_cache_intern(s->info_cache, &info),
					 0, false, &s->rng, w->now_us);

		if (number > suspects)
			continue;
		member_table_set_state(&s->members, slot, MEMBER_SUSPECT, 1, 0, &s->rng,
				       w->now_us - number);
		member_table_at(&s->members, slot)->suspicion = suspicion_open(
			transition_suspicion_params(s), s->identity->id, 0, w->now_us - number);
	}
	world_start(w, 1);
	world_join(w, 1, 0);
	world_run(w, SECOND / 2);
	return w;
}

static void new_member_replaces_the_oldest_of_many_suspects(void **state)
{
	struct world *w = join_full_table(20);

	(void)state;
	assert_int_equal(world_state(w, 0, 1), MEMBER_ALIVE);
	assert_null(swim_find(w->node[0].swim, stub_id(20)));
	assert_int_equal(w->node[0].swim->members.suspect_count, 19);
	world_close(w);
}

static void a_few_suspects_keep_their_time_to_refute(void **state)
{
	struct world *w = join_full_table(3);

	(void)state;
	assert_int_equal(world_state(w, 0, 1), -1);
	assert_int_equal(w->node[0].swim->members.suspect_count, 3);
	world_close(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(new_member_replaces_the_oldest_of_many_suspects),
		cmocka_unit_test(a_few_suspects_keep_their_time_to_refute),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
