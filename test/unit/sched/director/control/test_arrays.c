/* Arrays: one record, and elements that come to be when they begin. */
#include "sched/shared/api/files.h"
#include "sched/shared/job/spec/dependency.h"
#include "test/unit/sched/director_talk.h"

static struct world *upgraded(void)
{
	struct world *w = world_open(100);

	w->level = SCHEMA_LATEST;
	world_lead(w, 0);
	return w;
}

/* `plan`: a letter for each step, a capital one begins beside the step before it; "": one command. */
static uint64_t hand_in(struct world *w, struct job_array array, const char *plan)
{
	const char *argv[] = {"true"};
	struct submit_request s = {.spec = {.array = array}};
	uint32_t count = (uint32_t)strlen(plan);
	struct buffer command, steps, b;
	struct job_step step[4] = {0};
	uint64_t request;
	enum err err;

	buffer_init(&command, JOB_TEXT_MAX);
	buffer_init(&steps, JOB_TEXT_MAX);
	buffer_init(&b, JOB_TEXT_MAX);
	assert_int_equal(string_array_encode(argv, 1, &command), OK);
	for (uint32_t i = 0; i < count; i++)
		step[i] = (struct job_step){.name = {plan[i]},
					    .command = buffer_bytes(&command),
					    .with_previous = plan[i] < 'a'};
	if (count > 0)
		assert_int_equal(job_steps_encode(step, count, &steps), OK);
	else
		s.spec.command = buffer_bytes(&command);
	s.spec.steps = buffer_bytes(&steps);
	err = submit_request_encode(&s, &b);
	request = ask(w, RPC_SUBMIT, 1000, err, &b);
	buffer_fini(&command);
	buffer_fini(&steps);
	return request;
}

static struct id array_of(struct world *w, uint32_t count, uint32_t parallel)
{
	struct job_array a = {.first = 1, .last = count, .step = 1, .max_parallel = parallel};

	return submitted_id(w, hand_in(w, a, ""));
}

static struct heard_answer *act_at(struct world *w, struct id job, enum job_action act,
				   const char *step)
{
	struct job_action_request question = {.action = act};
	struct buffer b;
	enum err err;

	id_format(job, question.prefix);
	snprintf(question.step, sizeof(question.step), "%s", step);
	buffer_init(&b, 256);
	err = job_action_request_encode(&question, &b);
	return answer_of(w, ask(w, RPC_JOB_ACTION, 0, err, &b));
}

static struct heard_answer *act(struct world *w, struct id job, enum job_action act)
{
	return act_at(w, job, act, "");
}

static void assert_counts(struct world *w, struct id array, const char *text)
{
	assert_string_equal(look(w, array).reason, text);
}

/* Everything that runs ends, again and again, until nothing does. Answers how many ended; those with an index in `bad` failed. */
static uint32_t run_out(struct world *w, struct id array, uint32_t bad_from, uint32_t bad_to)
{
	uint32_t ended = 0;
	bool some = true;

	while (some) {
		some = false;
		for (int i = 0; i < WORKERS; i++)
			for (uint32_t k = 0; k < w->worker[i].count; k++) {
				struct id job = w->worker[i].held[k].attempt.job;
				int32_t code = 0;

				if (w->worker[i].held[k].state != HELD_RUNNING)
					continue;
				for (uint32_t n = bad_from; n < bad_to; n++)
					if (id_equal(job, job_array_element_id(array, n)))
						code = 1;
				end_job(w, i, job, code);
				some = true;
				ended++;
				break;
			}
	}
	return ended;
}

static uint32_t records(const struct world *w)
{
	struct state_key first = {.data = "job/", .len = 4};
	struct bytes key = state_key_bytes(&first), value, name;
	uint32_t count = 0;

	while (kv_next(w->kv, key, &key, &value) == OK && state_key_kind(key, &name) == STATE_JOB)
		count++;
	return count;
}

