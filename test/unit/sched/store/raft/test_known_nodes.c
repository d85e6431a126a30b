#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <string.h>

#include "core/proto/node_info.h"
#include "sched/store/raft/known_nodes.h"

static struct node_info scheduler(uint64_t boot)
{
	return (struct node_info){.id = {{1}}, .roles = ROLE_SCHEDULER, .boot = boot, .name = "a"};
}

static const struct known_node *take(struct known_nodes *r, enum view view, enum member_state state,
				     uint64_t boot)
{
	struct node_info f = scheduler(boot);

	known_nodes_update(r, view, state, &f, 1000);
	return known_nodes_find_const(r, f.id);
}

static void what_one_view_says_late_of_an_earlier_life_is_not_heard(void **state)
{
	static struct known_nodes r;
	const struct known_node *k;

	(void)state;
	take(&r, VIEW_ALL, MEMBER_ALIVE, 5);
	k = take(&r, VIEW_SCHEDULERS, MEMBER_DEAD, 4);
	assert_int_equal(k->boot, 5);
	assert_true(known_node_is_alive(k));
	assert_false(known_node_is_suspected(k));
}

static void who_left_and_is_back_in_one_view_is_back(void **state)
{
	static struct known_nodes r;
	const struct known_node *k;

	(void)state;
	take(&r, VIEW_ALL, MEMBER_LEFT, 4);
	take(&r, VIEW_ALL, MEMBER_ALIVE, 4);
	take(&r, VIEW_SCHEDULERS, MEMBER_ALIVE, 4);
	take(&r, VIEW_ALL, MEMBER_LEFT, 4);
	k = take(&r, VIEW_SCHEDULERS, MEMBER_LEFT, 4);
	assert_false(known_node_is_alive(k));
	k = take(&r, VIEW_SCHEDULERS, MEMBER_ALIVE, 5);
	assert_true(known_node_is_alive(k));
	assert_int_not_equal(k->state[VIEW_ALL], MEMBER_LEFT);
	assert_int_equal(k->down_since_us, 0);
}

static void a_spare_has_a_place_among_any_number_of_nodes(void **state)
{
	static struct known_nodes table;
	const struct node_info spare = {
		.id = {{0xff}}, .roles = ROLE_WORKER, .certificate.roles = ROLE_SCHEDULER};

	(void)state;
	for (uint8_t i = 0; i < WORKERS_KNOWN_MAX; i++)
		known_nodes_update(&table, VIEW_ALL, MEMBER_ALIVE,
				   &(struct node_info){.id = {{1, i}}, .roles = ROLE_WORKER}, 1000);
	known_nodes_update(&table, VIEW_ALL, MEMBER_ALIVE, &spare, 1000);
	for (uint32_t i = 0; i < STORE_MEMBERS_MAX - 1; i++)
		known_nodes_update(
			&table, VIEW_ALL, MEMBER_ALIVE,
			&(struct node_info){.id = {{2, (uint8_t)i}}, .roles = ROLE_SCHEDULER},
			1000);
	assert_non_null(known_nodes_find(&table, spare.id));
}

static void a_scheduler_has_a_place_among_any_number_of_spares(void **state)
{
	static struct known_nodes table;
	const struct node_info scheduler = {.id = {{0xff}}, .roles = ROLE_SCHEDULER};
	struct node_info spare = {.roles = ROLE_WORKER, .certificate.roles = ROLE_SCHEDULER};

	(void)state;
	for (uint32_t i = 0; i < 2 * STORE_MEMBERS_MAX; i++) {
		if (i == STORE_MEMBERS_MAX)
			known_nodes_update(&table, VIEW_ALL, MEMBER_ALIVE, &scheduler, 1000);
		spare.id = (struct id){{1, (uint8_t)(i >> 8), (uint8_t)i}};
		known_nodes_update(&table, VIEW_ALL, MEMBER_ALIVE, &spare, 1000);
	}
	assert_non_null(known_nodes_find(&table, scheduler.id));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(what_one_view_says_late_of_an_earlier_life_is_not_heard),
		cmocka_unit_test(who_left_and_is_back_in_one_view_is_back),
		cmocka_unit_test(a_spare_has_a_place_among_any_number_of_nodes),
		cmocka_unit_test(a_scheduler_has_a_place_among_any_number_of_spares),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
