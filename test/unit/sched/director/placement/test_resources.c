/* Reservations, devices, backfilling and pre-assignment, through a whole director. */
#include "test/unit/sched/director_world.h"

#include "sched/director/control/context.h"

#define GIB (UINT64_C(1) << 30)

struct request {
	uint32_t cores, priority, timeout_s;
	uint64_t memory;
	const char *resources;
};

static int open_world(void **state)
{
	struct world *w = world_open(0);

	w->level = SCHEMA_LATEST;
	world_lead(w, 0);
	*state = w;
	return 0;
}

static int close_world(void **state)
{
	world_close(*state);
	return 0;
}

static void add_worker(struct world *w, int i, uint64_t cores, uint64_t memory, const char *named)
{
	struct fake *worker = &w->worker[i];

	worker->slots = 8;
	worker->can_hold = EXEC_CAP_CPU | EXEC_CAP_MEMORY;
	worker->capacity = (struct resources){.cpu_percent = 100 * cores, .memory = memory};
	assert_null(resource_set_parse_offer(named, &worker->capacity.named));
	world_connect(w, i);
}

static struct id submit_sized(struct world *w, struct request request)
{
	struct submit_request job = {
		.spec = {.command = BYTES("\x91\xa4true"),
			 .priority = request.priority,
			 .timeout_ms = UINT64_C(1000) * request.timeout_s,
			 .exec_options.limits = {request.memory, 100 * request.cores, 0}}};
	struct buffer body;

	if (request.resources)
		assert_null(resource_request_add_list(job.spec.resources, request.resources));
	buffer_init(&body, JOB_TEXT_MAX);
	enum err err = submit_request_encode(&job, &body);
	return submitted_id(w, ask(w, RPC_SUBMIT, 1000, err, &body));
}

#define SUBMIT(...) submit_sized(w, (struct request){__VA_ARGS__})

static struct job record_of(const struct world *w, struct id id)
{
	const struct state_key key = state_key_job(id);
	struct bytes value;
	struct job job;

	assert_int_equal(kv_get(w->kv, state_key_bytes(&key), &value), OK);
	assert_int_equal(job_decode(value, &job), OK);
	return job;
}

/* The index of the job's worker, or -1. */
static int worker_of(const struct world *w, struct id id)
{
	const struct job job = record_of(w, id);

	return job.state == JOB_EXECUTING ? job.worker.b[0] - w->worker[0].id.b[0] : -1;
}

static bool runs(const struct world *w, struct id id)
{
	return worker_of(w, id) >= 0;
}

static void finish(struct world *w, struct id id)
{
	const struct job job = record_of(w, id);

	assert_true(runs(w, id));
	fake_report(w, &w->worker[worker_of(w, id)], job_attempt(&job), REPORT_ENDED, 0);
	world_pump(w);
}

static void reservations_and_devices_survive_a_failover(void **state)
{
	struct world *w = *state;

	add_worker(w, 0, 4, 24 * GIB, "gpu:1,gpu:4-5,licence=100");
	const struct id first = SUBMIT(.memory = 20 * GIB, .resources = "gpu=2,licence=60");
	assert_int_equal(record_of(w, first).devices.masks[0], 0x12);
	world_fail_over(w);
	world_connect(w, 0);
	assert_int_equal(record_of(w, SUBMIT(.resources = "gpu=1")).devices.masks[0], 0x20);
	const struct id waiting[] = {SUBMIT(.memory = 20 * GIB), SUBMIT(.resources = "gpu=1"),
				     SUBMIT(.resources = "licence=41")};
	for (int i = 0; i < 3; i++)
		assert_false(runs(w, waiting[i]));
	finish(w, first);
	for (int i = 0; i < 3; i++)
		assert_true(runs(w, waiting[i]));
}

static void small_jobs_backfill_but_do_not_starve_a_large_one(void **state)
{
	struct world *w = *state;

	add_worker(w, 0, 4, 8 * GIB, "");
	const struct id old = SUBMIT(.cores = 2, .timeout_s = 100), large = SUBMIT(.cores = 4);
	const struct id backfilled = SUBMIT(.cores = 1, .timeout_s = 50);
	assert_true(runs(w, backfilled));
	finish(w, old);
	const struct id late = SUBMIT(.cores = 1, .timeout_s = 60);
	assert_false(runs(w, late));
	assert_true(runs(w, SUBMIT(.memory = GIB))); /* it does not compete for CPU */
	world_fail_over(w);
	world_connect(w, 0);
	assert_false(runs(w, late));
	finish(w, backfilled);
	finish(w, large);
	assert_true(runs(w, late));
}