static void an_element_comes_to_be_when_it_begins(void **state)
{
	struct world *w = upgraded();
	struct id array = array_of(w, 1000000, 0);

	(void)state;
	assert_int_equal(records(w), 1);
	world_connect(w, 0); /* two slots */
	assert_int_equal(w->orders, 2);
	assert_int_equal(records(w), 3);
	assert_counts(w, array, "999998 wait, 2 run, 0 done, 0 failed");
	end_job(w, 0, job_array_element_id(array, 1), 0);
	assert_int_equal(w->orders, 3);
	assert_counts(w, array, "999997 wait, 2 run, 1 done, 0 failed");
	world_close(w);
}

static void every_element_runs_once_and_then_the_array_is_done(void **state)
{
	struct world *w = upgraded();
	struct id array;

	(void)state;
	for (int i = 0; i < WORKERS; i++)
		world_connect(w, i);
	array = array_of(w, 100, 0); /* history has room for 20 of them */
	assert_int_equal(run_out(w, array, 0, 0), 100);
	assert_int_equal(w->orders, 100);
	assert_int_equal(look(w, array).state, JOB_DONE);
	assert_int_equal(records(w), 101); /* they have printed, and nobody has read that */
	struct array_reader_request finish = {0};
	struct buffer body = BUFFER_INIT(FILE_MESSAGE_MAX);

	id_format(array, finish.prefix);
	(void)ask(w, RPC_ARRAY_READER, 1000, array_reader_request_encode(&finish, &body), &body);
	world_pump(w);
	assert_int_equal(records(w), 21);
	world_close(w);
}

static void no_more_run_at_one_time_than_it_says(void **state)
{
	struct world *w = upgraded();
	struct id array;

	(void)state;
	for (int i = 0; i < WORKERS; i++)
		world_connect(w, i);
	array = array_of(w, 10, 3);
	assert_int_equal(w->orders, 3);
	end_job(w, 0, w->worker[0].held[0].attempt.job, 1);
	assert_int_equal(w->orders, 4);
	assert_counts(w, array, "6 wait, 3 run, 0 done, 1 failed");
	world_close(w);
}

/* Neither another's job waits for the array, nor another of the same user. */
static void an_array_lets_others_pass(void **state)
{
	struct world *w = upgraded();
	struct id array = array_of(w, 1000, 0), job = submit_good(w, ON_LOST_RESTART);

	(void)state;
	w->worker[0].slots = 1;
	world_connect(w, 0);
	end_job(w, 0, job_array_element_id(array, 1), 0);
	assert_int_equal(look(w, job).state, JOB_EXECUTING);
	end_job(w, 0, job, 0);
	assert_counts(w, array, "998 wait, 1 run, 1 done, 0 failed");
	world_close(w);
}

static void those_that_failed_are_tried_again_together(void **state)
{
	struct world *w = upgraded();
	struct job_status n;
	struct id array;

	(void)state;
	for (int i = 0; i < WORKERS; i++)
		world_connect(w, i);
	array = array_of(w, 60, 0);
	assert_int_equal(run_out(w, array, 5, 10), 60);
	n = look(w, array);
	assert_int_equal(n.state, JOB_FAILED);
	assert_string_equal(n.reason, "5 of 60 failed");
	assert_int_equal(act(w, array, JOB_ACTION_RETRY)->code, EXIT_OK);
	assert_int_equal(look(w, array).state, JOB_QUEUED);
	assert_int_equal(run_out(w, array, 0, 0), 5);
	assert_int_equal(look(w, array).state, JOB_DONE);
	world_close(w);
}

static void a_cancel_ends_what_runs_and_begins_nothing(void **state)
{
	struct world *w = upgraded();
	struct id array;

	(void)state;
	world_connect(w, 0);
	array = array_of(w, 1000, 0);
	w->worker[0].mute = true; /* it does not end them at once */
	assert_int_equal(answer_of(w, cancel(w, array))->code, EXIT_OK);
	assert_int_equal(look(w, array).state, JOB_QUEUED);
	assert_int_equal(look(w, job_array_element_id(array, 1)).state, JOB_CANCELLING);
	world_fail_over(w); /* the next one goes on with it */
	w->worker[0].mute = false;
	world_connect(w, 0);
	assert_int_equal(look(w, array).state, JOB_CANCELLED);
	assert_int_equal(w->orders, 2);
	world_close(w);
}

