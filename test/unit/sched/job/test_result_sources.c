/* Which lost attempts of a failed job may hold its result files. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "sched/shared/job/records/attempt_history.h"
#include "sched/shared/job/records/result_sources.h"

/* Two parallel steps share a directory. Both are lost on worker 1, and then the first again. */
static uint32_t list_after_losses(uint8_t last_worker, uint32_t workdir_attempt,
				  struct result_source *sources)
{
	const char *argv[] = {"true"};
	const struct past_attempt losses[] = {
		{.number = 1, .step = 0, .worker = {{1}}, .cause = ATTEMPT_LOST},
		{.number = 2, .step = 1, .worker = {{1}}, .cause = ATTEMPT_LOST},
		{.number = 3, .step = 0, .worker = {{last_worker}}, .cause = ATTEMPT_LOST}};
	struct job_step steps[] = {{.name = "a"}, {.name = "b", .with_previous = true}};
	struct job job = {.state = JOB_FAILED, .workdir_attempt = workdir_attempt};
	struct buffer command, encoded_steps, history;

	buffer_init(&command, JOB_TEXT_MAX);
	buffer_init(&encoded_steps, JOB_TEXT_MAX);
	buffer_init(&history, JOB_TEXT_MAX);
	assert_int_equal(string_array_encode(argv, 1, &command), OK);
	steps[0].command = steps[1].command = buffer_bytes(&command);
	assert_int_equal(job_steps_encode(steps, 2, &encoded_steps), OK);
	job.spec.steps = buffer_bytes(&encoded_steps);
	for (size_t i = 0; i < sizeof(losses) / sizeof(*losses); i++)
		job.history = attempt_history_append(job.history, &losses[i], &history);
	const uint32_t count = result_sources_list(&job, sources);

	buffer_fini(&history);
	buffer_fini(&encoded_steps);
	buffer_fini(&command);
	return count;
}

static void newest_loss_comes_last(void **state)
{
	struct result_source sources[STEPS_MAX];

	(void)state;
	assert_int_equal(list_after_losses(1, 1, sources), 2);
	assert_int_equal(sources[0].attempt.number, 2);
	assert_int_equal(sources[1].attempt.number, 3);
}

static void loss_in_an_earlier_directory_is_left_out(void **state)
{
	struct result_source sources[STEPS_MAX];

	(void)state;
	assert_int_equal(list_after_losses(1, 3, sources), 1);
	assert_int_equal(sources[0].attempt.number, 3);
}

static void loss_on_an_earlier_worker_is_left_out(void **state)
{
	struct result_source sources[STEPS_MAX];

	(void)state;
	assert_int_equal(list_after_losses(2, 0, sources), 1);
	assert_int_equal(sources[0].attempt.number, 3);
}

static void other_steps_push_no_loss_out_of_the_history(void **state)
{
	AUTO_BUFFER scratch = BUFFER_INIT(ATTEMPT_HISTORY_SIZE_MAX);
	struct past_attempt attempt = {.number = 1, .cause = ATTEMPT_LOST}, found;
	struct bytes history = attempt_history_append((struct bytes){0}, &attempt, &scratch);

	(void)state;
	for (uint32_t step = 1; step <= 2 * ATTEMPT_HISTORY_MAX; step++) {
		attempt = (struct past_attempt){.number = step + 1, .step = step};
		history = attempt_history_append(history, &attempt, &scratch);
	}
	assert_true(attempt_history_find(history, 1, &found));
	attempt =
		(struct past_attempt){.number = attempt.number + 1}; /* the lost step runs again */
	history = attempt_history_append(history, &attempt, &scratch);
	assert_false(attempt_history_find(history, 1, &found));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(newest_loss_comes_last),
		cmocka_unit_test(loss_in_an_earlier_directory_is_left_out),
		cmocka_unit_test(loss_on_an_earlier_worker_is_left_out),
		cmocka_unit_test(other_steps_push_no_loss_out_of_the_history),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
