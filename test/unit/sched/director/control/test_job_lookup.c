/* Only a director that still leads may say that an array element has not started. */
#include "test/unit/sched/director_trace.h"

/* There are no workers, so no element starts. */
static struct id submit_array(struct world *w)
{
	const struct submit_request request = {
		.spec = {.command = BYTES("\x91\xa4true"),
			 .array = {.first = 1, .last = 2, .step = 1}}};
	struct buffer body;

	buffer_init(&body, FRAME_MAX);
	const uint64_t submission =
		ask(w, RPC_SUBMIT, 0, submit_request_encode(&request, &body), &body);

	return submitted_id(w, submission);
}

static struct heard_answer *ask_about_element(struct world *w, struct id array)
{
	struct job_wait_request request = {0}; /* as from a client that follows the output */
	struct buffer body = BUFFER_INIT(FRAME_MAX);

	snprintf(request.prefix, sizeof(request.prefix), "%s.1", id_text(array).s);
	return answer_of(w,
			 ask(w, RPC_JOB_WAIT, 0, job_wait_request_encode(&request, &body), &body));
}

static struct heard_answer *ask_about_new_element(struct world *w)
{
	return ask_about_element(w, submit_array(w));
}

static void leader_says_that_an_element_has_not_started(void **state)
{
	const struct heard_answer *answer = ask_about_new_element(empty_world(state));

	assert_int_equal(answer->code, EXIT_ERROR);
	assert_non_null(strstr(answer->why, "has not started yet"));
}

static void element_of_a_cancelled_array_is_not_expected_to_start(void **state)
{
	struct world *w = empty_world(state);
	const struct id array = submit_array(w);

	assert_int_equal(answer_of(w, cancel(w, array))->code, EXIT_OK);
	const struct heard_answer *answer = ask_about_element(w, array);

	assert_int_equal(answer->code, EXIT_ERROR);
	assert_non_null(strstr(answer->why, "did not start before the array ended"));
}

static void deposed_director_has_the_client_ask_again(void **state)
{
	struct world *w = empty_world(state);

	w->fences_rest = true;
	const struct heard_answer *answer = ask_about_new_element(w);

	assert_false(answer->came);
	world_lead(w, 1 - w->leader);
	assert_int_equal(answer->code, EXIT_NO_DIRECTOR);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		trace_test(leader_says_that_an_element_has_not_started),
		trace_test(element_of_a_cancelled_array_is_not_expected_to_start),
		trace_test(deposed_director_has_the_client_ask_again),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