static void who_is_stopped_begins_nothing_until_he_is_resumed(void **state)
{
	struct world *w = upgraded();
	struct id array;

	(void)state;
	world_connect(w, 0);
	array = array_of(w, 4, 0);
	assert_int_equal(act(w, array, JOB_ACTION_SKIP)->code, EXIT_ERROR);
	assert_int_equal(act(w, array, JOB_ACTION_STOP)->code, EXIT_OK);
	assert_int_equal(run_out(w, array, 0, 0), 2);
	assert_int_equal(look(w, array).state, JOB_STOPPED);
	assert_int_equal(act(w, array, JOB_ACTION_RESUME)->code, EXIT_OK);
	assert_int_equal(run_out(w, array, 0, 0), 2);
	assert_int_equal(look(w, array).state, JOB_DONE);
	world_close(w);
}

static void a_batch_that_was_lost_begins_its_elements_anew(void **state)
{
	struct world *w = upgraded();
	struct id array;

	(void)state;
	array = array_of(w, 10, 0);
	w->store = STORE_FORGETS;
	world_connect(w, 0);
	assert_int_equal(w->orders, 0);
	w->store = STORE_GOOD;
	world_pass(w, 5 * SECOND);
	world_connect(w, 0);
	assert_int_equal(w->orders, 2);
	assert_int_equal(run_out(w, array, 0, 0), 10);
	assert_int_equal(w->orders, 10);
	assert_int_equal(look(w, array).state, JOB_DONE);
	world_close(w);
}

static void what_was_to_begin_last_begins_though_its_batch_was_lost(void **state)
{
	struct world *w = upgraded();
	struct id other[2], array;

	(void)state;
	world_connect(w, 0);
	for (int i = 0; i < 2; i++)
		other[i] = submit_good(w, ON_LOST_RESTART); /* both slots are taken */
	array = array_of(w, 1, 0);
	w->store = STORE_SLOW;
	for (int i = 0; i < 2; i++)
		end_job(w, 0, other[i], 0); /* one for the element; the other finds none left */
	world_pass(w, SECOND);
	world_release(w, STORE_FORGETS);
	world_pass(w, 2 * SECOND);
	for (int i = 0; i < 2; i++)
		end_job(w, 0, other[i], 0); /* said again */
	assert_int_equal(run_out(w, array, 0, 0), 1);
	assert_int_equal(look(w, array).state, JOB_DONE);
	world_close(w);
}

static void the_next_director_begins_where_the_last_one_was(void **state)
{
	struct world *w = upgraded();
	struct id array;

	(void)state;
	world_connect(w, 0);
	array = array_of(w, 50, 0);
	for (uint32_t i = 1; i <= 30; i++)
		end_job(w, 0, job_array_element_id(array, i), i == 7);
	assert_int_equal(w->orders, 32);
	world_fail_over(w);
	world_connect(w, 0);
	assert_counts(w, array, "18 wait, 2 run, 29 done, 1 failed");
	assert_int_equal(run_out(w, array, 0, 0), 20);
	assert_int_equal(w->orders, 50);
	assert_int_equal(look(w, array).state, JOB_FAILED);
	world_close(w);
}

/* Its directory is there. */
static void an_element_of_several_steps_is_tried_again_where_it_was(void **state)
{
	struct world *w = upgraded();
	struct id array, one, where;

	(void)state;
	world_connect(w, 0);
	array = submitted_id(
		w, hand_in(w, (struct job_array){.first = 1, .last = 2, .step = 1}, "ab"));
	one = job_array_element_id(array, 1);
	where = look(w, one).worker;
	end_job(w, 0, one, 0);
	assert_int_equal(look(w, one).step, 1);
	end_job(w, 0, one, 1);
	assert_int_equal(run_out(w, array, 0, 0), 2);
	assert_int_equal(look(w, array).state, JOB_FAILED);
	for (int i = 1; i < WORKERS; i++)
		world_connect(w, i);
	assert_int_equal(act(w, array, JOB_ACTION_RETRY)->code, EXIT_OK);
	assert_int_equal(look(w, one).state, JOB_EXECUTING);
	assert_int_equal(look(w, one).step, 1);
	assert_true(id_equal(look(w, one).worker, where));
	assert_int_equal(run_out(w, array, 0, 0), 1);
	assert_int_equal(look(w, array).state, JOB_DONE);
	world_close(w);
}

