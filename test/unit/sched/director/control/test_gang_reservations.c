/* The workers that a waiting multi-node job keeps from other jobs. */
#include "test/unit/sched/director_trace.h"

/* Two tasks on one worker, with one retry after a second. */
static struct id submit_gang(struct world *w)
{
	const struct job_step step = {
		.command = BYTES("\x91\xa4true"), .retries = 1, .backoff_ms = 1000};
	struct submit_request request = {.spec = {.nodes = 1, .tasks_per_node = 2}};
	struct buffer steps, body;

	buffer_init(&steps, FRAME_MAX);
	buffer_init(&body, FRAME_MAX);
	assert_int_equal(job_steps_encode(&step, 1, &steps), OK);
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
	busy->admin.disabled = true;
	add_worker(w, "w1");
	const struct id gang = submit_gang(w);

	for (uint32_t task = 0; task < 2; task++) {
		fake_report(w, &w->worker[0], (struct attempt){gang, task, 1}, REPORT_ENDED, 1);
		world_pump(w);
	}
	submit_job(w, (struct wanted){0});
	advance(w, 3 * SECOND);
	trace.text[0] = '\0';
	submit_job(w, (struct wanted){0});
	expect_trace(w, "job 4 queued");

	busy->admin.disabled = false;
	world_pump(w);
	expect_trace(w, "job 4 executing on w1, attempt 1");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		trace_test(retry_releases_a_worker_as_soon_as_it_avoids_it),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
