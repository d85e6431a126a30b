/* Jobs that the workers could not hold even when idle are kept out of plans, but only while that is so. */
#include "test/unit/sched/director_queue.h"

#define GPU_JOB .resources = RESOURCE_GPU "=1"

static void expect_unplaceable(const struct job_entry *job)
{
	assert_int_equal(job->state, JOB_QUEUED);
	assert_true(job->flow->is_unplaceable);
}

static void add_gpu_worker(struct world *w, int i)
{
	w->worker[i].capacity.named = (struct resource_set){
		.items = {{.name = RESOURCE_GPU, .count = 1, .devices = 1}}, .count = 1};
	add_worker(w, i, 2, 2);
}

static void gpu_job_is_demand_until_a_gpu_joins(void **state)
{
	struct world *w = world_with_workers(state, 1, 2);
	const struct job_entry *job = SUBMIT(ALICE, GPU_JOB);

	assert_int_equal(SUBMIT(ALICE, .timeout_ms = HOUR_MS)->state, JOB_EXECUTING);
	expect_unplaceable(job);
	assert_true(says(why(w, job), "needs 1 gpu, has 0"));
	assert_int_equal(director_demand(w->director[w->leader])->groups[0]->demand[DEMAND_GPUS],
			 1);

	add_gpu_worker(w, 1);
	assert_int_equal(job->state, JOB_EXECUTING);
}

static void wide_job_starts_when_enough_workers_have_joined(void **state)
{
	struct world *w = world_with_workers(state, 1, 2);
	const struct job_entry *job = SUBMIT(ALICE, .nodes = 3);

	add_worker(w, 1, 2, 2);
	expect_unplaceable(job);
	assert_true(says(why(w, job), "needs 3 workers with room; in service and large enough: 2"));

	add_worker(w, 2, 2, 2);
	assert_int_equal(job->state, JOB_EXECUTING);
}

static void job_starts_when_a_worker_has_more_cores(void **state)
{
	struct world *w = world_with_workers(state, 2, 2);
	const struct job_entry *job = SUBMIT(ALICE, .nodes = 2, .reserved_cpu_percent = 400);

	add_worker(w, 0, 2, 4);
	expect_unplaceable(job);
	add_worker(w, 1, 2, 4);
	assert_int_equal(job->state, JOB_EXECUTING);
}

/* The worker stays attached and keeps its capacity, so the worker table does not change. */
static void job_starts_when_a_worker_has_more_slots(void **state)
{
	struct world *w = world_with_workers(state, 1, 2);
	const struct job_entry *job = SUBMIT(ALICE, .nodes = 1, .tasks_per_node = 3);

	expect_unplaceable(job);
	w->worker[0].slots = 3;
	fake_attach(w, &w->worker[0]);
	world_pump(w);
	assert_int_equal(job->state, JOB_EXECUTING);
}

static void job_waits_for_any_layout_that_fits(void **state)
{
	struct world *w = world_with_workers(state, 2, 2);
	const struct job_entry *job =
		SUBMIT(ALICE, .layouts = {6, 1, 3, false}, .reserved_cpu_percent = 600);

	expect_unplaceable(job);
	add_worker(w, 2, 2, 2);
	assert_int_equal(job->state, JOB_EXECUTING);
}

static void job_of_one_node_still_runs_alone_on_a_smaller_worker(void **state)
{
	struct world *w = world_with_workers(state, 1, 2);

	assert_int_equal(SUBMIT(ALICE, .reserved_cpu_percent = 400)->state, JOB_EXECUTING);
}

/* The new director does not know the second worker's slots until that has attached. */
static void job_keeps_its_room_while_a_new_director_awaits_a_worker(void **state)
{
	struct world *w = world_with_workers(state, 2, 2);
	const struct job_entry *running = SUBMIT(BOB, .timeout_ms = HOUR_MS);
	const struct id wide = SUBMIT(ALICE, .nodes = 2, .tasks_per_node = 2)->id;
	const int busy = id_equal(running->worker->id, w->worker[0].id) ? 0 : 1;

	world_cut(w, busy);
	world_fail_over(w);
	world_connect(w, 1 - busy);
	assert_int_equal(SUBMIT(BOB, .timeout_ms = DAY_MS)->state, JOB_QUEUED);
	assert_false(find_job(w, wide)->flow->is_unplaceable);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		trace_test(gpu_job_is_demand_until_a_gpu_joins),
		trace_test(wide_job_starts_when_enough_workers_have_joined),
		trace_test(job_starts_when_a_worker_has_more_cores),
		trace_test(job_starts_when_a_worker_has_more_slots),
		trace_test(job_waits_for_any_layout_that_fits),
		trace_test(job_of_one_node_still_runs_alone_on_a_smaller_worker),
		trace_test(job_keeps_its_room_while_a_new_director_awaits_a_worker),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
