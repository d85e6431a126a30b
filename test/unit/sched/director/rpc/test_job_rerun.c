/* A retry that replaces a job's upload. */
#include "sched/director/control/context.h"
#include "sched/director/control/txn.h"
#include "sched/shared/api/job_rerun.h"
#include "test/unit/sched/director_queue.h"

#define OLD_SIZE 100u
#define NEW_SIZE 200u
#define UPLOAD   .exec_options.files.upload = {.size = OLD_SIZE, .uid = ALICE}

static struct world *world_with_file_worker(void **state)
{
	struct world *w = empty_world(state);

	w->worker[0].can_hold = EXEC_CAP_FILES;
	add_worker(w, 0, 2, 2);
	return w;
}

static const struct heard_answer *rerun(struct world *w, uint32_t uid, struct id job)
{
	struct job_rerun_request request = {.upload = {.size = NEW_SIZE, .uid = uid}};
	struct buffer body = BUFFER_INIT(FRAME_MAX);

	id_format(job, request.prefix);
	return answer_of(
		w, ask(w, RPC_JOB_RERUN, uid, job_rerun_request_encode(&request, &body), &body));
}

static uint64_t upload_size(struct world *w, struct id id)
{
	struct job job;

	assert_int_equal(txn_read_job(w->director[w->leader], find_job(w, id), &job), OK);
	return job.spec.exec_options.files.upload.size;
}

static void expect_refused_with(const struct heard_answer *answer, const char *why)
{
	assert_int_not_equal(answer->code, EXIT_OK);
	if (!strstr(answer->why, why))
		fail_msg("refused with: %s", answer->why);
}

static void expect_refusal(struct world *w, uint32_t uid, struct id job, const char *why)
{
	expect_refused_with(rerun(w, uid, job), why);
	assert_int_not_equal(upload_size(w, job), NEW_SIZE);
}

static void only_failed_elements_run_with_the_new_upload(void **state)
{
	struct world *w = world_with_file_worker(state);
	const struct id array =
		SUBMIT(ALICE, UPLOAD, .array = {.first = 1, .last = 2, .step = 1})->id;
	const struct id good = job_array_element_id(array, 1), bad = job_array_element_id(array, 2);

	report_exit(w, find_job(w, good), 0);
	report_exit(w, find_job(w, bad), 1);
	expect_refusal(w, ALICE, bad, "name the whole array");
	assert_int_equal(rerun(w, ALICE, array)->code, EXIT_OK);
	assert_true(find_job(w, good)->ended);
	assert_int_equal(find_job(w, bad)->state, JOB_EXECUTING);
	assert_int_equal(upload_size(w, bad), NEW_SIZE);
}

static void only_the_owner_of_a_failed_job_replaces_its_upload(void **state)
{
	struct world *w = world_with_file_worker(state);
	const struct job_entry *job = SUBMIT(ALICE, UPLOAD);

	expect_refusal(w, ALICE, job->id, "has not ended");
	report_exit(w, job, 1);
	expect_refusal(w, BOB, job->id, "only its owner");
	expect_refusal(w, 0, job->id, "only its owner");
	assert_int_equal(rerun(w, ALICE, job->id)->code, EXIT_OK);
	assert_int_equal(upload_size(w, job->id), NEW_SIZE);
}

static void jobs_without_an_upload_of_their_own_are_refused(void **state)
{
	struct world *w = world_with_file_worker(state);
	const struct job_entry *plain = SUBMIT(ALICE, .name = "plain");
	const struct job_entry *run = SUBMIT(ALICE, UPLOAD, .service = "build");

	report_exit(w, plain, 1);
	report_exit(w, run, 1);
	expect_refusal(w, ALICE, plain->id, "no upload");
	expect_refusal(w, ALICE, run->id, "its service");
}

static const struct heard_answer *repeat(struct world *w, uint32_t uid, struct id job,
					 struct rerun_limits limits)
{
	static uint32_t count;
	struct job_rerun_request request = {.limits = limits};
	struct buffer body = BUFFER_INIT(FRAME_MAX);

	id_format(job, request.prefix);
	snprintf(request.key, sizeof(request.key), "repeat-%u", count++);
	return answer_of(
		w, ask(w, RPC_JOB_REPEAT, uid, job_rerun_request_encode(&request, &body), &body));
}

static struct id succeeded_job(struct world *w)
{
	const struct job_entry *job = SUBMIT(ALICE, .timeout_ms = 60000);
	const struct id id = job->id;

	report_exit(w, job, 0);
	return id;
}

static void only_the_owner_repeats_a_job(void **state)
{
	struct world *w = world_with_file_worker(state);
	const struct id job = succeeded_job(w);
	const struct rerun_limits same = {0};

	expect_refused_with(repeat(w, BOB, job, same), "only its owner");
	expect_refused_with(repeat(w, 0, job, same), "only its owner can repeat");
	assert_int_equal(repeat(w, ALICE, job, same)->code, EXIT_OK);
}

static void a_repetition_obeys_the_limits_that_its_owner_has_now(void **state)
{
	struct world *w = world_with_file_worker(state);
	const struct id job = succeeded_job(w);
	const struct rerun_limits same = {0}, shorter = {.timeout_ms = 30000};

	set_limit(w, "default", LIMIT_MAX_TIMEOUT, 30000);
	expect_refused_with(repeat(w, ALICE, job, same), "timeout");
	set_limit(w, "default", LIMIT_RUNNING, 0);
	set_limit(w, "default", LIMIT_QUEUED, 1);
	assert_int_equal(repeat(w, ALICE, job, shorter)->code, EXIT_OK);
	expect_refused_with(repeat(w, ALICE, job, shorter), "limit");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		trace_test(only_failed_elements_run_with_the_new_upload),
		trace_test(only_the_owner_of_a_failed_job_replaces_its_upload),
		trace_test(jobs_without_an_upload_of_their_own_are_refused),
		trace_test(only_the_owner_repeats_a_job),
		trace_test(a_repetition_obeys_the_limits_that_its_owner_has_now),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
