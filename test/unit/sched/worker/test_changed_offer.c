/* The director learns of every change to what a worker offers. */
#include "test/unit/sched/worker_world.h"

static struct world *world_without_a_keeper(void)
{
	struct world *w = world_make();

	join(w, 4);
	say_order(w, anna, 4, 1);
	restart(w);
	join(w, 4);
	child_exits(w, w->pid, 0);
	say_reported(w, anna, 4, 1);
	while (strstr(w->log, "stopping the previous keeper") == NULL)
		pass(w, SECOND / 100);
	return w;
}

static void change_while_the_keeper_is_replaced_is_sent_afterwards(void **state)
{
	struct world *w = world_without_a_keeper();
	struct outbox *outbox = outbox_open();

	(void)state;
	worker_set_slots(w->worker, w->now_us, 7, outbox);
	assert_int_equal(outbox_count(outbox), 0);
	pass(w, SECOND / 2);
	assert_int_equal(last_attach(w).slots, 7);
	outbox_close(outbox);
	world_end(w);
}

static void worker_stops_only_once_it_has_withdrawn_its_slots(void **state)
{
	struct world *w = world_without_a_keeper();
	struct outbox *outbox = outbox_open();

	(void)state;
	worker_set_accepting(w->worker, w->now_us, false, outbox);
	assert_false(worker_can_stop(w->worker));
	pass(w, SECOND / 2);
	assert_int_equal(last_attach(w).slots, 0);
	say_attached(w, anna, 4);
	say_lease(w, anna, 4);
	assert_true(worker_can_stop(w->worker));
	outbox_close(outbox);
	world_end(w);
}

static void new_keeper_is_announced_after_a_slow_answer(void **state)
{
	struct world *w = world_make();

	(void)state;
	join(w, 4);
	restart(w);
	w->can_hold = EXEC_CAP_FILES;
	meet(w, anna, "anna");
	pass(w, SECOND + SECOND / 2);
	assert_int_equal(w->keepers, 2);
	assert_int_equal(last_attach(w).capabilities & EXEC_CAP_FILES, 0);
	say_attached(w, anna, 4);
	assert_int_equal(last_attach(w).capabilities & EXEC_CAP_FILES, EXEC_CAP_FILES);
	world_end(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(change_while_the_keeper_is_replaced_is_sent_afterwards),
		cmocka_unit_test(worker_stops_only_once_it_has_withdrawn_its_slots),
		cmocka_unit_test(new_keeper_is_announced_after_a_slow_answer),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
