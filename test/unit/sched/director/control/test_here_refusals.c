/* A job with `--here` and the workers that have refused it. */
#include "sched/shared/proto/exec/here.h"
#include "test/unit/sched/director_trace.h"

#define RETRY_US (UINT64_C(7) * 60 * SECOND)

static struct id submit_here(struct world *w)
{
	struct submit_request request = {
		.spec = {.command = BYTES("\x91\xa4true"), .directory = "/home/alice"}};
	AUTO_BUFFER proof = BUFFER_INIT(HERE_PROOF_MAX);
	AUTO_BUFFER body = BUFFER_INIT(FRAME_MAX);

	assert_int_equal(here_proof_encode(&(struct here_proof){.uid = 1000, .site = 7}, &proof),
			 OK);
	request.spec.exec_options.here = buffer_bytes(&proof);
	return submitted_id(
		w, ask(w, RPC_SUBMIT, 1000, submit_request_encode(&request, &body), &body));
}

static void refuse(struct world *w, struct id id, const char *name)
{
	struct fake *worker = &w->worker[worker_index(name)];
	const struct job_status job = look(w, id);

	assert_int_equal(job.state, JOB_EXECUTING);
	assert_true(id_equal(job.worker, worker->id));
	worker->count = 0;
	fake_report(w, worker, (struct attempt){.job = id, .number = job.attempt}, REPORT_REFUSED,
		    REFUSAL_NOT_HERE);
	world_pump(w);
}

/* Returns how many jobs that took. */
static uint32_t fill_workers(struct world *w)
{
	uint32_t count = 0;

	for (;; count++) {
		const struct id job = submit_good(w, ON_LOST_RESTART);

		if (look(w, job).state != JOB_EXECUTING) {
			(void)cancel(w, job);
			return count;
		}
	}
}

/* w1 has refused the job, which waits for the busy w2. */
static struct id start_waiting(void **state)
{
	struct world *w = empty_world(state);

	w->worker[0].can_hold = w->worker[1].can_hold = EXEC_CAP_HERE;
	connect_worker(w, "w2");
	assert_true(fill_workers(w) > 0);
	connect_worker(w, "w1");
	const struct id job = submit_here(w);

	refuse(w, job, "w1");
	advance(w, 60 * SECOND);
	assert_int_equal(look(w, job).state, JOB_QUEUED);
	return job;
}

static void a_waiting_job_tries_a_worker_again(void **state)
{
	const struct id job = start_waiting(state);
	struct world *w = *state;

	for (int i = 0; i < 2; i++) {
		advance(w, RETRY_US);
		refuse(w, job, "w1");
		assert_int_equal(look(w, job).state, JOB_QUEUED);
	}
}

static void a_job_fails_once_all_have_refused_it_however_long_ago(void **state)
{
	const struct id job = start_waiting(state);
	struct world *w = *state;

	assert_true(fill_workers(w) > 0);
	advance(w, RETRY_US);
	end_job(w, worker_index("w2"), w->worker[1].held[0].attempt.job, 0);
	refuse(w, job, "w2");
	const struct job_status status = look(w, job);

	assert_int_equal(status.state, JOB_FAILED);
	/* These workers have only ids, which are too long to list. */
	assert_non_null(strstr(status.reason, "2 workers refused --here: on "));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		trace_test(a_waiting_job_tries_a_worker_again),
		trace_test(a_job_fails_once_all_have_refused_it_however_long_ago),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
