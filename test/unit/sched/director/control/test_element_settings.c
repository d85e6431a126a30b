/* An element's priority and timeout each follow its array's, unless `job set` has given it another. */
#include "sched/shared/api/jobs.h"
#include "test/unit/sched/director_queue.h"

static const struct heard_answer *set(struct world *w, struct id job, uint32_t uid,
				      struct job_set_request request)
{
	struct buffer body = BUFFER_INIT(FRAME_MAX);

	id_format(job, request.prefix);
	return answer_of(w,
			 ask(w, RPC_JOB_SET, uid, job_set_request_encode(&request, &body), &body));
}

static void set_timeout(struct world *w, struct id job, uint64_t timeout_ms)
{
	const struct job_set_request request = {.timeout_ms = timeout_ms};

	assert_string_equal(set(w, job, 0, request)->why, "");
}

static void set_priority(struct world *w, struct id job, uint32_t priority)
{
	const struct job_set_request request = {.has_priority = true, .priority = priority};

	assert_string_equal(set(w, job, 0, request)->why, "");
}

static const struct heard_answer *retry(struct world *w, struct id job, uint32_t uid)
{
	struct buffer body = BUFFER_INIT(FRAME_MAX);
	const enum err err = job_action_encode(JOB_ACTION_RETRY, id_text(job).s, &body);

	return answer_of(w, ask(w, RPC_JOB_ACTION, uid, err, &body));
}

static void expect_running(struct world *w, struct id array, uint32_t index, uint32_t priority,
			   uint64_t timeout_ms)
{
	struct job job;

	advance(w, SECOND);
	assert_true(job_record_read(w->kv, job_array_element_id(array, index), &job));
	assert_int_equal(job.state, JOB_EXECUTING);
	assert_int_equal(job.spec.priority, priority);
	assert_int_equal(job.spec.timeout_ms, timeout_ms);
}

static struct id submit_array(struct world *w)
{
	return SUBMIT(ALICE, .array = {.first = 0, .last = 1, .step = 1}, .timeout_ms = HOUR_MS)
		->id;
}

static struct id failed_array(struct world *w)
{
	const struct id array = submit_array(w);

	advance(w, SECOND);
	for (uint32_t index = 0; index < 2; index++)
		report_exit(w, find_job(w, job_array_element_id(array, index)), 1);
	advance(w, SECOND);
	assert_int_equal(find_job(w, array)->state, JOB_FAILED);
	return array;
}

static void retry_of_the_array_keeps_what_an_element_was_given(void **state)
{
	struct world *w = world_with_workers(state, 1, 2);
	const struct id array = failed_array(w);

	set_timeout(w, job_array_element_id(array, 1), 5 * HOUR_MS);
	set_priority(w, array, 7);
	assert_int_equal(retry(w, array, ALICE)->code, EXIT_OK);
	expect_running(w, array, 0, 7, HOUR_MS);
	expect_running(w, array, 1, 7, 5 * HOUR_MS);
}

static void element_with_its_own_priority_gets_a_new_timeout_of_its_array(void **state)
{
	struct world *w = empty_world(state);
	const struct id array = submit_array(w);

	act_good(w, array, JOB_ACTION_STOP, "");
	set_priority(w, job_array_element_id(array, 1), 9);
	set_timeout(w, array, 2 * HOUR_MS);
	act_good(w, array, JOB_ACTION_RESUME, "");
	add_worker(w, 0, 2, 2);
	expect_running(w, array, 0, 0, 2 * HOUR_MS);
	expect_running(w, array, 1, 9, 2 * HOUR_MS);
}

/* As after `job set --all-elements`. */
static void element_that_is_given_the_value_of_its_array_follows_it_again(void **state)
{
	struct world *w = world_with_workers(state, 1, 2);
	const struct id array = failed_array(w);

	set_timeout(w, job_array_element_id(array, 1), 5 * HOUR_MS);
	set_timeout(w, job_array_element_id(array, 1), HOUR_MS);
	set_timeout(w, array, 2 * HOUR_MS);
	assert_int_equal(retry(w, array, ALICE)->code, EXIT_OK);
	expect_running(w, array, 1, 0, 2 * HOUR_MS);
}

static void only_an_admin_retries_an_array_whose_element_exceeds_the_limit(void **state)
{
	struct world *w = world_with_workers(state, 1, 2);
	const struct id array = failed_array(w);

	set_limit(w, "default", LIMIT_MAX_TIMEOUT, 2 * HOUR_MS);
	set_timeout(w, job_array_element_id(array, 1), 5 * HOUR_MS);
	const struct heard_answer *answer = retry(w, array, ALICE);

	assert_int_equal(answer->code, EXIT_DENIED);
	assert_non_null(strstr(answer->why, "element 1: "));
	assert_int_equal(retry(w, array, 0)->code, EXIT_OK);
	expect_running(w, array, 1, 0, 5 * HOUR_MS);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		trace_test(retry_of_the_array_keeps_what_an_element_was_given),
		trace_test(element_with_its_own_priority_gets_a_new_timeout_of_its_array),
		trace_test(element_that_is_given_the_value_of_its_array_follows_it_again),
		trace_test(only_an_admin_retries_an_array_whose_element_exceeds_the_limit),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
