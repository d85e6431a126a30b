#include <stdio.h>

#include "gossip/internal.h"
#include "test/unit/gossip/world.h"

static void cut_off(struct world *w, uint32_t who, bool cut)
{
	for (uint32_t i = 0; i < w->count; i++) {
		world_cut(w, i, who, cut);
		world_cut(w, who, i, cut);
	}
}

static void who_is_answered_by_nobody_accuses_nobody_until_it_is_alone(void **state)
{
	struct world *w = world_grown(8, 31);
	const struct swim *deaf = w->node[3].swim;
	(void)state;

	cut_off(w, 3, true);
	for (uint32_t i = 0; i < 20; i++) {
		world_run(w, SECOND);
		assert_int_equal(swim_size(deaf), 8);
		assert_int_equal(deaf->members.suspect_count, 0);
	}
	assert_int_equal(world_state(w, 0, 3), MEMBER_DEAD);
	world_run(w, 30 * SECOND);
	assert_int_equal(swim_size(deaf), 1);
	assert_int_equal(w->node[3].isolated, 1);
	cut_off(w, 3, false);
	assert_true(world_settle(w, 30 * SECOND) != UINT64_MAX);
	for (uint32_t i = 0; i < 8; i++)
		assert_int_equal(w->node[i].failures, i == 3 ? 0 : 1);
	world_close(w);
}

static void one_who_sends_but_does_not_hear_removes_nobody(void **state)
{
	struct world *w = world_grown(8, 32);
	(void)state;

	for (uint32_t i = 0; i < 8; i++)
		world_cut(w, i, 3, true);
	world_run(w, 20 * SECOND);
	for (uint32_t i = 0; i < 8; i++)
		for (uint32_t k = 0; k < 8; k++)
			assert_true(k == 3 || i == k || world_state(w, i, k) == MEMBER_ALIVE);
	world_close(w);
}

static void an_accusation_is_believed_by_all_who_hear_it(void **state)
{
	struct world *w = world_grown(12, 36);
	uint32_t believed = 0;
	(void)state;

	world_kill(w, 2);
	for (uint32_t i = 0; i < 100 && believed == 0; i++) {
		world_run(w, SECOND / 10);
		for (uint32_t k = 0; k < 12; k++)
			believed += k != 2 && world_state(w, k, 2) == MEMBER_SUSPECT;
	}
	world_run(w, SECOND);
	for (uint32_t i = 0; i < 12; i++)
		assert_true(i == 2 || world_state(w, i, 2) == MEMBER_SUSPECT);
	world_close(w);
}

static void a_silent_machine_is_known_to_all_within_five_seconds(void **state)
{
	(void)state;
	for (uint64_t seed = 1; seed <= 5; seed++) {
		struct world *w = world_grown(12, seed);

		world_kill(w, 2);
		assert_true(world_settle(w, 60 * SECOND) <= 5000);
		world_close(w);
	}
}

static void a_node_whose_machine_says_that_it_is_gone_is_known_to_all_in_half_of_that(void **state)
{
	struct world *w = world_grown(12, 33);
	(void)state;

	w->refuse = true;
	world_break(w, 2);
	uint64_t ms = world_settle(w, 60 * SECOND);
	print_message("broken and refused: known to all after %llu ms\n", (unsigned long long)ms);
	assert_true(ms < 2000);
	world_close(w);
}

static bool on_a_bad_line(struct world *w, uint32_t to, struct event *e)
{
	struct id from = e->kind == EVENT_FRAME ? e->frame.peer.id : e->datagram.sender;
	bool carried = e->kind == EVENT_DATAGRAM || e->kind == EVENT_FRAME;

	if (!carried || (to != 3 && !id_equal(from, w->node[3].me.id)))
		return true;
	return rng_below(&w->rng, 100) >= 80;
}

