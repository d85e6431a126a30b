/* Events and queries between whole swims: bad lines, floods, restarts. */
#include <stdio.h>

#include "test/unit/gossip/world.h"

#define NODES 60u

static uint32_t heard[NODES], answered[NODES];

static void count(struct world *w, uint32_t at, const struct notification *t)
{
	if (t->kind == NOTIFY_USER_EVENT)
		heard[at]++;
	for (uint32_t i = 0; t->kind == NOTIFY_QUERY_RESPONSE && i < w->count; i++)
		answered[i] += id_equal(t->query_response.from, w->node[i].me.id);
}

static struct world *grown(uint32_t nodes)
{
	struct world *w = world_open(nodes, 7);

	memset(heard, 0, sizeof(heard));
	memset(answered, 0, sizeof(answered));
	for (uint32_t i = 0; i < nodes; i++) {
		world_start(w, i);
		if (i > 0)
			world_join(w, i, 0);
	}
	assert_int_not_equal(world_settle(w, 30 * SECOND), UINT64_MAX);
	world_run(w, 2 * SECOND);
	w->told = count;
	return w;
}

static enum err hail(struct world *w, uint32_t at, uint32_t wait_ms, struct user_event *out)
{
	*out = (struct user_event){
		.name = BYTES("deploy"), .payload = BYTES("1.4"), .wait_ms = wait_ms};
	enum err err = swim_send_user_event(w->node[at].swim, out, w->now_us, w->out);
	world_carry(w, at);
	return err;
}

static void each_hears_an_event_once_though_half_is_lost(void **state)
{
	struct world *w = grown(NODES);
	struct user_event n;
	(void)state;

	w->loss_permille = 500;
	assert_int_equal(hail(w, 3, 0, &n), OK);
	world_run(w, 10 * SECOND);
	w->loss_permille = 0;
	world_run(w, 30 * SECOND);
	for (uint32_t i = 0; i < NODES; i++)
		assert_int_equal(heard[i], 1);
	world_close(w);
}

static void who_is_started_again_hears_nothing_twice(void **state)
{
	struct world *w = grown(5);
	struct user_event n;
	(void)state;

	assert_int_equal(hail(w, 0, 0, &n), OK);
	world_run(w, SECOND / 2);
	assert_int_equal(heard[4], 1);
	for (uint32_t i = 0; i < 3; i++) {
		world_kill(w, 4);
		world_start(w, 4);
		world_join(w, 4, 1);
		world_run(w, 3 * SECOND);
	}
	assert_int_equal(heard[4], 1);
	assert_int_equal(hail(w, 0, 0, &n), OK);
	world_run(w, 2 * SECOND);
	assert_int_equal(heard[4], 2);
	world_close(w);
}

static void respond(struct world *w, uint32_t at, const struct user_event *n)
{
	struct query_response r = {.origin = n->origin,
				   .boot = n->boot,
				   .lamport_time = n->lamport_time,
				   .payload = BYTES("well")};

	swim_respond(w->node[at].swim, &r, n->wait_ms, w->now_us, w->out);
	world_carry(w, at);
}

static void answers_arrive_though_half_is_lost(void **state)
{
	struct world *w = grown(NODES);
	struct user_event n;
	(void)state;

	w->loss_permille = 500;
	assert_int_equal(hail(w, 3, 60000, &n), OK);
	for (uint32_t i = 0; i < NODES; i++)
		respond(w, i, &n);
	world_run(w, 60 * SECOND);
	for (uint32_t i = 0; i < NODES; i++)
		assert_true(answered[i] > 0);
	world_close(w);
}

static void who_is_cut_off_from_the_asker_answers_through_another(void **state)
{
	struct world *w = grown(5);
	struct user_event n;
	(void)state;

	world_cut(w, 4, 0, true);
	world_cut(w, 0, 4, true);
	assert_int_equal(hail(w, 0, 5000, &n), OK);
	world_run(w, SECOND);
	assert_int_equal(heard[4], 1);
	respond(w, 4, &n);
	world_run(w, SECOND);
	assert_int_equal(answered[4], 1);
	uint64_t sent = w->datagrams;
	world_run(w, 4 * SECOND);
	assert_true(w->datagrams - sent < 200); /* the receipt came back, too */
	assert_int_equal(answered[4], 1);
	world_close(w);
}

/* Everybody says what it can, all the time; the dead are found as soon, and who comes is known as soon. */
static uint64_t detected(bool flood, uint64_t *joined)
{
	struct world *w = grown(40);
	uint64_t began = w->now_us;
	struct user_event n;

	world_kill(w, 7);
	while (world_state(w, 0, 7) != MEMBER_DEAD) {
		for (uint32_t i = 0; flood && i < w->count; i++)
			if (w->node[i].swim != NULL)
				(void)hail(w, i, 0, &n);
		world_run(w, SECOND / 10);
	}
	uint64_t took = w->now_us - began;
	world_start(w, 7);
	world_join(w, 7, 0);
	*joined = world_settle(w, 30 * SECOND);
	world_close(w);
	return took;
}

static void a_flood_delays_no_news_of_members(void **state)
{
	uint64_t quiet_join, flood_join;
	uint64_t quiet = detected(false, &quiet_join), flood = detected(true, &flood_join);
	(void)state;

	assert_true(flood < quiet + SECOND);
	assert_true(flood_join < quiet_join + 500);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_hears_an_event_once_though_half_is_lost),
		cmocka_unit_test(who_is_started_again_hears_nothing_twice),
		cmocka_unit_test(answers_arrive_though_half_is_lost),
		cmocka_unit_test(who_is_cut_off_from_the_asker_answers_through_another),
		cmocka_unit_test(a_flood_delays_no_news_of_members),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
