/* `job set`, and cancelling an array element that has not started. */
#include "sched/shared/api/column_reader.h"
#include "sched/shared/api/job_columns.h"
#include "test/unit/sched/director_trace.h"

static struct id submit_array(struct world *w, uint32_t last)
{
	const struct submit_request request = {
		.spec = {.command = BYTES("\x91\xa4true"),
			 .array = {.first = 1, .last = last, .step = 1, .max_parallel = 1}}};
	struct buffer body;

	buffer_init(&body, FRAME_MAX);
	return submitted_id(w,
			    ask(w, RPC_SUBMIT, 0, submit_request_encode(&request, &body), &body));
}

static uint8_t cancel_element(struct world *w, struct id array, uint32_t index)
{
	char name[JOB_REF_LEN + 2];

	snprintf(name, sizeof(name), "%s.%u", id_text(array).s, index);
	return answer_of(w, by_prefix(w, RPC_JOB_CANCEL, name))->code;
}

static void finish_element(struct world *w, struct id array, uint32_t index)
{
	const struct id element = job_array_element_id(array, index);

	advance(w, SECOND);
	assert_true(id_equal(w->worker[0].ordered.job, element));
	end_job(w, 0, element, 0);
}

static void outlast_history(struct world *w)
{
	for (int day = 0; day < 9; day++)
		world_pass(w, UINT64_C(86400) * SECOND);
	advance(w, UINT64_C(120) * SECOND);
}

static void cancelled_element_outlasts_history_and_director(void **state)
{
	struct world *w = empty_world(state);
	const struct id array = submit_array(w, 3);

	assert_int_equal(cancel_element(w, array, 2), EXIT_OK);
	outlast_history(w);
	world_lead(w, 1 - w->leader);
	connect_worker(w, "w1");
	finish_element(w, array, 1);
	finish_element(w, array, 3);
	state_is(w, array, JOB_FAILED, "1 of 3 cancelled");
}

static void element_runs_if_its_cancellation_is_rolled_back(void **state)
{
	struct world *w = empty_world(state);
	const struct id array = submit_array(w, 2);

	w->store = STORE_SLOW;
	(void)cancel_element(w, array, 1);
	world_release(w, STORE_FORGETS);
	w->store = STORE_GOOD;
	advance(w, SECOND);
	connect_worker(w, "w1");
	finish_element(w, array, 1);
}

static void array_that_never_reached_the_element_leaves_the_history(void **state)
{
	struct world *w = empty_world(state);
	const struct id array = submit_array(w, 3);

	assert_int_equal(cancel_element(w, array, 3), EXIT_OK);
	(void)cancel(w, array);
	outlast_history(w);
	assert_int_equal(w->director[w->leader]->jobs.count, 0);
}

static uint64_t next_listed_index(struct world *w, struct id array)
{
	const struct peer peer = {.id = world_id(0xcc), .link = 900};
	struct rpc_request request = {.method = RPC_JOB, .typed_cells = true};
	struct buffer arguments, encoded;
	struct table table;

	buffer_init(&arguments, FRAME_MAX);
	buffer_init(&encoded, FRAME_MAX);
	assert_int_equal(job_request_encode(id_text(array).s, &arguments), OK);
	request.arguments = buffer_bytes(&arguments);
	assert_int_equal(rpc_request_encode(&request, &encoded), OK);
	world_frame(w, w->leader, &peer, FRAME_REQUEST, ++w->request, &encoded);
	buffer_fini(&arguments);
	buffer_fini(&encoded);
	world_pump(w);
	const struct heard_answer *answer = answer_of(w, w->request);

	assert_int_equal(table_decode(bytes_of(answer->body, answer->len), &table), OK);
	const uint64_t index = column_read(&table, 0, &job_columns[JOB_COLUMN_ARRAY_NEXT]).number;

	table_fini(&table);
	return index;
}

static void element_is_listed_as_waiting_until_its_start_is_committed(void **state)
{
	struct world *w = empty_world(state);
	const struct id array = submit_array(w, 3);

	connect_worker(w, "w1");
	w->store = STORE_SLOW;
	finish_element(w, array, 1);
	assert_non_null(
		job_index_find(&w->director[w->leader]->jobs, job_array_element_id(array, 2)));
	assert_int_equal(next_listed_index(w, array), 2);
}

static void early_cancellations_are_limited(void **state)
{
	struct world *w = empty_world(state);
	const struct id array = submit_array(w, 2000);
	uint32_t index = 2;

	w->director[w->leader]->config.state_max = 256 << 10;
	while (cancel_element(w, array, index) == EXIT_OK)
		index++;
	assert_in_range(index, 100, 1999);
	assert_int_equal(cancel_element(w, array, index), EXIT_ERROR);
}

static void expect_timeout_refused(struct world *w, const char *reason)
{
	struct job_set_request request = {.timeout_ms = 1000};
	struct buffer body;

	id_format(trace.job[0], request.prefix);
	buffer_init(&body, FRAME_MAX);
	const uint64_t id = ask(w, RPC_JOB_SET, 0, job_set_request_encode(&request, &body), &body);

	if (!strstr(answer_of(w, id)->why, reason))
		fail_msg("the answer is `%s`", answer_of(w, id)->why);
}

static void timeout_is_refused_if_the_worker_would_miss_it(void **state)
{
	struct world *w = world_with_running_job(state, "w1", (struct wanted){0});

	disconnect(w, "w1");
	w->worker[0].lacks = EXEC_CAPS_ALWAYS;
	connect_worker(w, "w1");
	expect_timeout_refused(w, "outdated keeper");
	disconnect(w, "w1");
	expect_timeout_refused(w, "unreachable");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		trace_test(cancelled_element_outlasts_history_and_director),
		trace_test(element_runs_if_its_cancellation_is_rolled_back),
		trace_test(array_that_never_reached_the_element_leaves_the_history),
		trace_test(element_is_listed_as_waiting_until_its_start_is_committed),
		trace_test(early_cancellations_are_limited),
		trace_test(timeout_is_refused_if_the_worker_would_miss_it),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
