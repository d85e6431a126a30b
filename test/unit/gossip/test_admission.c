/* A seed serves a bounded number of joins at once, and refers the others. */
#include "gossip/internal.h"
#include "test/unit/gossip/world.h"

#define MEMBERS 130u /* a smaller list is sent to all */
#define JOINERS 50u

static uint32_t served, referred;
static bool drops_answers;

/* Counts the seed's first answers to the joiners. */
static bool observe_answer(struct world *w, uint32_t to, struct event *event)
{
	struct swim_message message;

	if (to < MEMBERS || event->kind != EVENT_FRAME ||
	    !id_equal(event->frame.peer.id, w->node[0].me.id) || event->frame.request_id != 1)
		return true;
	struct bytes body = bytes_of(event->frame.body.data + 1, event->frame.body.len - 1);

	while (message_next(&body, &message)) {
		if (message.type != MESSAGE_SUMMARY)
			continue;
		served += message.summary.bits < SUMMARY_BITS_MAX;
		referred += message.summary.bits == SUMMARY_BITS_MAX;
	}
	return !drops_answers;
}

static void join_range(struct world *w, uint32_t first, uint32_t end)
{
	served = referred = 0;
	for (uint32_t i = first; i < end; i++) {
		world_start(w, i);
		world_join(w, i, 0);
	}
}

static struct world *settled_cluster(void)
{
	struct world *w = world_open(MEMBERS + JOINERS, 1);

	join_range(w, 0, MEMBERS);
	world_run(w, 30 * SECOND);
	assert_true(world_agrees(w));
	w->forge = observe_answer;
	drops_answers = false;
	return w;
}

static void seed_refers_the_joins_above_its_limit(void **state)
{
	struct world *w = settled_cluster();

	(void)state;
	w->delay_min_us = w->delay_max_us = 1000;
	w->own_cards = true;
	join_range(w, MEMBERS, w->count);
	world_run(w, SECOND / 10);
	assert_int_equal(served, ADMITTED_JOINS_MAX);
	assert_int_equal(referred, JOINERS - ADMITTED_JOINS_MAX);
	for (uint32_t i = MEMBERS; i < w->count; i++) {
		assert_int_equal(w->node[i].joined, 1);
		assert_true(swim_size(w->node[i].swim) > MEMBERS);
	}
	assert_true(world_settle(w, 20 * SECOND) != UINT64_MAX);
	world_close(w);
}

static void finished_join_frees_its_place(void **state)
{
	struct world *w = settled_cluster();

	(void)state;
	w->own_cards = true;
	for (uint32_t i = MEMBERS; i < w->count; i++) {
		join_range(w, i, i + 1);
		world_run(w, SECOND / 10);
		assert_int_equal(served, 1);
	}
	world_close(w);
}

static void unfinished_join_loses_its_place(void **state)
{
	struct world *w = settled_cluster();
	const uint32_t next = MEMBERS + ADMITTED_JOINS_MAX;

	(void)state;
	drops_answers = true;
	join_range(w, MEMBERS, next);
	world_run(w, SECOND / 10);
	for (uint32_t i = MEMBERS; i < next; i++)
		world_kill(w, i);
	join_range(w, next, next + 1);
	world_run(w, 10 * SECOND);
	assert_int_equal(referred, 1);
	join_range(w, next + 1, next + 2);
	world_run(w, SECOND);
	assert_int_equal(served, 1);
	world_close(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(seed_refers_the_joins_above_its_limit),
		cmocka_unit_test(finished_join_frees_its_place),
		cmocka_unit_test(unfinished_join_loses_its_place),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
