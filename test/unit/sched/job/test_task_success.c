/* Changing one task in a multi-node job's record gives the same record as rewriting all of them. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "core/base/rng.h"
#include "sched/shared/job/gang.h"
#include "sched/shared/job/records/codec.h"

struct gang {
	struct buffer record, steps, results;
	struct rng rng;
	uint32_t task_count;
	uint32_t ranks[STEPS_MAX]; /* in the order in which they end */
};

static struct parallel_buffers buffers_of(struct gang *gang)
{
	return (struct parallel_buffers){.parallel_steps = &gang->steps,
					 .step_results = &gang->results};
}

/* Of any encoded width. */
static uint64_t random_number(struct rng *rng)
{
	return rng_between(rng, 0, UINT64_C(1) << rng_between(rng, 0, 50));
}

static void start_gang(struct gang *gang)
{
	const struct job_step step = {.command = BYTES("\x91\xa1x")};
	struct parallel_step tasks[STEPS_MAX];
	struct job job = {.id = {{9}}, .state = JOB_QUEUED, .spec.nodes = gang->task_count};
	AUTO_BUFFER encoded = BUFFER_INIT(JOB_RECORD_MAX);

	for (uint32_t rank = 0; rank < gang->task_count; rank++) {
		const uint64_t other = rng_between(&gang->rng, 0, rank);

		tasks[rank] = (struct parallel_step){
			.worker = {{1, (uint8_t)rank}},
			.worker_boot = random_number(&gang->rng),
			.devices.masks = {rank % 3 == 0 ? random_number(&gang->rng) : 0}};
		gang->ranks[rank] = gang->ranks[other];
		gang->ranks[other] = rank;
	}
	assert_int_equal(job_steps_encode(&step, 1, &encoded), OK);
	job.spec.steps = buffer_bytes(&encoded);
	gang_assign(&job, tasks, 1, buffers_of(gang));
	buffer_clear(&gang->record);
	assert_int_equal(job_encode(&job, &gang->record), OK);
}

static void end_task_both_ways(struct gang *gang, uint32_t rank)
{
	AUTO_BUFFER expected = BUFFER_INIT(JOB_RECORD_MAX);
	AUTO_BUFFER actual = BUFFER_INIT(JOB_RECORD_MAX);
	struct job job;

	assert_int_equal(job_decode(buffer_bytes(&gang->record), &job), OK);
	const struct attempt_report report = {.attempt = {job.id, rank, job.attempt},
					      .kind = REPORT_ENDED,
					      .started_wall_us = random_number(&gang->rng),
					      .ended_wall_us = random_number(&gang->rng),
					      .out_size = random_number(&gang->rng),
					      .out_tail = BYTES("output"),
					      .usage.cpu_us = random_number(&gang->rng)};

	gang_finish_tasks(&job, &report, 1, 2, buffers_of(gang));
	assert_int_equal(job_encode(&job, &expected), OK);

	assert_int_equal(job_decode_trusted(buffer_bytes(&gang->record), &job), OK);
	const struct parallel_step task = gang_record_success(&job, &report, 2, buffers_of(gang));

	assert_int_equal(task.step, rank);
	assert_int_equal(task.state, JOB_EXECUTED);
	assert_int_equal(job_encode(&job, &actual), OK);
	assert_true(bytes_equal(buffer_bytes(&actual), buffer_bytes(&expected)));
	buffer_clear(&gang->record);
	assert_int_equal(buffer_append(&gang->record, buffer_bytes(&actual)), OK);
}

static void tasks_may_succeed_in_any_order(void **state)
{
	static const uint32_t task_counts[] = {2, 2, 3, 3, 14, 15, 16, 17, 40, STEPS_MAX};
	struct gang gang = {.record = BUFFER_INIT(JOB_RECORD_MAX),
			    .steps = BUFFER_INIT(PARALLEL_STEPS_SIZE_MAX),
			    .results = BUFFER_INIT(STEP_RESULTS_SIZE_MAX)};

	(void)state;
	rng_init(&gang.rng, 1);
	for (size_t i = 0; i < sizeof(task_counts) / sizeof(*task_counts); i++) {
		gang.task_count = task_counts[i];
		start_gang(&gang);
		for (uint32_t k = 0; k + 1 < gang.task_count; k++)
			end_task_both_ways(&gang, gang.ranks[k]);
	}
	buffer_fini(&gang.record);
	buffer_fini(&gang.steps);
	buffer_fini(&gang.results);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(tasks_may_succeed_in_any_order),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
