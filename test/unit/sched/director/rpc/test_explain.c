/* What `witan why` says of a job whose state does not show what it waits for. */
#include "test/unit/sched/director_trace.h"

static void expect_why(struct world *w, struct id job, const char *text)
{
	const struct heard_answer *answer =
		answer_of(w, by_prefix(w, RPC_JOB_EXPLAIN, id_text(job).s));

	assert_non_null(memmem(answer->body, answer->len, text, strlen(text)));
}

static void ended_attempt_is_storing_its_checkpoint(void **state)
{
	struct world *w = world_with_running_job(state, "w1", (struct wanted){0});
	struct job_entry *entry = job_index_find(&w->director[w->leader]->jobs, trace.job[0]);

	entry->has_checkpoint = true; /* the test's workers lack the capability */
	exit_job(w, 1, "w1", 1);
	expect_why(w, trace.job[0], "storing its checkpoint");
}

static void array_of_stopped_elements_says_how_to_resume(void **state)
{
	struct submit_request request = {.spec.command = BYTES("\x91\xa4true")};
	struct world *w = empty_world(state);
	struct buffer body = BUFFER_INIT(FRAME_MAX);

	assert_int_equal(job_array_parse("1-1", &request.spec.array), OK);
	const struct id array = submitted_id(
		w, ask(w, RPC_SUBMIT, 0, submit_request_encode(&request, &body), &body));
	const struct id_text element = id_text(job_array_element_id(array, 1));

	buffer_init(&body, FRAME_MAX);
	(void)ask(w, RPC_JOB_ACTION, 0, job_action_encode(JOB_ACTION_STOP, element.s, &body),
		  &body);
	expect_why(w, array, "witan job resume --array");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		trace_test(ended_attempt_is_storing_its_checkpoint),
		trace_test(array_of_stopped_elements_says_how_to_resume),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
