/* Disks that are put back, and copied: others know a later life than the one that begins. */
#include "gossip/message.h"
#include "test/unit/gossip/world.h"

#define OLD   3u
#define LATER 11u

/* Node 1 has lived often. */
static struct world *grown(uint64_t seed, uint32_t dead_keep_ms)
{
	struct world *w = world_open(4, seed);

	w->dead_keep_ms = dead_keep_ms;
	w->node[1].boot = LATER - 1;
	for (uint32_t i = 0; i < 3; i++) {
		world_start(w, i);
		if (i > 0)
			world_join(w, i, 0);
	}
	world_run(w, 5 * SECOND);
	assert_true(world_agrees(w));
	return w;
}

/* With an old disk; then above what it heard, as a node does. */
static void begin_again(struct world *w)
{
	w->node[1].boot = OLD;
	world_start(w, 1);
	world_join(w, 1, 0);
	world_run(w, SECOND);
	assert_int_equal(w->node[1].outlived, LATER);
	assert_int_equal(w->node[1].cloned, 0);

	world_kill(w, 1);
	w->node[1].boot = w->node[1].outlived;
	world_start(w, 1);
	world_join(w, 1, 0);
	world_run(w, 2 * SECOND);
	assert_true(world_agrees(w));
	world_close(w);
}

static void one_that_was_taken_for_dead_is_here_at_once(void **state)
{
	struct world *w = grown(1, 0);
	(void)state;

	world_kill(w, 1);
	world_run(w, 30 * SECOND);
	begin_again(w);
}

static void one_that_nobody_missed_yet_is_here_at_once(void **state)
{
	struct world *w = grown(2, 0);
	(void)state;

	world_kill(w, 1);
	begin_again(w);
}

static void one_that_had_left_is_here_at_once(void **state)
{
	struct world *w = grown(3, 0);
	(void)state;

	swim_leave(w->node[1].swim, w->now_us, w->out);
	world_carry(w, 1);
	world_run(w, 3 * SECOND);
	world_kill(w, 1);
	begin_again(w);
}

static void one_of_whom_only_a_floor_remains_is_here_at_once(void **state)
{
	struct world *w = grown(4, 20000);
	(void)state;

	world_kill(w, 1);
	world_run(w, 120 * SECOND);
	assert_null(swim_find(w->node[0].swim, w->node[1].me.id));
	begin_again(w);
}

/* As the transport's replay protection does, which remembers the newer boot. */
static bool drops_old_boot_at_node_0(struct world *w, uint32_t to, struct event *e)
{
	return to != 0 || e->kind != EVENT_DATAGRAM ||
	       !id_equal(e->datagram.sender, w->node[1].me.id) || e->datagram.boot >= LATER;
}

/* Node 1 joins through node 3, which never knew its newer boot. */
static void restored_node_learns_of_a_floor_that_one_peer_has(void **state)
{
	struct world *w = grown(7, 20000);
	(void)state;

	swim_leave(w->node[1].swim, w->now_us, w->out);
	world_carry(w, 1);
	world_run(w, 3 * SECOND);
	world_kill(w, 1);
	world_kill(w, 2);
	world_run(w, 120 * SECOND);
	assert_null(swim_find(w->node[0].swim, w->node[1].me.id));
	world_start(w, 3);
	world_join(w, 3, 0);
	world_run(w, 5 * SECOND);

	w->forge = drops_old_boot_at_node_0;
	w->node[1].boot = OLD;
	world_start(w, 1);
	world_join(w, 1, 3);
	world_run(w, 10 * SECOND);
	assert_int_equal(w->node[1].outlived, LATER);
	world_close(w);
}

/* Node 3 has the disk of node 1 as it was once, and both run. */
static void a_copy_elsewhere_is_told_so_and_not_heard(void **state)
{
	struct world *w = grown(5, 0);
	struct node *copy = &w->node[3];
	(void)state;

	copy->me = w->node[1].me;
	copy->facts = w->node[1].facts;
	copy->boot = OLD;
	world_start(w, 3);
	world_join(w, 3, 0);
	world_run(w, 20 * SECOND);
	assert_int_equal(copy->cloned, 1);
	assert_int_equal(copy->outlived, 0);
	assert_int_equal(w->node[1].cloned, 0);
	assert_int_equal(w->node[1].outlived, 0);
	assert_int_equal(swim_find(w->node[0].swim, copy->me.id)->boot, LATER);
	assert_int_equal(swim_find(w->node[0].swim, copy->me.id)->state, MEMBER_ALIVE);
	world_close(w);
}

