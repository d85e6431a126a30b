/* An owner can cause refusals for damaged or lost input, by uploading a wrong pack. */
#include "test/unit/sched/director_talk.h"

/* Returns whether the worker gets an assignment again at once. */
static bool is_used_after_refusal(int32_t code)
{
	struct world *w = world_open(100);
	struct fake *worker = &w->worker[0];

	world_connect(w, 0);
	const struct id job = submit_good(w, ON_LOST_RESTART);

	worker->count = 0;
	fake_report(w, worker, (struct attempt){.job = job, .number = 1}, REPORT_REFUSED, code);
	world_pump(w);
	const bool is_used = look(w, submit_good(w, ON_LOST_RESTART)).state == JOB_EXECUTING;

	world_close(w);
	return is_used;
}

static void bad_input_keeps_no_other_job_from_the_worker(void **state)
{
	(void)state;
	assert_true(is_used_after_refusal(REFUSAL_DAMAGED_FILES));
	assert_true(is_used_after_refusal(REFUSAL_LOST_INPUT));
	assert_false(is_used_after_refusal(REFUSAL_UNSTARTED));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(bad_input_keeps_no_other_job_from_the_worker),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
