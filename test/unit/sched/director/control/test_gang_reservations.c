/* The workers that a waiting multi-node job keeps from other jobs. */
#include "test/unit/sched/director_trace.h"

/* Each step has one retry after a second. */
static struct id submit_steps(struct world *w, uint32_t count, const struct job_spec *spec)
{
	const struct job_step step = {
		.command = BYTES("\x91\xa4true"), .retries = 1, .backoff_ms = 1000};
	const struct job_step both[] = {step, step};
	struct submit_request request = {.spec = *spec};
	struct buffer steps, body;

	buffer_init(&steps, FRAME_MAX);
	buffer_init(&body, FRAME_MAX);
	assert_int_equal(job_steps_encode(both, count, &steps), OK);
	request.spec.steps = buffer_bytes(&steps);
	const uint64_t call =
		ask(w, RPC_SUBMIT, 1000, submit_request_encode(&request, &body), &body);

	buffer_fini(&steps);
	return submitted_id(w, call);
}

static void add_worker(struct world *w, const char *name)
{
	w->worker[worker_index(name)].slots = 2;
	world_member(w, worker_index(name), MEMBER_ALIVE);
	connect_worker(w, name);
}

static void retry_releases_a_worker_as_soon_as_it_avoids_it(void **state)
{
	struct world *w = empty_world(state);
	struct director *d = w->director[w->leader];

	add_worker(w, "w2");
	submit_job(w, (struct wanted){0});
	submit_job(w, (struct wanted){0});
	struct worker_entry *busy = worker_table_find(&d->workers, w->worker[1].id);

	/* Set directly, because a commit would bring a second turn. */
	worker_admin_disable(&busy->admin);
	add_worker(w, "w1");
	const struct id gang = submit_steps(
		w, 1, &(struct job_spec){.priority = 1, .nodes = 1, .tasks_per_node = 2});

	for (uint32_t task = 0; task < 2; task++) {
		fake_report(w, &w->worker[0], (struct attempt){gang, task, 1}, REPORT_ENDED, 1);
		world_pump(w);
	}
	submit_steps(w, 1, &(struct job_spec){.timeout_ms = 60000});
	advance(w, 3 * SECOND);
	trace.text[0] = '\0';
	submit_job(w, (struct wanted){0});
	expect_trace(w, "job 3 queued");

	worker_admin_enable(&busy->admin);
	world_pump(w);
	expect_trace(w, "job 3 executing on w1, attempt 1");
}

/* Its retry must return to w1, which has its directory. */
static struct id fail_first_step(struct world *w, uint32_t cpu_percent)
{
	const struct id job =
		submit_steps(w, 2, &(struct job_spec){.reserved_cpu_percent = cpu_percent});

	fake_report(w, &w->worker[0], (struct attempt){job, 0, 1}, REPORT_ENDED, 1);
	world_pump(w);
	return job;
}

static void pinned_job_starts_as_soon_as_its_worker_is_released(void **state)
{
	struct world *w = empty_world(state);
	struct director *d = w->director[w->leader];

	w->worker[0].capacity.cpu_percent = 400;
	w->worker[0].slots = 4;
	world_member(w, 0, MEMBER_ALIVE);
	connect_worker(w, "w1");
	fail_first_step(w, 300);
	const struct job_entry *small = job_index_find(&d->jobs, fail_first_step(w, 0));

	submit_steps(w, 1, &(struct job_spec){.reserved_cpu_percent = 200, .timeout_ms = 60000});
	submit_steps(w, 1, &(struct job_spec){.priority = 1, .nodes = 1, .tasks_per_node = 4});
	/* This job fits, but the gang has reserved w1. */
	submit_steps(w, 1, &(struct job_spec){.reserved_cpu_percent = 100});
	advance(w, 3 * SECOND);
	assert_int_equal(small->state, JOB_QUEUED);

	/* Too few for the gang. Set directly, because a commit would bring a second turn. */
	worker_table_find(&d->workers, w->worker[0].id)->slots = 3;
	world_pump(w);
	assert_int_equal(small->state, JOB_EXECUTING);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		trace_test(retry_releases_a_worker_as_soon_as_it_avoids_it),
		trace_test(pinned_job_starts_as_soon_as_its_worker_is_released),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
