/* Which worker replaces a lost scheduler, and that none does during a split brain. */
#include "test/unit/sched/agent_lan.h"

#define SECOND  (1000 * MS)
#define HEAL_US (20 * SECOND)

enum { FIRST_WORKER = 3, SEEDS = 6, GOSSIP_ROUNDS = 8 };

static struct lan lan;
static enum service_state service[NODES_MAX];

static enum service_state service_state(void *context, struct id node)
{
	(void)context;
	return service[world_who(lan.w, node)];
}

static bool always(void *context)
{
	(void)context;
	return true;
}

static struct id directors_store(void *context)
{
	return ((const struct wnode *)context)->store->wal.store;
}

/* Unlike run(), it allows a second store. Gossip is prompt, so that no restart looks like a failure. */
static void advance(uint64_t us)
{
	struct world *w = lan.w;

	for (uint64_t passed = 0; passed < us; passed += STEP_US) {
		for (uint32_t i = 0; i < GOSSIP_ROUNDS * w->count * w->count; i++)
			gossip(&lan, i / w->count % w->count, i % w->count);
		world_run(w, STEP_US);
		for (uint32_t i = 0; i < w->count; i++)
			if (is_up(&lan, i))
				change_role(&lan, i);
	}
}

/* n0 to n2 are the schedulers. The workers start in their order, two seconds apart. */
static void form(uint64_t seed, uint32_t machines)
{
	memset(service, 0, sizeof(service));
	lan_open(&lan, seed, machines, 3);
	lan.w->base.host.service_state = service_state;
	for (uint32_t i = 0; i < FIRST_WORKER; i++)
		start(&lan, i);
	expect_cluster(&lan);
	for (uint32_t i = FIRST_WORKER; i < machines; i++) {
		advance(2 * SECOND);
		start(&lan, i);
	}
	advance(3 * SECOND);
	assert_int_equal(count_schedulers(&lan), 3);
}

static void make_unhealthy(uint32_t worker)
{
	lan.w->node[worker].store->cfg.host.is_unhealthy = always;
}

static void lose_standby(void)
{
	uint32_t standby = 0;

	while (!is_up(&lan, standby) || !lan.w->node[standby].scheduler || standby == server(lan.w))
		standby++;
	world_kill(lan.w, standby);
	advance(HEAL_US);
}

static void expect_replacement(uint32_t worker)
{
	const uint32_t before = lan.promotions;

	lose_standby();
	assert_int_equal(lan.promotions, before + 1);
	assert_true(lan.w->node[worker].scheduler);
}

static void the_worker_that_has_been_up_longest_is_promoted(void **state)
{
	(void)state;
	for (uint64_t seed = 0; seed < SEEDS; seed++) {
		form(seed, 7);
		world_stop(lan.w, 3);
		start(&lan, 3);
		expect_replacement(4);
		end(lan.w);
	}
}

static void health_comes_before_maintenance_and_that_before_uptime(void **state)
{
	(void)state;
	for (uint64_t seed = 0; seed < SEEDS; seed++) {
		form(seed, 6);
		make_unhealthy(3);
		service[4] = SERVICE_MAINTENANCE;
		expect_replacement(5);
		expect_replacement(4);
		expect_replacement(3);
		end(lan.w);
	}
}

static void each_promotion_asks_for_the_health_again(void **state)
{
	(void)state;
	form(1, 6);
	expect_replacement(3);
	make_unhealthy(4);
	expect_replacement(5);
	end(lan.w);
}

static uint64_t first_answer_us;

/* n4 answers only after a second. */
static bool drop_early_answers(struct world *w, uint32_t from, uint32_t to,
			       const struct raft_message *msg)
{
	(void)to;
	if (from != 4 || msg->kind != RAFT_HELLO_RESPONSE)
		return false;
	if (first_answer_us == 0)
		first_answer_us = w->now;
	return w->now < first_answer_us + SECOND;
}

static void a_healthy_worker_is_promoted_although_it_answers_late(void **state)
{
	(void)state;
	form(1, 5);
	make_unhealthy(3);
	lan.w->drop = drop_early_answers;
	expect_replacement(4);
	end(lan.w);
}

static void a_drained_worker_is_promoted_only_once_it_is_enabled(void **state)
{
	(void)state;
	form(1, 4);
	service[3] = SERVICE_DRAINED;
	lose_standby();
	assert_int_equal(lan.promotions, 0);
	service[3] = SERVICE_NORMAL;
	advance(5 * SECOND);
	assert_true(votes(lan.w, 3));
	end(lan.w);
}

/* --- Two stores --- */

/* The last machine is reinstalled, and founds a store while it is cut off. */
static uint32_t found_second_store(void)
{
	const uint32_t intruder = lan.w->count - 1;

	lan.w->apart = true;
	world_wipe(lan.w, intruder);
	lan.side[intruder] = 1;
	lan.expects[intruder] = 1;
	start(&lan, intruder);
	advance(5 * SECOND);
	assert_true(lan.w->node[intruder].serving);
	return intruder;
}

static void neither_store_promotes_until_the_split_ends(void **state)
{
	(void)state;
	form(1, 5);
	const uint32_t director = server(lan.w), intruder = found_second_store();

	lan.side[intruder] = 0;
	world_kill(lan.w, (director + 1) % 3);
	advance(60 * SECOND);
	assert_int_equal(lan.promotions, 0);

	world_kill(lan.w, intruder);
	advance(HEAL_US);
	assert_int_equal(lan.promotions, 1);
	world_close(lan.w);
}

static void a_new_agent_joins_neither_store(void **state)
{
	(void)state;
	form(1, 5);
	const uint32_t intruder = found_second_store();

	world_wipe(lan.w, 3);
	lan.side[intruder] = 0;
	advance(5 * SECOND);
	start(&lan, 3);
	advance(HEAL_US);
	assert_true(embedded_is_role_undecided(lan.w->node[3].store));
	world_close(lan.w);
}

static void a_rival_generation_stops_promotions(void **state)
{
	(void)state;
	form(1, 4);
	lan.w->node[server(lan.w)].store->wal.rival.number = 2;
	lose_standby();
	assert_int_equal(lan.promotions, 0);
	end(lan.w);
}

/* The second store does not see the schedulers, and so knows of no split. */
static void a_worker_obeys_only_the_store_that_it_works_for(void **state)
{
	(void)state;
	form(1, 5);
	const uint32_t intruder = found_second_store();
	struct embedded_store *worker = lan.w->node[3].store;

	lan.side[3] = lan.side[intruder];
	advance(HEAL_US);
	assert_int_equal(lan.promotions, 0);
	assert_true(embedded_is_empty(worker));

	worker->cfg.host.followed_store = directors_store;
	worker->cfg.host.context = &lan.w->node[intruder];
	advance(HEAL_US);
	assert_int_equal(lan.promotions, 1);
	world_close(lan.w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_worker_that_has_been_up_longest_is_promoted),
		cmocka_unit_test(health_comes_before_maintenance_and_that_before_uptime),
		cmocka_unit_test(each_promotion_asks_for_the_health_again),
		cmocka_unit_test(a_healthy_worker_is_promoted_although_it_answers_late),
		cmocka_unit_test(a_drained_worker_is_promoted_only_once_it_is_enabled),
		cmocka_unit_test(neither_store_promotes_until_the_split_ends),
		cmocka_unit_test(a_new_agent_joins_neither_store),
		cmocka_unit_test(a_rival_generation_stops_promotions),
		cmocka_unit_test(a_worker_obeys_only_the_store_that_it_works_for),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
