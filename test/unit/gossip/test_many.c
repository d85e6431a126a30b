/* Views at the size for which the bounds are made. */
#include <stdio.h>

#include "gossip/internal.h"
#include "test/unit/gossip/world.h"

/* Somebody of whom nobody will hear again. */
static uint32_t add_one(struct world *w, uint32_t at, uint32_t n)
{
	struct swim *s = w->node[at].swim;
	struct node_info f = {.boot = 1,
			      .addr = addr_v4(10, 9, (uint8_t)(n >> 8), (uint8_t)n, 8081)};

	put_u32(f.id.b, n + 1);
	return member_table_add(&s->members, node_info_cache_intern(s->info_cache, &f), 0, false,
				&s->rng, w->now_us);
}

static void a_full_view_asks_for_nobody_s_facts(void **state)
{
	struct world *w = world_open(2, 4);
	(void)state;

	w->own_cards = true;
	world_start(w, 0);
	struct swim *s = w->node[0].swim;
	for (uint32_t n = 0; n < MEMBERS_MAX - 1; n++)
		add_one(w, 0, n);
	world_start(w, 1);
	world_join(w, 1, 0);
	world_run(w, SECOND / 2);
	assert_int_equal(world_state(w, 0, 1), -1);
	assert_int_equal(s->pending.count, 0);
	assert_true(s->has_logged_full_table);
	world_close(w);
}

static void tombstones_keep_nobody_out(void **state)
{
	struct world *w = world_open(3, 1);
	(void)state;

	world_start(w, 0);
	struct swim *s = w->node[0].swim;
	for (uint32_t n = 0; n < MEMBERS_MAX - 1; n++)
		member_table_set_state(&s->members, add_one(w, 0, n), MEMBER_DEAD, 1, 0, &s->rng,
				       w->now_us + n);
	assert_int_equal(member_table_count(&w->node[0].swim->members), MEMBERS_MAX);
	world_run(w, SECOND);
	world_start(w, 1);
	world_start(w, 2);
	world_join(w, 1, 0);
	world_join(w, 2, 0);
	assert_true(world_settle(w, 5 * SECOND) != UINT64_MAX);
	uint32_t left = w->node[0].swim->members.tombstones.count;
	assert_in_range(left, MEMBERS_MAX * 3 / 4, MEMBERS_MAX - 3);
	world_close(w);
}

static void what_all_know_is_told_no_more(void **state)
{
	struct world *w = world_open(200, 2);
	(void)state;

	for (uint32_t i = 0; i < 200; i++) {
		world_start(w, i);
		if (i > 0)
			world_join(w, i, 0);
		world_run(w, SECOND / 200);
	}
	assert_true(world_settle(w, 10 * SECOND) != UINT64_MAX);
	world_run(w, 15 * SECOND);
	assert_true(world_agrees(w));
	uint64_t before = w->datagrams;
	world_run(w, 10 * SECOND);
	print_message("200 that know each other: %llu datagrams in 10 s of each\n",
		      (unsigned long long)(w->datagrams - before) / 200);
	assert_in_range(w->datagrams - before, 2 * 200 * 9, 2 * 200 * 11);
	world_close(w);
}

static void of_five_hundred_that_start_together_each_logs_few_blocks(void **state)
{
	struct world *w = world_open(500, 3);
	uint32_t most = 0;
	(void)state;

	for (uint32_t i = 0; i < 500; i++) {
		world_start(w, i);
		if (i > 0)
			world_join(w, i, (uint32_t)rng_below(&w->rng, i < 3 ? i : 3));
		world_run(w, SECOND / 50);
	}
	assert_true(world_settle(w, 10 * SECOND) != UINT64_MAX);
	world_run(w, 30 * SECOND);
	for (uint32_t i = 0; i < 500; i++) {
		most = w->node[i].blocks > most ? w->node[i].blocks : most;
		assert_non_null(strstr(w->node[i].block, "Members {size:500, "));
	}
	print_message("500 that start within 10 s: at most %u blocks of one node\n", most);
	assert_true(most <= 8);
	world_close(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_full_view_asks_for_nobody_s_facts),
		cmocka_unit_test(tombstones_keep_nobody_out),
		cmocka_unit_test(what_all_know_is_told_no_more),
		cmocka_unit_test(of_five_hundred_that_start_together_each_logs_few_blocks),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
