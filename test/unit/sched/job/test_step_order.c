/* Of the parallel steps in one directory, the last to end has the job's result files. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "sched/shared/job/parallel_block.h"
#include "sched/shared/job/records/codec.h"
#include "sched/shared/job/records/result_sources.h"

#define STEP_COUNT 3u

struct fixture {
	struct buffer command, steps, step_results, parallel_steps;
	struct buffer records[2]; /* the job borrows from one */
	uint32_t commit_count;
	bool tracks_results;
	struct job job;
};

static int set_up(void **state)
{
	const char *argv[] = {"true"};
	struct job_step steps[STEP_COUNT] = {{.name = "a"},
					     {.name = "b", .with_previous = true},
					     {.name = "c", .with_previous = true}};
	struct fixture *f = test_calloc(1, sizeof(*f));

	buffer_init(&f->command, JOB_TEXT_MAX);
	buffer_init(&f->steps, JOB_TEXT_MAX);
	buffer_init(&f->step_results, STEP_RESULTS_SIZE_MAX);
	buffer_init(&f->parallel_steps, PARALLEL_STEPS_SIZE_MAX);
	buffer_init(&f->records[0], JOB_RECORD_MAX);
	buffer_init(&f->records[1], JOB_RECORD_MAX);
	assert_int_equal(string_array_encode(argv, 1, &f->command), OK);
	for (uint32_t i = 0; i < STEP_COUNT; i++)
		steps[i].command = buffer_bytes(&f->command);
	assert_int_equal(job_steps_encode(steps, STEP_COUNT, &f->steps), OK);
	f->job = (struct job){.id = {{1}}, .spec.steps = buffer_bytes(&f->steps)};
	f->tracks_results = true;
	job_submit(&f->job);
	*state = f;
	return 0;
}

static int tear_down(void **state)
{
	struct fixture *f = *state;

	buffer_fini(&f->command);
	buffer_fini(&f->steps);
	buffer_fini(&f->step_results);
	buffer_fini(&f->parallel_steps);
	buffer_fini(&f->records[0]);
	buffer_fini(&f->records[1]);
	test_free(f);
	return 0;
}

static struct parallel_buffers buffers_of(struct fixture *f)
{
	return (struct parallel_buffers){&f->step_results, &f->parallel_steps};
}

static void commit(struct fixture *f)
{
	struct buffer *record = &f->records[f->commit_count++ % 2];

	buffer_clear(record);
	assert_int_equal(job_encode(&f->job, record), OK);
	assert_int_equal(job_decode(buffer_bytes(record), &f->job), OK);
}

static void start_step(struct fixture *f, uint32_t step)
{
	struct job view = f->job;

	assert_true(parallel_select_step(&view, step));
	job_assign(&view, (struct id){{2}}, 1, 1);
	parallel_merge_step(&f->job, &view, 1, buffers_of(f));
	commit(f);
}

static void end_step(struct fixture *f, uint32_t step, int32_t code, uint64_t wall_us)
{
	struct job view = f->job;

	assert_true(parallel_select_step(&view, step));
	const struct attempt_report report = {.attempt = job_attempt(&view),
					      .kind = REPORT_ENDED,
					      .code = code,
					      .ended_wall_us = wall_us};

	view.tracks_results = f->tracks_results;
	(void)job_finish_attempt(&view, &report, 1, &f->step_results);
	parallel_merge_step(&f->job, &view, 1, buffers_of(f));
	commit(f);
}

static uint32_t step_with_results(const struct fixture *f)
{
	struct result_source sources[STEPS_MAX];

	assert_true(job_state_is_ended(f->job.state));
	assert_int_equal(result_sources_list(&f->job, sources), 1);
	return sources[0].attempt.step;
}

static void retry_after_the_clock_was_set_back_is_the_last(void **state)
{
	struct fixture *f = *state;

	for (uint32_t step = 0; step < STEP_COUNT; step++)
		start_step(f, step);
	end_step(f, 1, 2, 900);
	end_step(f, 2, 0, 901);
	end_step(f, 0, 0, 902);
	assert_int_equal(step_with_results(f), 0);
	parallel_apply_action(&f->job, JOB_ACTION_RETRY, 1, buffers_of(f));
	commit(f);
	start_step(f, 1);
	end_step(f, 1, 0, 100);
	assert_int_equal(step_with_results(f), 1);
}

/* The report of step 2 arrives last, although step 1 has ended after it. */
static void times_order_the_steps_that_ran_together(void **state)
{
	struct fixture *f = *state;

	start_step(f, 0);
	end_step(f, 0, 0, 900);
	start_step(f, 1);
	start_step(f, 2);
	end_step(f, 1, 0, 101);
	end_step(f, 2, 0, 100);
	assert_int_equal(step_with_results(f), 1);
}

static void times_order_results_from_before_an_upgrade(void **state)
{
	struct fixture *f = *state;

	f->tracks_results = false;
	for (uint32_t step = 0; step < STEP_COUNT; step++)
		start_step(f, step);
	end_step(f, 0, 0, 102);
	assert_int_equal(step_results_at(f->job.step_results, 0).last_attempt, 0);
	f->tracks_results = true;
	end_step(f, 1, 0, 101);
	end_step(f, 2, 0, 100);
	assert_int_equal(step_with_results(f), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(retry_after_the_clock_was_set_back_is_the_last,
						set_up, tear_down),
		cmocka_unit_test_setup_teardown(times_order_the_steps_that_ran_together, set_up,
						tear_down),
		cmocka_unit_test_setup_teardown(times_order_results_from_before_an_upgrade, set_up,
						tear_down),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