/* As the seal does: what an earlier life sends is not opened. */
static bool opens(struct world *w, uint32_t to, struct event *e)
{
	const struct member *m =
		e->kind == EVENT_DATAGRAM ? swim_find(w->node[to].swim, e->datagram.sender) : NULL;

	return m == NULL || e->datagram.boot >= m->boot;
}

/* Node 3 has the disk of node 1, which runs on, as it is now: its life is the later one. */
static struct world *copied(uint64_t seed)
{
	struct world *w = grown(seed, 0);
	struct node *copy = &w->node[3];

	w->forge = opens;
	copy->me = w->node[1].me;
	copy->facts = w->node[1].facts;
	copy->boot = w->node[1].boot;
	world_start(w, 3);
	world_join(w, 3, 0);
	world_run(w, 2 * SECOND);
	assert_int_equal(swim_find(w->node[0].swim, copy->me.id)->boot, copy->boot);

	return w;
}

static void one_whose_copy_is_heard_in_its_place_is_told_so(void **state)
{
	(void)state;
	for (uint64_t seed = 10; seed < 30; seed++) {
		struct world *w = copied(seed);

		world_run(w, 5 * SECOND);
		assert_int_equal(w->node[1].cloned, 1);
		assert_int_equal(w->node[1].outlived, 0);
		assert_true(addr_equal(swim_conflict_addr(w->node[1].swim), w->node[3].facts.addr));
		assert_true(addr_is_none(swim_conflict_addr(w->node[3].swim)));
		world_close(w);
	}
}

static void one_whose_copy_has_ended_begins_again_above_it(void **state)
{
	struct world *w = copied(31);
	(void)state;

	swim_leave(w->node[3].swim, w->now_us, w->out);
	world_carry(w, 3);
	world_run(w, 3 * SECOND);
	world_kill(w, 3);
	world_run(w, 5 * SECOND);
	assert_int_equal(w->node[1].outlived, w->node[3].boot);
	world_close(w);
}

static void one_whose_copy_was_killed_begins_again_above_it(void **state)
{
	(void)state;
	for (uint64_t seed = 40; seed < 60; seed++) {
		struct world *w = copied(seed);

		world_run(w, 5 * SECOND);
		world_kill(w, 3);
		world_run(w, 30 * SECOND);
		assert_int_equal(w->node[1].outlived, w->node[3].boot);
		world_close(w);
	}
}

static void a_life_that_can_not_have_been_is_not_believed(void **state)
{
	struct world *w = grown(6, 0);
	struct member_update u = {.id = w->node[1].me.id,
				  .boot = LATER + BOOT_STEP_MAX + 1,
				  .state = MEMBER_DEAD,
				  .accuser = w->node[0].me.id};
	struct event e = {.kind = EVENT_DATAGRAM};
	struct buffer b;
	(void)state;

	buffer_init(&b, 100);
	assert_int_equal(message_encode_update(&b, &u), OK);
	e.datagram.view = VIEW_ALL;
	e.datagram.from = world_addr(0);
	e.datagram.sender = w->node[0].me.id;
	e.datagram.boot = 1;
	e.datagram.body = buffer_bytes(&b);
	world_tell(w, 1, e);
	assert_int_equal(w->node[1].outlived, 0);
	buffer_fini(&b);
	world_close(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(one_that_was_taken_for_dead_is_here_at_once),
		cmocka_unit_test(one_that_nobody_missed_yet_is_here_at_once),
		cmocka_unit_test(one_that_had_left_is_here_at_once),
		cmocka_unit_test(one_of_whom_only_a_floor_remains_is_here_at_once),
		cmocka_unit_test(restored_node_learns_of_a_floor_that_one_peer_has),
		cmocka_unit_test(a_copy_elsewhere_is_told_so_and_not_heard),
		cmocka_unit_test(one_whose_copy_is_heard_in_its_place_is_told_so),
		cmocka_unit_test(one_whose_copy_has_ended_begins_again_above_it),
		cmocka_unit_test(one_whose_copy_was_killed_begins_again_above_it),
		cmocka_unit_test(a_life_that_can_not_have_been_is_not_believed),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
