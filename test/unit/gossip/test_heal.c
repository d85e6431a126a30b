/* Whatever the net did, and however long: without help, from discovery neither, they find each other again. And who moves,
 * restarts or is replaced is known as who it is. */
#include <stdio.h>

#include "gossip/internal.h"
#include "test/unit/gossip/world.h"

#define NODES 9u

/* Whether `from` reaches `to`. */
typedef bool shape(uint32_t from, uint32_t to);

static bool halves(uint32_t from, uint32_t to)
{
	return (from < NODES / 2) == (to < NODES / 2);
}

static bool thirds(uint32_t from, uint32_t to)
{
	return from % 3 == to % 3;
}

static bool one_alone(uint32_t from, uint32_t to)
{
	return (from == 4) == (to == 4);
}

static bool all_alone(uint32_t from, uint32_t to)
{
	return from == to;
}

static bool one_way(uint32_t from, uint32_t to)
{
	return from <= 3 || to > 3;
}

static bool one_between(uint32_t from, uint32_t to)
{
	return from == 4 || to == 4 || halves(from, to);
}

static const struct {
	const char *name;
	shape *reaches;
} shapes[] = {{"halves", halves},       {"thirds", thirds},   {"one alone", one_alone},
	      {"all alone", all_alone}, {"one way", one_way}, {"one between", one_between}};

#define SHAPES (sizeof(shapes) / sizeof(shapes[0]))

static void cut(struct world *w, shape *reaches)
{
	for (uint32_t a = 0; a < w->count; a++)
		for (uint32_t b = 0; b < w->count; b++)
			world_cut(w, a, b, reaches != NULL && !reaches(a, b));
}

static void heals(uint32_t i, uint64_t seconds, uint32_t dead_keep_ms)
{
	struct world *w = world_open(NODES, 50 + i);

	w->dead_keep_ms = dead_keep_ms;
	for (uint32_t k = 0; k < NODES; k++) {
		world_start(w, k);
		world_join(w, k, 0);
	}
	world_run(w, 10 * SECOND);
	assert_true(world_agrees(w));
	cut(w, shapes[i].reaches);
	world_run(w, seconds * SECOND);
	cut(w, NULL);
	uint64_t ms = world_settle(w, 30 * SECOND);
	print_message("%s for %llu s: healed after %llu ms\n", shapes[i].name,
		      (unsigned long long)seconds, (unsigned long long)ms);
	assert_true(ms != UINT64_MAX);
	world_run(w, 60 * SECOND);
	assert_true(world_agrees(w));
	world_close(w);
}

static void a_partition_of_any_shape_heals_after_seconds(void **state)
{
	(void)state;
	for (uint32_t i = 0; i < SHAPES; i++)
		heals(i, 6, 0);
}

static void a_partition_of_any_shape_heals_after_an_hour(void **state)
{
	(void)state;
	for (uint32_t i = 0; i < SHAPES; i++)
		heals(i, 3600, 0);
}

static void a_partition_of_any_shape_heals_after_the_dead_were_forgotten(void **state)
{
	(void)state;
	for (uint32_t i = 0; i < SHAPES; i++)
		heals(i, 600, 60000);
}

static void a_partition_heals_after_two_days(void **state)
{
	(void)state;
	heals(0, 2 * 86400, 0);
}

static void a_partition_heals_although_all_have_restarted_meanwhile(void **state)
{
	struct world *w = world_grown(NODES, 60);
	(void)state;

	cut(w, halves);
	world_run(w, 60 * SECOND);
	for (uint32_t i = 0; i < NODES; i++) {
		world_kill(w, i);
		world_run(w, SECOND);
		world_start(w, i);
		world_run(w, 10 * SECOND);
	}
	cut(w, NULL);
	assert_true(world_settle(w, 60 * SECOND) != UINT64_MAX);
	world_close(w);
}

static bool half_reach_one(uint32_t from, uint32_t to)
{
	return (from != 4 && to != 4) || from + to < 8;
}