static void held_worker_takes_only_jobs_that_cause_no_delay(void **state)
{
	struct world *w = *state;

	add_worker(w, 0, 8, 8 * GIB, "");
	(void)SUBMIT(.cores = 2, .timeout_s = 100);
	const struct id large = SUBMIT(.cores = 7, .priority = 1);
	assert_true(runs(w, SUBMIT(.cores = 1)));
	const struct id slow = SUBMIT(.cores = 1, .timeout_s = 200);
	assert_false(runs(w, slow));
	assert_true(runs(w, SUBMIT(.cores = 1, .timeout_s = 50)));
	assert_true(runs(w, SUBMIT(.cores = 1, .timeout_s = 150, .priority = 2)));
	assert_false(runs(w, slow));
	cancel(w, large);
	assert_true(runs(w, slow));
}

static void oversized_job_runs_alone_on_the_largest_worker(void **state)
{
	struct world *w = *state;

	add_worker(w, 1, 2, 16 * GIB, "");
	const struct id plain = SUBMIT(0);
	add_worker(w, 0, 8, 8 * GIB, "");
	const struct id huge = SUBMIT(.memory = 64 * GIB);
	assert_false(runs(w, huge));
	finish(w, plain);
	assert_int_equal(worker_of(w, huge), 1);
	assert_int_equal(worker_of(w, SUBMIT(0)), 0);
	assert_int_equal(worker_of(w, SUBMIT(0)), 0);
	assert_false(runs(w, SUBMIT(.resources = "gpu=1")));
}

static void new_director_waits_for_the_worker_that_fits(void **state)
{
	struct world *w = *state;

	add_worker(w, 0, 2, 8 * GIB, "");
	add_worker(w, 1, 2, 32 * GIB, "");
	world_cut(w, 1);
	world_fail_over(w);
	world_connect(w, 0);
	const struct id job = SUBMIT(.memory = 20 * GIB);
	assert_false(runs(w, job));
	world_connect(w, 1);
	assert_int_equal(worker_of(w, job), 1);
}

static void distinct_sizes_start_in_order(void **state)
{
	enum { COUNT = 500 };
	struct world *w = *state;
	struct id jobs[COUNT];

	add_worker(w, 0, 4, 8 * GIB, "");
	for (uint32_t i = 0; i < COUNT; i++)
		jobs[i] = SUBMIT(.memory = 5 * GIB + i * 7919 % COUNT);
	for (uint32_t i = 0; i < COUNT; i++) {
		world_pass(w, 20000); /* plans get only a share of the time */
		finish(w, SUBMIT(0));
		assert_true(runs(w, jobs[i]));
		finish(w, jobs[i]);
	}
}

static struct job_status status_of(struct world *w, struct id id)
{
	struct job_wait_request request = {0};
	struct job_status status;
	struct buffer body;

	id_format(id, request.prefix);
	buffer_init(&body, 256);
	enum err err = job_wait_request_encode(&request, &body);
	const struct heard_answer *answer = answer_of(w, ask(w, RPC_JOB_WAIT, 0, err, &body));
	assert_int_equal(job_status_decode(bytes_of(answer->body, answer->len), &status), OK);
	return status;
}

static void expired_preassignment_uses_no_attempt(void **state)
{
	struct world *w = *state;

	w->brief = true;
	w->worker[0].slots = 1;
	world_connect(w, 0);
	finish(w, SUBMIT(0));
	(void)SUBMIT(0);
	const struct id job = SUBMIT(0);
	assert_int_equal(worker_of(w, job), 0);
	assert_int_equal(status_of(w, job).attempt, 0);
	world_pass(w, SECOND);
	world_connect(w, 1);
	assert_int_equal(worker_of(w, job), 1);
	assert_int_equal(status_of(w, job).attempt, 1);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, open_world, close_world)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(reservations_and_devices_survive_a_failover),
		TEST(small_jobs_backfill_but_do_not_starve_a_large_one),
		TEST(held_worker_takes_only_jobs_that_cause_no_delay),
		TEST(oversized_job_runs_alone_on_the_largest_worker),
		TEST(new_director_waits_for_the_worker_that_fits),
		TEST(distinct_sizes_start_in_order),
		TEST(expired_preassignment_uses_no_attempt),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
