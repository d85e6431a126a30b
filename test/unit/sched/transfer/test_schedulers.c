/* Which absent schedulers may still hold a blob. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "sched/files/transfer/internal.h"
#include "sched/shared/job/records/state_key.h"

#define ONE_DAY_US (86400 * SECOND_US)
#define DEDICATED  3u /* has no worker */

static void report(struct transfer *t, uint32_t node, enum member_state state)
{
	const struct node_info info = {.id = {{(uint8_t)node, (uint8_t)(node >> 8)}},
				       .roles = ROLE_SCHEDULER |
						(node == DEDICATED ? 0 : ROLE_WORKER)};

	schedulers_handle_member(t, &(struct notification){.member = {VIEW_ALL, state, &info}});
}

static struct transfer with_first_of_two_down(void)
{
	struct transfer t = {0};

	report(&t, 1, MEMBER_ALIVE);
	report(&t, 2, MEMBER_ALIVE);
	report(&t, 1, MEMBER_DEAD);
	return t;
}

static void replaced_scheduler_is_awaited_for_a_day(void **state)
{
	struct transfer t = with_first_of_two_down();

	(void)state;
	report(&t, 3, MEMBER_ALIVE);
	assert_false(schedulers_all_live(&t));
	report(&t, 1, MEMBER_LEFT);
	t.now_us += ONE_DAY_US;
	assert_true(schedulers_all_live(&t));
	free(t.schedulers);
}

static void scheduler_that_returned_is_no_longer_replaced(void **state)
{
	struct transfer t = with_first_of_two_down();

	(void)state;
	report(&t, 3, MEMBER_ALIVE);
	report(&t, 1, MEMBER_ALIVE);
	report(&t, 1, MEMBER_DEAD);
	t.now_us += 7 * ONE_DAY_US;
	assert_false(schedulers_all_live(&t));
	free(t.schedulers);
}

static void scheduler_that_became_a_worker_is_not_awaited(void **state)
{
	struct transfer t = with_first_of_two_down();
	const struct node_info worker = {.id = {{1}}, .roles = ROLE_WORKER};

	(void)state;
	assert_false(schedulers_all_live(&t));
	schedulers_handle_member(
		&t, &(struct notification){.member = {VIEW_ALL, MEMBER_ALIVE, &worker}});
	assert_true(schedulers_all_live(&t));
	free(t.schedulers);
}

static void recorded_removal_ends_the_wait_on_every_scheduler(void **state)
{
	const struct state_key key = state_key_removal((struct id){{1}});
	struct transfer t = with_first_of_two_down();
	struct kv *map = kv_open(1u << 20);

	(void)state;
	t.config.map = map;
	assert_true(schedulers_any_awaited(&t));
	assert_int_equal(kv_put(map, state_key_bytes(&key), BYTES("record")), OK);
	assert_false(schedulers_any_awaited(&t));

	report(&t, 1, MEMBER_ALIVE);
	kv_delete(map, state_key_bytes(&key));
	report(&t, 1, MEMBER_DEAD);
	assert_true(schedulers_any_awaited(&t));
	kv_close(map);
	free(t.schedulers);
}

static void expiry_of_a_former_worker_is_not_a_removal(void **state)
{
	const struct state_key key = state_key_worker((struct id){{DEDICATED}});
	struct kv *map = kv_open(1u << 20);
	struct transfer t = {.config.map = map};

	(void)state;
	assert_int_equal(kv_put(map, state_key_bytes(&key), BYTES("record")), OK);
	report(&t, DEDICATED, MEMBER_ALIVE);
	report(&t, DEDICATED, MEMBER_DEAD);
	kv_delete(map, state_key_bytes(&key));
	assert_true(schedulers_any_awaited(&t));
	t.now_us += ONE_DAY_US;
	assert_false(schedulers_any_awaited(&t));
	kv_close(map);
	free(t.schedulers);
}

static void unregistered_scheduler_is_awaited_for_a_day(void **state)
{
	struct transfer t = with_first_of_two_down();
	const struct state_key first = state_key_worker((struct id){{1}});
	struct kv *map = kv_open(1u << 20);

	(void)state;
	t.config.map = map;
	assert_true(schedulers_any_awaited(&t));
	report(&t, 2, MEMBER_LEFT);
	t.now_us += ONE_DAY_US;
	assert_false(schedulers_any_awaited(&t));

	report(&t, DEDICATED, MEMBER_ALIVE);
	report(&t, DEDICATED, MEMBER_LEFT);
	t.now_us += 7 * ONE_DAY_US;
	assert_true(schedulers_any_awaited(&t));
	report(&t, DEDICATED, MEMBER_ALIVE);

	/* A scheduler that has only stopped keeps its record. */
	assert_int_equal(kv_put(map, state_key_bytes(&first), BYTES("record")), OK);
	report(&t, 1, MEMBER_ALIVE);
	report(&t, 1, MEMBER_LEFT);
	t.now_us += 7 * ONE_DAY_US;
	assert_true(schedulers_any_awaited(&t));
	kv_close(map);
	free(t.schedulers);
}

static void rounds_alternate_between_the_live_schedulers_of_a_full_table(void **state)
{
	struct transfer t = with_first_of_two_down();

	(void)state;
	for (uint32_t node = 3; node <= STORE_MEMBERS_MAX; node++) {
		report(&t, node, MEMBER_ALIVE);
		report(&t, node, MEMBER_DEAD);
	}
	report(&t, STORE_MEMBERS_MAX + 1, MEMBER_ALIVE);
	struct id previous = id_none;

	for (int i = 0; i < 4; i++) {
		struct peer_round round = peer_round_begin(&t, BLOB_MISSING);

		assert_true(peer_round_next(&t, &round));
		assert_false(id_equal(round.peer.id, previous));
		previous = round.peer.id;
	}
	free(t.schedulers);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(replaced_scheduler_is_awaited_for_a_day),
		cmocka_unit_test(scheduler_that_returned_is_no_longer_replaced),
		cmocka_unit_test(scheduler_that_became_a_worker_is_not_awaited),
		cmocka_unit_test(recorded_removal_ends_the_wait_on_every_scheduler),
		cmocka_unit_test(expiry_of_a_former_worker_is_not_a_removal),
		cmocka_unit_test(unregistered_scheduler_is_awaited_for_a_day),
		cmocka_unit_test(rounds_alternate_between_the_live_schedulers_of_a_full_table),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
