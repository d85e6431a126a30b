/* Which task's failure a multi-node job reports. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "sched/shared/job/end_cause.h"
#include "sched/shared/job/gang.h"
#include "sched/shared/proto/released_texts.h"

enum { TASKS = 2 };

static struct buffer steps, results[TASKS], view_results;

static void end_task(struct job *job, uint32_t rank, int32_t code, const char *reason)
{
	struct job view = *job;

	assert_true(parallel_select_step(&view, rank));
	struct attempt_report report = {
		.attempt = job_attempt(&view), .kind = REPORT_ENDED, .code = code};

	report.end_reason = released_attempt_reason(END_REASON_NONE, reason);
	snprintf(report.reason, sizeof(report.reason), "%s", reason);
	assert_false(job_finish_attempt(&view, &report, 2, &results[rank]));
	gang_merge_task(
		job, &view, 2,
		(struct parallel_buffers){.parallel_steps = &steps, .step_results = &view_results});
}

static void out_of_memory_is_the_cause_whichever_task_reports_first(void **state)
{
	const struct job_step step = {.command = BYTES("\x91\xa1x")};
	struct parallel_step tasks[TASKS] = {{.worker = {{1}}}, {.worker = {{2}}}};
	struct job job = {.id = {{9}}, .state = JOB_QUEUED, .spec.nodes = TASKS};
	struct buffer encoded;
	struct buffer *const buffers[] = {&encoded, &steps, &results[0], &results[1],
					  &view_results};

	(void)state;
	for (size_t i = 0; i < sizeof(buffers) / sizeof(*buffers); i++)
		buffer_init(buffers[i], JOB_RECORD_MAX);
	assert_int_equal(job_steps_encode(&step, 1, &encoded), OK);
	job.spec.steps = buffer_bytes(&encoded);
	gang_assign(
		&job, tasks, 1,
		(struct parallel_buffers){.parallel_steps = &steps, .step_results = &view_results});
	end_task(&job, 0, 143, "");
	end_task(&job, 1, 137, END_TEXT_OUT_OF_MEMORY "100MiB of memory");
	assert_int_equal(job.state, JOB_FAILED);
	assert_int_equal(job.exit_code, 137);
	assert_int_equal(job_end_cause(&job), END_CAUSE_OUT_OF_MEMORY);
	for (size_t i = 0; i < sizeof(buffers) / sizeof(*buffers); i++)
		buffer_fini(buffers[i]);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(out_of_memory_is_the_cause_whichever_task_reports_first),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