static uint32_t failures_in_five_minutes(uint64_t seed, shape *reaches)
{
	struct world *w = world_grown(NODES, seed);
	uint32_t failures = 0;

	cut(w, reaches);
	world_run(w, 300 * SECOND);
	for (uint32_t i = 0; i < NODES; i++)
		failures += w->node[i].failures;
	world_close(w);
	return failures;
}

/* Where all that two halves hear of each other goes through one, a refutation may be late now and then. */
static void whoever_some_do_not_reach_lives_by_the_others(void **state)
{
	uint32_t late = 0;
	(void)state;

	for (uint64_t seed = 61; seed < 81; seed++) {
		assert_int_equal(failures_in_five_minutes(seed, half_reach_one), 0);
		late += failures_in_five_minutes(seed, one_between);
	}
	print_message("two halves with one between, 100 minutes: %u called dead\n", late);
	assert_true(late <= 8);
}

/* --- who restarts, moves or is replaced --- */

static uint32_t failures(const struct world *w)
{
	uint32_t sum = 0;

	for (uint32_t i = 0; i < w->count; i++)
		sum += w->node[i].failures + w->node[i].isolated;
	return sum;
}

static void one_that_restarts_is_alive_at_once(void **state)
{
	struct world *w = world_grown(32, 90);
	(void)state;

	for (uint32_t life = 2; life < 6; life++) {
		world_kill(w, 7);
		world_run(w, SECOND / 10);
		world_start(w, 7);
		world_run(w, SECOND);
		assert_true(world_agrees(w));
		for (uint32_t i = 0; i < 32; i++)
			assert_int_equal(swim_find(w->node[i].swim, w->node[7].me.id)->boot, life);
	}
	world_run(w, 30 * SECOND);
	assert_int_equal(failures(w), 0);
	world_close(w);
}

static void all_restart_within_a_second_and_agree(void **state)
{
	struct world *w = world_grown(64, 91);
	(void)state;

	for (uint32_t i = 0; i < 64; i++)
		world_kill(w, i);
	world_run(w, 5 * SECOND);
	for (uint32_t i = 0; i < 64; i++) {
		world_start(w, i);
		world_run(w, SECOND / 64);
	}
	uint64_t ms = world_settle(w, 30 * SECOND);
	print_message("64 restarted within a second: agree after %llu ms\n",
		      (unsigned long long)ms);
	assert_true(ms <= 5000);
	world_run(w, 30 * SECOND);
	assert_true(world_agrees(w));
	assert_int_equal(failures(w), 0);
	world_close(w);
}

/* Ten run, and two machines are spare. */
static struct world *ten_of_twelve(uint64_t seed, uint32_t dead_keep_ms)
{
	struct world *w = world_open(12, seed);

	w->dead_keep_ms = dead_keep_ms;
	for (uint32_t i = 0; i < 10; i++) {
		world_start(w, i);
		world_join(w, i, 0);
	}
	world_run(w, 10 * SECOND);
	assert_true(world_agrees(w));
	return w;
}

static void one_that_left_comes_back(void **state)
{
	(void)state;
	for (uint32_t away_s = 0; away_s <= 60;
	     away_s += 60) { /* with its tombstone, and without */
		struct world *w = ten_of_twelve(92, 20000);

		swim_leave(w->node[2].swim, w->now_us, w->out);
		world_carry(w, 2);
		world_run(w, SECOND);
		world_kill(w, 2);
		world_run(w, away_s * SECOND);
		assert_int_equal(world_state(w, 5, 2), away_s == 0 ? MEMBER_LEFT : -1);
		world_start(w, 2);
		assert_true(world_settle(w, 2 * SECOND) != UINT64_MAX);
		world_run(w, 10 * SECOND);
		assert_int_equal(failures(w), 0);
		world_close(w);
	}
}

static uint32_t graves;

static bool see_grave(struct world *w, uint32_t to, struct event *e)
{
	struct bytes body = e->datagram.body;
	struct swim_message m;

	while (to == 5 && e->kind == EVENT_DATAGRAM && message_next(&body, &m))
		graves += m.type == MESSAGE_UPDATE && m.update.state == MEMBER_DEAD &&
			  m.update.incarnation == 7 && id_equal(m.update.id, w->node[2].me.id);
	return true;
}

