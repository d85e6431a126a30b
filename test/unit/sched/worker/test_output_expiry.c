/* An idle worker deletes output when output_keep_s has passed. */
#include "test/unit/sched/worker_world.h"

#define KEEP_S 60u

static void finish_job_with_output(struct world *w, uint8_t job, const char *out)
{
	say_lease(w, anna, 4);
	say_order(w, anna, 4, job);
	must_ok(buffer_append(&file_make(w, out)->bytes, BYTES("abc")));
	child_exits(w, w->pid, 0);
	say_reported(w, anna, 4, job);
}

static void each_output_goes_at_its_own_time(void **state)
{
	static const char first[] = "spool/c8010000-0000-0000-0000-000000000000.0.1/out";
	static const char second[] = "spool/c8020000-0000-0000-0000-000000000000.0.1/out";
	struct world *w = world_make();

	(void)state;
	w->output_keep_s = KEEP_S;
	restart(w);
	join(w, 4);
	finish_job_with_output(w, 1, first);
	pass(w, 2 * SECOND);
	finish_job_with_output(w, 2, second);
	pass(w, (KEEP_S - 3) * SECOND);
	assert_non_null(file_find(w, first));
	pass(w, 2 * SECOND);
	assert_null(file_find(w, first));
	assert_non_null(file_find(w, second));
	pass(w, 2 * SECOND);
	assert_null(file_find(w, second));
	world_end(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_output_goes_at_its_own_time),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
