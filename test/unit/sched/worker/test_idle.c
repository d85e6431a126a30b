/* The two lease grants after which an idle worker leaves. */
#include "sched/worker/internal.h"
#include "test/unit/sched/worker_world.h"

/* Returns whether the worker must advertise its slots again. */
static bool grant(struct world *w, bool may_leave)
{
	w->worker->now_us += 2 * SECOND_US;
	const struct lease_grant lease = {.sent_us = w->worker->now_us, .may_leave = may_leave};

	return idle_handle_grant(w->worker, &lease, NULL);
}

static void director_can_stop_a_leave_only_before_the_second_grant(void **state)
{
	struct world *w = world_make();

	(void)state;
	join(w, 4);
	worker_set_idle_leave(w->worker, 1);
	assert_true(grant(w, true));
	assert_true(grant(w, false));
	assert_true(grant(w, true));
	assert_false(worker_has_idled(w->worker));
	assert_false(grant(w, true));
	assert_false(grant(w, false));
	assert_true(worker_has_idled(w->worker));
	world_end(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(director_can_stop_a_leave_only_before_the_second_grant),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
