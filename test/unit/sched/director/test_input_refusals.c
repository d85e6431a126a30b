/* An owner can cause refusals for damaged or lost input, by uploading a wrong pack. */
#include "test/unit/sched/director_trace.h"

/* Returns whether the worker gets an assignment again at once. */
static bool is_used_after_refusal(int32_t code)
{
	struct world *w = world_open(100);
	struct fake *worker = &w->worker[0];

	world_connect(w, 0);
	const struct id job = submit_good(w, ON_LOST_RESTART);

	worker->count = 0;
	fake_report(w, worker, (struct attempt){.job = job, .number = 1}, REPORT_REFUSED, code);
	world_pump(w);
	const bool is_used = look(w, submit_good(w, ON_LOST_RESTART)).state == JOB_EXECUTING;

	world_close(w);
	return is_used;
}

static void bad_input_keeps_no_other_job_from_the_worker(void **state)
{
	(void)state;
	assert_true(is_used_after_refusal(REFUSAL_DAMAGED_FILES));
	assert_true(is_used_after_refusal(REFUSAL_LOST_INPUT));
	assert_false(is_used_after_refusal(REFUSAL_UNSTARTED));
}

static void the_director_checks_an_upload_that_a_job_found_damaged(void **state)
{
	const struct blob_id root = {.size = 80, .uid = 1000, .parts_size = 4096};
	const struct submit_request request = {
		.spec = {.command = BYTES("\x91\xa4true"), .exec_options.files.upload = root}};
	struct world *w = upgraded();
	struct fake *worker = &w->worker[0];
	struct blob_id suspect;
	struct buffer body;

	(void)state;
	worker->can_hold = EXEC_CAP_FILES;
	world_connect(w, 0);
	buffer_init(&body, FRAME_MAX);
	const struct id job = submitted_id(
		w, ask(w, RPC_SUBMIT, root.uid, submit_request_encode(&request, &body), &body));

	worker->count = 0;
	fake_report(w, worker, (struct attempt){.job = job, .number = 1}, REPORT_REFUSED,
		    REFUSAL_DAMAGED_FILES);
	world_pump(w);
	assert_true(director_take_suspect_upload(w->director[w->leader], &suspect));
	assert_true(blob_id_equal(&suspect, &root));
	assert_false(director_take_suspect_upload(w->director[w->leader], &suspect));
	world_close(w);
}

/* Returns the worker that has refused. */
static struct id refuse_for_damage(struct world *w, struct id id)
{
	const struct job_status job = look(w, id);
	struct fake *worker = &w->worker[id_equal(job.worker, w->worker[0].id) ? 0 : 1];

	assert_int_equal(job.state, JOB_EXECUTING);
	worker->count = 0;
	fake_report(w, worker, (struct attempt){.job = id, .number = job.attempt}, REPORT_REFUSED,
		    REFUSAL_DAMAGED_FILES);
	world_pump(w);
	return job.worker;
}

static void a_job_leaves_a_worker_that_damages_its_files_twice(void **state)
{
	/* Its affinity always prefers the same worker. */
	const struct submit_request request = {
		.spec = {.command = BYTES("\x91\xa4true"), .affinity = "key"}};
	struct world *w = empty_world(state);
	struct buffer body;

	connect_worker(w, "w1");
	connect_worker(w, "w2");
	buffer_init(&body, FRAME_MAX);
	const struct id job = submitted_id(
		w, ask(w, RPC_SUBMIT, 1000, submit_request_encode(&request, &body), &body));
	const struct id first = refuse_for_damage(w, job);

	assert_true(id_equal(refuse_for_damage(w, job), first));
	assert_int_equal(look(w, job).state, JOB_EXECUTING);
	assert_false(id_equal(look(w, job).worker, first));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(bad_input_keeps_no_other_job_from_the_worker),
		cmocka_unit_test(the_director_checks_an_upload_that_a_job_found_damaged),
		trace_test(a_job_leaves_a_worker_that_damages_its_files_twice),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
