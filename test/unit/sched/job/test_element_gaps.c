/* The room for the gaps of steps in a job of the largest size. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "sched/shared/job/arrays/lines.h"
#include "sched/shared/job/gang.h"
#include "sched/shared/job/records/codec.h"

#define PATTERN_COUNT (DOWNLOAD_TEXT_MAX / 2)

static struct bytes most_patterns(void)
{
	static char text[DOWNLOAD_TEXT_MAX];

	for (size_t i = 0; i < PATTERN_COUNT; i++)
		memcpy(text + 2 * i, (const char[]){'x', '\n'}, 2);
	return bytes_of(text, sizeof(text));
}

/* Ends every task of a job of `size` bytes without the last path. Returns whether the record says so. */
static bool records_missing_path(size_t size)
{
	static uint8_t padding[JOB_RECORD_MAX];
	static struct attempt_report reports[STEPS_MAX];
	static struct parallel_step tasks[STEPS_MAX];
	AUTO_BUFFER steps = BUFFER_INIT(JOB_SIZE_MAX);
	AUTO_BUFFER encoded_tasks = BUFFER_INIT(PARALLEL_STEPS_SIZE_MAX);
	AUTO_BUFFER results = BUFFER_INIT(STEP_RESULTS_SIZE_MAX);
	AUTO_BUFFER record = BUFFER_INIT(JOB_RECORD_MAX);
	const struct parallel_buffers buffers = {.parallel_steps = &encoded_tasks,
						 .step_results = &results};
	const struct job_step step = {.command = BYTES("\x91\xa1x")};
	struct job job = {.id = {{9}}, .state = JOB_QUEUED, .spec.nodes = STEPS_MAX};
	struct pattern_set missing = {0};

	assert_int_equal(job_steps_encode(&step, 1, &steps), OK);
	job.spec.steps = buffer_bytes(&steps);
	job.spec.exec_options.files.download = most_patterns();
	job.spec.env = bytes_of(padding, size - job_spec_size(&job.spec));
	for (uint32_t rank = 0; rank < STEPS_MAX; rank++)
		tasks[rank] = (struct parallel_step){.worker = {{1, (uint8_t)rank}}};
	gang_assign(&job, tasks, 1, buffers);

	pattern_set_add(&missing, PATTERN_COUNT - 1);
	for (uint32_t rank = 0; rank < STEPS_MAX; rank++)
		reports[rank] =
			(struct attempt_report){.attempt = {job.id, rank, job.attempt},
						.kind = REPORT_ENDED,
						.gaps.missing = pattern_set_bitmap(&missing)};
	gang_finish_tasks(&job, reports, STEPS_MAX, 2, buffers);
	assert_int_equal(job_encode(&job, &record), OK);
	return job.end_reason == END_REASON_MISSING_OUTPUT;
}

static void largest_job_fails_for_missing_path(void **state)
{
	(void)state;
	assert_true(records_missing_path(JOB_SIZE_MAX));
}

/* It has WITAN_LINE, WITAN_ARRAY and WITAN_INDEX in addition to what its array was admitted with. */
static void largest_element_fails_for_missing_path(void **state)
{
	(void)state;
	assert_true(records_missing_path(JOB_SIZE_MAX + LINE_LENGTH_MAX + 100));
}

static void job_admitted_without_the_room_still_fits_its_record(void **state)
{
	(void)state;
	assert_false(records_missing_path(JOB_SIZE_MAX + STEPS_MAX * PATTERN_SET_SIZE_MAX));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(largest_job_fails_for_missing_path),
		cmocka_unit_test(largest_element_fails_for_missing_path),
		cmocka_unit_test(job_admitted_without_the_room_still_fits_its_record),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