static void elements_whose_steps_run_beside_each_other_come_to_be_as_there_is_room(void **state)
{
	struct job_array a = {.first = 1, .last = 100, .step = 1};
	struct world *w = upgraded();
	struct id array;

	(void)state;
	for (int i = 0; i < WORKERS; i++)
		world_connect(w, i); /* six slots */
	array = submitted_id(w, hand_in(w, a, "aBc"));
	assert_in_range(records(w), 4, 5);
	assert_int_equal(run_out(w, array, 0, 0), 300);
	assert_int_equal(look(w, array).state, JOB_DONE);
	world_close(w);
}

static void an_array_that_has_not_ended_says_what_can_be_done(void **state)
{
	struct world *w = upgraded();
	struct id array = array_of(w, 9, 0);

	(void)state;
	w->worker[0].slots = 1;
	world_connect(w, 0);
	assert_int_equal(act(w, array, JOB_ACTION_RETRY)->code, EXIT_OK); /* nothing has failed */
	end_job(w, 0, job_array_element_id(array, 1), 1);
	assert_non_null(strstr(act(w, array, JOB_ACTION_RETRY)->why, "ID.INDEX"));
	assert_non_null(strstr(act(w, array, JOB_ACTION_ABORT)->why, "ID.INDEX"));
	assert_int_equal(act(w, job_array_element_id(array, 1), JOB_ACTION_RETRY)->code, EXIT_OK);
	assert_int_equal(act(w, array, JOB_ACTION_RETRY)->code, EXIT_OK);
	world_close(w);
}

static void an_element_is_named_by_its_index(void **state)
{
	struct world *w = upgraded();
	struct id array = array_of(w, 3, 0), job = submit_good(w, ON_LOST_RESTART);
	struct heard_answer *a;
	char name[JOB_REF_LEN + 1];

	(void)state;
	w->worker[0].slots = 1;
	world_connect(w, 0);
	snprintf(name, sizeof(name), "%.8s.1", id_text(array).s);
	assert_int_equal(answer_of(w, by_prefix(w, RPC_JOB, name))->code, EXIT_OK);
	snprintf(name, sizeof(name), "%.8s.2", id_text(array).s);
	a = answer_of(w, by_prefix(w, RPC_JOB, name));
	assert_int_equal(a->code, EXIT_OK);
	snprintf(name, sizeof(name), "%.8s.4", id_text(array).s);
	assert_non_null(strstr(answer_of(w, by_prefix(w, RPC_JOB, name))->why, "its range is 1-3"));
	snprintf(name, sizeof(name), "%.8s.1", id_text(job).s);
	assert_non_null(strstr(answer_of(w, by_prefix(w, RPC_JOB, name))->why, "is not an array"));
	world_close(w);
}

/* Its elements that were to begin again have failed for good. */
static void history_lets_go_of_an_array_that_was_cancelled_in_its_retry(void **state)
{
	struct world *w = upgraded();
	struct id array;

	(void)state;
	world_connect(w, 0);
	array = array_of(w, 10, 0);
	assert_int_equal(run_out(w, array, 1, 11), 10);
	assert_int_equal(act(w, array, JOB_ACTION_RETRY)->code, EXIT_OK);
	assert_int_equal(answer_of(w, cancel(w, array))->code, EXIT_OK);
	assert_int_equal(look(w, array).state, JOB_CANCELLED);
	w->wall_us += 400 * UINT64_C(86400) * SECOND;
	world_pass(w, 310 * SECOND);
	assert_int_equal(records(w), 0);
	world_close(w);
}

