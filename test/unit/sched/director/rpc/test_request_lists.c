/* Lists of requests: one commit, and what happens when that fails or a long poll ends. */
#include "sched/shared/api/request_list.h"
#include "test/unit/sched/director_queue.h"

#define JOB_COUNT 3u

static struct id jobs[JOB_COUNT];

static struct world *world_with_queued_jobs(void **state)
{
	struct world *w = empty_world(state);

	for (uint32_t i = 0; i < JOB_COUNT; i++)
		jobs[i] = submitted_id(w, submit(w, (struct wanted){0}));
	w->commits = 0;
	return w;
}

static enum err encode_item(const void *context, uint32_t position, struct buffer *out)
{
	const enum rpc_method *method = context;
	struct job_wait_request wait = {.cursor = JOB_CURSOR_UNTIL_ENDED, .wait_ms = 20000};

	id_format(jobs[position], wait.prefix);
	return *method == RPC_JOB_WAIT ? job_wait_request_encode(&wait, out)
				       : job_request_encode(wait.prefix, out);
}

static const struct heard_answer *send_list(struct world *w, enum rpc_method method)
{
	struct buffer arguments = BUFFER_INIT(FRAME_MAX);
	const enum err err = request_list_encode(JOB_COUNT, encode_item, &method, &arguments);

	return answer_of(w, ask(w, (uint8_t)method, 0, err, &arguments));
}

static struct rpc_response item_response(const struct heard_answer *answer, uint32_t position)
{
	struct request_list answers;
	struct rpc_response response;

	assert_true(answer->came);
	assert_int_equal(answer->code, EXIT_OK);
	must_ok(request_list_response_decode(bytes_of(answer->body, answer->len), JOB_COUNT,
					     &answers));
	must_ok(rpc_response_decode(answers.items[position], &response));
	return response;
}

static enum job_state reported_state(const struct heard_answer *answer, uint32_t position)
{
	struct job_status status;

	must_ok(job_status_decode(item_response(answer, position).body, &status));
	return status.state;
}

static void list_is_one_commit_and_each_item_has_its_outcome(void **state)
{
	struct world *w = world_with_queued_jobs(state);

	jobs[1] = world_id(0x77);
	const struct heard_answer *answer = send_list(w, RPC_JOB_CANCEL);

	assert_int_equal(w->commits, 1);
	assert_int_equal(item_response(answer, 0).code, EXIT_OK);
	assert_int_equal(item_response(answer, 1).kind, RPC_ERROR_NOT_FOUND);
	assert_int_equal(item_response(answer, 2).code, EXIT_OK);
}

static void list_is_not_answered_before_its_commit(void **state)
{
	struct world *w = world_with_queued_jobs(state);

	w->store = STORE_SLOW;
	const struct heard_answer *answer = send_list(w, RPC_JOB_CANCEL);

	advance(w, SECOND);
	assert_false(answer->came);
}

static void unknown_outcome_of_an_item_fails_the_whole_list(void **state)
{
	struct world *w = world_with_queued_jobs(state);

	jobs[1] = world_id(0x77);
	w->store = STORE_FORGETS;
	assert_int_equal(send_list(w, RPC_JOB_CANCEL)->code, EXIT_NO_DIRECTOR);
}

static void list_of_waits_ends_soon_after_its_first_job(void **state)
{
	struct world *w = world_with_queued_jobs(state);
	const struct heard_answer *answer = send_list(w, RPC_JOB_WAIT);

	advance(w, 10 * SECOND);
	assert_false(answer->came);
	cancel(w, jobs[1]);
	advance(w, SECOND / 5);
	assert_int_equal(reported_state(answer, 0), JOB_QUEUED);
	assert_int_equal(reported_state(answer, 1), JOB_CANCELLED);
}

static void list_of_waits_is_told_of_a_new_director(void **state)
{
	struct world *w = world_with_queued_jobs(state);
	const struct heard_answer *answer = send_list(w, RPC_JOB_WAIT);

	world_lead(w, 1);
	assert_int_equal(answer->code, EXIT_NO_DIRECTOR);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		trace_test(list_is_one_commit_and_each_item_has_its_outcome),
		trace_test(list_is_not_answered_before_its_commit),
		trace_test(unknown_outcome_of_an_item_fails_the_whole_list),
		trace_test(list_of_waits_ends_soon_after_its_first_job),
		trace_test(list_of_waits_is_told_of_a_new_director),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
