#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "core/base/rng.h"
#include "sched/director/model/tailq.h"
#include "sched/director/model/worker_table.h"

static struct id id_number(uint32_t n)
{
	struct id id = {{0}};

	id.b[0] = (uint8_t)(n >> 8);
	id.b[1] = (uint8_t)n;
	id.b[15] = 1;
	return id;
}

static void beyond_its_bound_only_who_is_gone_makes_room(void **state)
{
	struct worker_table crew;

	(void)state;
	worker_table_init(&crew);
	for (uint32_t i = 0; i < WORKER_TABLE_MAX; i++)
		worker_table_add(&crew, id_number(i))->registered = true;
	assert_null(worker_table_add(&crew, id_number(WORKER_TABLE_MAX)));
	assert_non_null(worker_table_add(&crew, id_number(5)));
	assert_int_equal(crew.count, WORKER_TABLE_MAX);
	worker_table_find(&crew, id_number(7))->registered = false;
	assert_non_null(worker_table_add(&crew, id_number(WORKER_TABLE_MAX)));
	assert_null(worker_table_find(&crew, id_number(7)));
	worker_table_fini(&crew);
}

static void who_does_not_answer_gets_nothing_and_that_is_shown(void **state)
{
	struct worker_entry h = {.session = WORKER_SESSION_RECONCILED,
				 .registered = true,
				 .slots = 4,
				 .capabilities = EXEC_CAPS_ALWAYS};
	char why[WORKER_ENTRY_REASON_MAX];
	struct worker_table crew;

	(void)state;
	worker_table_init(&crew);
	h.has_node_info = true;
	for (h.member_state = MEMBER_ALIVE; h.member_state <= MEMBER_DEAD; h.member_state++) {
		bool here = h.member_state == MEMBER_ALIVE;

		assert_int_equal(worker_entry_has_free_slot(&crew, &h), here);
		assert_string_equal(worker_entry_status_reason(&crew, &h, why),
				    here ? ""
					 : "not responding to gossip: no new jobs until it does");
	}
	worker_table_fini(&crew);
}

static void hands_stand_in_the_order_of_their_ids_once_each(void **state)
{
	struct worker_table crew;
	struct rng rng;

	(void)state;
	rng_init(&rng, 1);
	worker_table_init(&crew);
	for (uint32_t i = 0; i < 2000; i++) {
		struct id id = id_number((uint32_t)rng_below(&rng, 500));

		assert_true(id_equal(worker_table_add(&crew, id)->id, id));
		assert_ptr_equal(worker_table_find(&crew, id), worker_table_add(&crew, id));
	}
	for (uint32_t i = 1; i < crew.count; i++)
		assert_true(id_cmp(crew.entries[i - 1]->id, crew.entries[i]->id) < 0);
	assert_int_equal(worker_table_upper_bound(&crew, crew.entries[7]->id), 8);
	assert_int_equal(worker_table_upper_bound(&crew, id_none), 0);
	assert_int_equal(worker_table_upper_bound(&crew, crew.entries[crew.count - 1]->id),
			 crew.count);
	assert_null(worker_table_find(&crew, id_number(9999)));
	worker_table_fini(&crew);
}

static struct worker_entry *attached(struct worker_table *crew, uint32_t n, uint32_t slots)
{
	struct worker_entry *h = worker_table_add(crew, id_number(n));
	struct attach_request a = {.node = h->id, .slots = slots, .capabilities = EXEC_CAPS_ALWAYS};
	struct peer peer = {.id = h->id, .link = n + 1};

	h->registered = true;
	worker_entry_attach(h, &a, &peer, 1000);
	worker_entry_move_session(h, WORKER_SESSION_RECONCILED);
	return h;
}

static void a_hand_is_free_only_when_nothing_speaks_against_it(void **state)
{
	struct node_info facts = {.id = id_number(1), .roles = ROLE_WORKER};
	struct worker_table crew;
	struct worker_entry *h;

	(void)state;
	worker_table_init(&crew);
	h = attached(&crew, 1, 1);
	assert_true(worker_entry_has_free_slot(&crew, h));
	assert_int_equal(worker_entry_status(&crew, h), WORKER_STATUS_CONNECTED);
	worker_entry_update_member(h, MEMBER_SUSPECT, &facts);
	assert_false(worker_entry_has_free_slot(&crew, h));
	worker_entry_update_member(h, MEMBER_ALIVE, &facts);
	assert_true(worker_entry_has_free_slot(&crew, h));
	h->backoff.is_active = true;
	assert_false(worker_entry_has_free_slot(&crew, h));
	h->backoff.is_active = false;
	h->used_slots = 1;
	assert_false(worker_entry_has_free_slot(&crew, h));
	h->used_slots = 0;
	worker_entry_move_session(h, WORKER_SESSION_ATTACHING);
	assert_false(worker_entry_has_free_slot(&crew, h));
	worker_entry_move_session(h, WORKER_SESSION_RECONCILED);
	h->registered = false;
	assert_int_equal(worker_entry_status(&crew, h), WORKER_STATUS_DISCONNECTED);
	h->registered = true;
	h->slots = 0;
	assert_int_equal(worker_entry_status(&crew, h), WORKER_STATUS_DRAINING);
	worker_entry_detach(h);
	assert_int_equal(worker_entry_status(&crew, h), WORKER_STATUS_DISCONNECTED);
	worker_table_fini(&crew);
}