static void history_lets_go_of_an_array_that_ended_under_an_earlier_director(void **state)
{
	struct world *w = upgraded();
	struct id array;

	(void)state;
	world_connect(w, 0);
	array = array_of(w, 10, 0);
	assert_int_equal(run_out(w, array, 0, 0), 10);
	assert_int_equal(look(w, array).state, JOB_DONE);
	world_fail_over(w);
	w->wall_us += 400 * UINT64_C(86400) * SECOND;
	world_pass(w, 310 * SECOND);
	assert_int_equal(records(w), 0);
	world_close(w);
}

static void an_element_that_a_person_changes_begins_again_after_that(void **state)
{
	struct world *w = upgraded();
	struct id array, other[2];

	(void)state;
	world_connect(w, 0);
	array = submitted_id(
		w, hand_in(w, (struct job_array){.first = 1, .last = 1, .step = 1}, "abc"));
	assert_int_equal(run_out(w, array, 1, 2), 1);
	for (int i = 0; i < 2; i++)
		other[i] = submit_good(w, ON_LOST_RESTART); /* both slots are taken */
	assert_int_equal(act(w, array, JOB_ACTION_RETRY)->code, EXIT_OK);
	w->store = STORE_SLOW;
	act_at(w, job_array_element_id(array, 1), JOB_ACTION_SKIP, "c");
	end_job(w, 0, other[0], 0); /* a slot is free, while that is on its way */
	world_pass(w, SECOND);
	world_release(w, STORE_GOOD);
	assert_int_equal(look(w, job_array_element_id(array, 1)).state, JOB_EXECUTING);
	assert_int_equal(run_out(w, array, 0, 0), 3);
	assert_int_equal(look(w, array).state, JOB_DONE);
	world_close(w);
}

/* An inventory can predate an assignment of an earlier epoch, so the assignment is repeated. */
static void reelected_director_repeats_parallel_step_of_element(void **state)
{
	struct world *w = upgraded();
	struct fake *worker = &w->worker[0];

	(void)state;
	worker->slots = 2;
	world_connect(w, 0);
	submitted_id(w, hand_in(w, (struct job_array){.first = 1, .last = 1, .step = 1}, "aB"));
	assert_int_equal(worker->count, 2);
	const struct attempt missing = worker->held[1].attempt;
	worker->count = 1;
	world_lead(w, 0);
	world_connect(w, 0);
	assert_non_null(fake_find(worker, missing));
	world_close(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(reelected_director_repeats_parallel_step_of_element),
		cmocka_unit_test(an_element_comes_to_be_when_it_begins),
		cmocka_unit_test(every_element_runs_once_and_then_the_array_is_done),
		cmocka_unit_test(no_more_run_at_one_time_than_it_says),
		cmocka_unit_test(an_array_lets_others_pass),
		cmocka_unit_test(those_that_failed_are_tried_again_together),
		cmocka_unit_test(a_cancel_ends_what_runs_and_begins_nothing),
		cmocka_unit_test(who_is_stopped_begins_nothing_until_he_is_resumed),
		cmocka_unit_test(a_batch_that_was_lost_begins_its_elements_anew),
		cmocka_unit_test(what_was_to_begin_last_begins_though_its_batch_was_lost),
		cmocka_unit_test(the_next_director_begins_where_the_last_one_was),
		cmocka_unit_test(an_element_of_several_steps_is_tried_again_where_it_was),
		cmocka_unit_test(
			elements_whose_steps_run_beside_each_other_come_to_be_as_there_is_room),
		cmocka_unit_test(an_array_that_has_not_ended_says_what_can_be_done),
		cmocka_unit_test(history_lets_go_of_an_array_that_was_cancelled_in_its_retry),
		cmocka_unit_test(history_lets_go_of_an_array_that_ended_under_an_earlier_director),
		cmocka_unit_test(an_element_that_a_person_changes_begins_again_after_that),
		cmocka_unit_test(an_element_is_named_by_its_index),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