/* Of 24 members one loses 80 % of what comes and goes: it costs the others little. */
static void one_on_a_bad_line_is_accused_seldom_and_missed_when_it_is_gone(void **state)
{
	struct world *w = world_grown(24, 38);
	(void)state;

	w->forge = on_a_bad_line;
	world_run(w, 120 * SECOND);
	uint64_t datagrams = w->datagrams;
	uint64_t before = swim_find(w->node[3].swim, w->node[3].me.id)->incarnation;
	world_run(w, 300 * SECOND);
	uint64_t refuted = swim_find(w->node[3].swim, w->node[3].me.id)->incarnation - before;
	uint64_t each = (w->datagrams - datagrams) / 24 / 30;
	print_message(
		"one on a bad line: %llu accusations in 300 s, %llu.%llu datagrams/s of each\n",
		(unsigned long long)refuted, (unsigned long long)each / 10,
		(unsigned long long)each % 10);
	assert_true(refuted <= 10);
	assert_true(each <= 60); /* 20 where all are well */
	for (uint32_t i = 0; i < 24; i++)
		assert_int_equal(w->node[i].failures, 0);
	world_kill(w, 3);
	uint64_t ms = world_settle(w, 90 * SECOND);
	print_message("and it is gone: known to all after %llu ms\n", (unsigned long long)ms);
	assert_true(ms <= 45000);
	world_close(w);
}

static void a_ping_that_was_answered_wakes_nobody_again(void **state)
{
	struct world *w = world_grown(5, 39);
	const struct swim *s = w->node[2].swim;
	uint32_t calm = 0;
	(void)state;

	for (uint32_t i = 0; i < 1000; i++) {
		bool asking = false;

		world_run(w, SECOND / 100);
		for (uint32_t k = 0; k < PROBES_MAX; k++)
			asking |= s->probes[k].seq != 0;
		assert_true(asking == (s->timers[TIMER_PROBE_TIMEOUT] != NEVER));
		calm += !asking;
	}
	assert_true(calm > 900);
	world_close(w);
}

/* Invariant 5: it refutes an accusation beyond what it has reserved, but not before the disk holds more. */
static void no_incarnation_is_used_before_the_disk_holds_it(void **state)
{
	struct world *w = world_grown(3, 37);
	const struct swim *accused = w->node[0].swim;
	struct member_update u = {.id = w->node[0].me.id,
				  .boot = w->node[0].boot,
				  .incarnation = 5000,
				  .state = MEMBER_SUSPECT,
				  .accuser = w->node[1].me.id};
	struct event e = {.kind = EVENT_DATAGRAM};
	struct buffer body;
	(void)state;

	world_run(w, SECOND / 4); /* no probe is due now */
	buffer_init(&body, DATAGRAM_BODY_MAX);
	assert_int_equal(message_encode_update(&body, &u), OK);
	e.datagram.view = w->view;
	e.datagram.from = addr_with_port(world_addr(1), 10081);
	e.datagram.sender = w->node[1].me.id;
	e.datagram.boot = w->node[1].boot;
	e.datagram.body = buffer_bytes(&body);
	const uint64_t sent = w->datagrams;
	world_tell(w, 0, e);
	/* A reply with the old incarnation would only draw another accusation. */
	assert_int_equal(w->datagrams, sent);
	assert_true(swim_find(accused, u.id)->incarnation < 5000);
	world_run(w, SECOND / 10);
	assert_int_equal(swim_find(accused, u.id)->incarnation, 5001);
	buffer_fini(&body);
	world_close(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(who_is_answered_by_nobody_accuses_nobody_until_it_is_alone),
		cmocka_unit_test(one_who_sends_but_does_not_hear_removes_nobody),
		cmocka_unit_test(an_accusation_is_believed_by_all_who_hear_it),
		cmocka_unit_test(a_silent_machine_is_known_to_all_within_five_seconds),
		cmocka_unit_test(
			a_node_whose_machine_says_that_it_is_gone_is_known_to_all_in_half_of_that),
		cmocka_unit_test(one_on_a_bad_line_is_accused_seldom_and_missed_when_it_is_gone),
		cmocka_unit_test(a_ping_that_was_answered_wakes_nobody_again),
		cmocka_unit_test(no_incarnation_is_used_before_the_disk_holds_it),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