static void a_schedulers_own_worker_counts_while_it_offers_or_runs_something(void **state)
{
	struct node_info facts = {.id = id_number(1), .roles = ROLE_SCHEDULER | ROLE_WORKER};
	struct worker_table crew;
	struct worker_entry *h;

	(void)state;
	worker_table_init(&crew);
	h = attached(&crew, 1, 0);
	assert_true(worker_entry_is_listed(h)); /* nobody said yet what it is */
	worker_entry_update_member(h, MEMBER_ALIVE, &facts);
	assert_false(worker_entry_is_listed(h));
	h->used_slots = 1;
	assert_true(worker_entry_is_listed(h));
	h->used_slots = 0;
	h->slots = 1;
	assert_true(worker_entry_is_listed(h));
	facts.roles = ROLE_WORKER;
	h->slots = 0;
	worker_entry_update_member(h, MEMBER_ALIVE, &facts);
	assert_true(worker_entry_is_listed(h));
	h->registered = false;
	worker_entry_detach(h);
	assert_false(worker_entry_is_listed(h));
	worker_table_fini(&crew);
}

static void a_lease_is_over_a_tenth_and_a_little_later_than_it_says(void **state)
{
	struct worker_table crew;
	struct worker_entry *h;

	(void)state;
	worker_table_init(&crew);
	h = attached(&crew, 1, 1);
	assert_int_equal(worker_entry_lease_expiry_us(h, 60000), 1000 + 66200000);
	worker_entry_renew_lease(h, 5000);
	assert_int_equal(worker_entry_lease_expiry_us(h, 60000), 5000 + 66200000);
	worker_table_fini(&crew);
}

static void a_fence_answers_those_who_asked_before_it_began_and_nobody_else(void **state)
{
	struct worker_table crew;
	struct worker_entry *h[5];

	(void)state;
	worker_table_init(&crew);
	for (uint32_t i = 0; i < 5; i++)
		h[i] = attached(&crew, i + 1, 1);
	worker_table_request_lease(&crew, h[0], 10);
	worker_table_request_lease(&crew, h[1], 10);
	worker_table_request_lease(&crew, h[2], 10);
	worker_table_request_lease(&crew, h[4], 10);
	worker_table_set_lease_fence(&crew, 7);
	worker_table_request_lease(&crew, h[1], 20); /* again: the fence is no answer to that */
	worker_table_request_lease(&crew, h[3], 20);
	worker_entry_detach(h[2]);
	assert_null(worker_table_pop_fenced(&crew, 6));
	assert_ptr_equal(worker_table_pop_fenced(&crew, 7), h[0]);
	assert_ptr_equal(worker_table_pop_fenced(&crew, 7), h[4]);
	assert_null(worker_table_pop_fenced(&crew, 7));
	worker_table_set_lease_fence(&crew, 8);
	assert_ptr_equal(worker_table_pop_fenced(&crew, 8), h[1]);
	assert_int_equal(h[1]->lease_requested_us, 20);
	assert_ptr_equal(worker_table_pop_fenced(&crew, 8), h[3]);
	assert_null(TAILQ_FIRST(&crew.lease_queue));
	assert_null(TAILQ_LAST_FAST(&crew.lease_queue, worker_entry, lease_link));
	worker_table_fini(&crew);
}

static void who_waits_for_a_fence_that_never_ended_asks_again(void **state)
{
	struct worker_table crew;
	struct worker_entry *h;

	(void)state;
	worker_table_init(&crew);
	h = attached(&crew, 1, 1);
	worker_table_request_lease(&crew, h, 10);
	worker_table_set_lease_fence(&crew, 1);
	assert_null(worker_table_pop_fenced(&crew, 2));
	assert_int_not_equal(h->lease_request, LEASE_REQUEST_QUEUED);
	worker_table_request_lease(&crew, h, 20);
	worker_table_set_lease_fence(&crew, 3);
	assert_ptr_equal(worker_table_pop_fenced(&crew, 3), h);
	worker_table_fini(&crew);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(who_does_not_answer_gets_nothing_and_that_is_shown),
		cmocka_unit_test(beyond_its_bound_only_who_is_gone_makes_room),
		cmocka_unit_test(hands_stand_in_the_order_of_their_ids_once_each),
		cmocka_unit_test(a_hand_is_free_only_when_nothing_speaks_against_it),
		cmocka_unit_test(a_schedulers_own_worker_counts_while_it_offers_or_runs_something),
		cmocka_unit_test(a_fence_answers_those_who_asked_before_it_began_and_nobody_else),
		cmocka_unit_test(who_waits_for_a_fence_that_never_ended_asks_again),
		cmocka_unit_test(a_lease_is_over_a_tenth_and_a_little_later_than_it_says),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
