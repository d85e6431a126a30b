/* A follower of a job with two steps misses no step that runs again, however late it learns of that. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "sched/shared/api/output_attempts.h"

struct world {
	struct output_selection selection;
	struct job_status status;
	struct buffer step_results;
	struct output_attempts attempts;
};

static void record_success(struct world *w, uint32_t step, uint32_t attempt)
{
	const struct step_result result = {
		.state = STEP_SUCCEEDED, .worker = w->status.worker, .attempt = attempt};

	w->status.step_results =
		step_results_set(w->status.step_results, step, &result, &w->step_results);
}

static void expect_next(struct world *w, uint32_t step, uint32_t attempt)
{
	assert_true(output_attempts_advance(&w->attempts));
	assert_int_equal(w->attempts.at.step, step);
	assert_int_equal(w->attempts.at.attempt, attempt);
}

/* The follower is in the second step when the job loses its worker and starts over. */
static void expect_both_steps_again(enum job_state next_seen_state)
{
	struct world w = {.selection = {.step = "", .follow = true},
			  .status = {.state = JOB_EXECUTING,
				     .worker = {{1}},
				     .step = 1,
				     .attempt = 1,
				     .step_count = 2},
			  .step_results = BUFFER_INIT(FRAME_MAX)};

	record_success(&w, 0, 1);
	assert_int_equal(output_attempts_init(&w.attempts, &w.selection, &w.status),
			 OUTPUT_ACCEPTED);
	expect_next(&w, 0, 1);
	expect_next(&w, 1, 1);

	w.status.state = next_seen_state;
	w.status.attempt = 2;
	record_success(&w, 0, 2);
	if (next_seen_state == JOB_DONE)
		record_success(&w, 1, 2);
	expect_next(&w, 0, 2);
	expect_next(&w, 1, 2);
	assert_false(output_attempts_advance(&w.attempts));
	buffer_fini(&w.step_results);
}

static void job_has_reached_the_same_step_again(void **state)
{
	(void)state;
	expect_both_steps_again(JOB_EXECUTING);
}

static void job_has_ended(void **state)
{
	(void)state;
	expect_both_steps_again(JOB_DONE);
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(job_has_reached_the_same_step_again),
					   cmocka_unit_test(job_has_ended)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