static void who_missed_a_leave_is_told_also_when_it_is_forgotten(void **state)
{
	struct world *w = ten_of_twelve(96, 20000);
	struct member_update u = {.id = w->node[2].me.id, .boot = 1, .incarnation = 7};
	struct event e = {.kind = EVENT_DATAGRAM};
	struct buffer body;
	(void)state;

	swim_leave(w->node[2].swim, w->now_us, w->out);
	world_carry(w, 2);
	world_run(w, SECOND);
	world_kill(w, 2);
	world_run(w, 60 * SECOND);
	buffer_init(&body, DATAGRAM_BODY_MAX);
	assert_int_equal(message_encode_update(&body, &u), OK);
	e.datagram.view = w->view;
	e.datagram.from = addr_with_port(world_addr(5), 10081);
	e.datagram.sender = w->node[5].me.id;
	e.datagram.boot = 1;
	e.datagram.body = buffer_bytes(&body);
	w->forge = see_grave;
	world_tell(w, 0, e);
	world_run(w, SECOND / 10);
	assert_int_equal(graves, 1);
	assert_int_equal(world_state(w, 0, 2), -1);
	buffer_fini(&body);
	world_close(w);
}

/* Who has the address of `home` from here on. */
static void move(struct world *w, uint32_t who, uint32_t home)
{
	w->node[who].home = home;
	world_start(w, who);
}

static void a_new_node_at_the_address_of_an_old_one_takes_its_place(void **state)
{
	struct world *w = ten_of_twelve(93, 0);
	(void)state;

	world_kill(w, 3);
	move(w, 10, 3);
	world_join(w, 10, 0);
	assert_true(world_settle(w, 10 * SECOND) != UINT64_MAX);
	world_run(w, 60 * SECOND);
	assert_true(world_agrees(w));
	assert_int_equal(world_state(w, 5, 3), MEMBER_DEAD);
	assert_int_equal(failures(w), 10 - 1 + 1);
	world_close(w);
}

static void a_node_with_a_new_address_is_who_it_was(void **state)
{
	(void)state;
	for (uint32_t taken = 0; taken < 2; taken++) {
		struct world *w = ten_of_twelve(94, 0);

		world_kill(w, 3);
		if (taken) { /* by one that nobody has met */
			move(w, 10, 3);
			world_join(w, 10, 0);
		}
		move(w, 3, 11);
		assert_true(world_settle(w, 2 * SECOND) != UINT64_MAX);
		world_run(w, 60 * SECOND);
		assert_true(world_agrees(w));
		assert_int_equal(failures(w), 0);
		world_close(w);
	}
}

static void two_may_change_places(void **state)
{
	struct world *w = ten_of_twelve(95, 0);
	(void)state;

	world_kill(w, 3);
	world_kill(w, 4);
	move(w, 3, 4);
	move(w, 4, 3);
	assert_true(world_settle(w, 2 * SECOND) != UINT64_MAX);
	world_run(w, 60 * SECOND);
	assert_true(world_agrees(w));
	assert_int_equal(failures(w), 0);
	world_close(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_partition_of_any_shape_heals_after_seconds),
		cmocka_unit_test(a_partition_of_any_shape_heals_after_an_hour),
		cmocka_unit_test(a_partition_heals_after_two_days),
		cmocka_unit_test(a_partition_of_any_shape_heals_after_the_dead_were_forgotten),
		cmocka_unit_test(a_partition_heals_although_all_have_restarted_meanwhile),
		cmocka_unit_test(whoever_some_do_not_reach_lives_by_the_others),
		cmocka_unit_test(one_that_restarts_is_alive_at_once),
		cmocka_unit_test(all_restart_within_a_second_and_agree),
		cmocka_unit_test(one_that_left_comes_back),
		cmocka_unit_test(who_missed_a_leave_is_told_also_when_it_is_forgotten),
		cmocka_unit_test(a_new_node_at_the_address_of_an_old_one_takes_its_place),
		cmocka_unit_test(a_node_with_a_new_address_is_who_it_was),
		cmocka_unit_test(two_may_change_places),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
