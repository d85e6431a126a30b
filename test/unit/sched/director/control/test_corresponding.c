/* An array that depends on another, index by index. */
#include "sched/shared/job/spec/dependency.h"
#include "test/unit/sched/director_trace.h"

static struct id submit_array(struct world *w, const struct id *after)
{
	struct submit_request request = {
		.spec = {.command = BYTES("\x91\xa4true"),
			 .array = {.first = 1, .last = 3, .step = 1, .max_parallel = 1}}};
	struct job_dependency dependency = {.condition = DEPENDENCY_CORRESPONDING};
	struct buffer body = BUFFER_INIT(FRAME_MAX), encoded = BUFFER_INIT(FRAME_MAX);

	if (after) {
		id_format(*after, dependency.job);
		assert_int_equal(dependencies_encode(&dependency, 1, &encoded), OK);
		request.spec.dependencies = buffer_bytes(&encoded);
	}
	const uint64_t sent = ask(w, RPC_SUBMIT, 0, submit_request_encode(&request, &body), &body);

	buffer_fini(&encoded);
	return submitted_id(w, sent);
}

static void finish_element(struct world *w, struct id array, uint32_t index, int32_t code)
{
	const struct id element = job_array_element_id(array, index);

	advance(w, SECOND);
	assert_true(id_equal(w->worker[0].ordered.job, element));
	end_job(w, 0, element, code);
}

/* Unlike world_release(), this leaves the store slow. */
static void commit_first_batch(struct world *w)
{
	struct note batch = w->slow[0];

	assert_int_equal(w->slow_count, 1);
	w->slow_count = 0;
	world_commit(w, &batch, STORE_GOOD);
	free(batch.body);
	world_pump(w);
}

/* Returns the second array, whose element 1 is cancelled but not yet committed. */
static struct id begin_cancellation(struct world *w)
{
	const struct id first = submit_array(w, NULL), second = submit_array(w, &first);

	connect_worker(w, "w1");
	advance(w, SECOND);
	w->store = STORE_SLOW;
	finish_element(w, first, 1, 1);
	for (int i = 0;
	     !job_index_find(&w->director[w->leader]->jobs, job_array_element_id(second, 1)); i++) {
		assert_true(i < 10);
		commit_first_batch(w);
	}
	assert_true(w->slow_count > 0);
	return second;
}

static void expect_other_elements_to_run(struct world *w, struct id array)
{
	const struct fake *worker = &w->worker[0];

	for (advance(w, SECOND); worker->count > 0; advance(w, SECOND)) {
		assert_false(id_equal(worker->held[0].attempt.job, job_array_element_id(array, 1)));
		end_job(w, 0, worker->held[0].attempt.job, 0);
	}
	state_is(w, array, JOB_FAILED, "1 of 3 cancelled");
}

static void cancellation_is_repeated_after_a_rollback(void **state)
{
	struct world *w = empty_world(state);
	const struct id array = begin_cancellation(w);

	world_release(w, STORE_FORGETS);
	expect_other_elements_to_run(w, array);
}

static void cancellation_is_repeated_by_the_next_director(void **state)
{
	struct world *w = empty_world(state);
	const struct id array = begin_cancellation(w);

	world_fail_over(w);
	connect_worker(w, "w1");
	expect_other_elements_to_run(w, array);
}

static void prerequisite_that_never_ran_cancels_the_whole_array(void **state)
{
	struct world *w = empty_world(state);
	const struct id first = submit_array(w, NULL), second = submit_array(w, &first);

	(void)cancel(w, first);
	advance(w, SECOND);
	assert_int_equal(job_index_find(&w->director[w->leader]->jobs, second)->state,
			 JOB_CANCELLED);
}

static void only_a_short_list_is_decoded(void **state)
{
	struct job_dependency list[DEPENDENCY_SHORT_LIST_MAX + 1];

	(void)state;
	for (uint32_t count = 1; count <= DEPENDENCY_SHORT_LIST_MAX + 1; count++) {
		struct buffer encoded = BUFFER_INIT(FRAME_MAX);
		struct unpack u;

		list[count - 1] =
			(struct job_dependency){.job = "n1", .condition = DEPENDENCY_CORRESPONDING};
		assert_int_equal(dependencies_encode(list, count, &encoded), OK);
		unpack_init(&u, buffer_bytes(&encoded));
		(void)dependencies_decode(&u);
		assert_int_equal(unpack_err(&u) == OK, count <= DEPENDENCY_SHORT_LIST_MAX);
		buffer_fini(&encoded);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		trace_test(cancellation_is_repeated_after_a_rollback),
		trace_test(cancellation_is_repeated_by_the_next_director),
		trace_test(prerequisite_that_never_ran_cancels_the_whole_array),
		cmocka_unit_test(only_a_short_list_is_decoded),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
