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

static void reason_to_stay_is_logged_once_for_each_job(void **state)
{
	struct world *w = world_make();
	struct outbox *outbox = outbox_open();

	(void)state;
	join(w, 4);
	worker_set_idle_leave(w->worker, 1);
	(void)workdir_table_add(&w->worker->workdirs, (struct id){{1}}, 1);
	for (int period = 0; period < 2; period++) {
		w->worker->idle.since_us = ++w->worker->now_us;
		w->worker->now_us += 2 * SECOND_US;
		const struct lease_grant lease = {.sent_us = w->worker->now_us, .may_leave = true};

		assert_false(idle_handle_grant(w->worker, &lease, outbox));
	}
	assert_int_equal(outbox_count(outbox), 1);
	outbox_close(outbox);
	world_end(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(director_can_stop_a_leave_only_before_the_second_grant),
		cmocka_unit_test(reason_to_stay_is_logged_once_for_each_job),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
