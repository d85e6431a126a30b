/* The director learns of every change to what a worker offers. */
#include "test/unit/sched/worker_world.h"

static void change_while_the_keeper_is_replaced_is_sent_afterwards(void **state)
{
	struct world *w = world_make();
	struct outbox *outbox = outbox_open();

	(void)state;
	join(w, 4);
	say_order(w, anna, 4, 1);
	restart(w);
	join(w, 4);
	child_exits(w, w->pid, 0);
	while (strstr(w->log, "stopping the previous keeper") == NULL)
		pass(w, SECOND / 100);
	worker_set_slots(w->worker, w->now_us, 7, outbox);
	assert_int_equal(outbox_count(outbox), 0);
	pass(w, SECOND / 2);
	assert_int_equal(last_attach(w).slots, 7);
	outbox_close(outbox);
	world_end(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(change_while_the_keeper_is_replaced_is_sent_afterwards),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
