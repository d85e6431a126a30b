/* Jobs that wait for the end of others. */
#include "sched/shared/job/spec/dependency.h"
#include "test/unit/sched/director_talk.h"

static struct world *upgraded(void)
{
	struct world *w = world_open(100);

	w->level = SCHEMA_LATEST;
	world_lead(w, 0);
	return w;
}

/* Names them by the first `digits` of their ids. */
static uint64_t hand_in(struct world *w, const struct id *jobs, uint32_t count, bool ok, int digits)
{
	const char *argv[] = {"true"};
	struct job_dependency after[DEPENDENCIES_MAX] = {{.condition = ok}};
	struct buffer command, packed, b;
	struct submit_request s = {0};
	uint64_t request;
	enum err err;

	buffer_init(&command, JOB_TEXT_MAX);
	buffer_init(&packed, JOB_TEXT_MAX);
	buffer_init(&b, JOB_TEXT_MAX);
	for (uint32_t i = 0; i < count; i++) {
		after[i].condition = ok;
		snprintf(after[i].job, sizeof(after[i].job), "%.*s", digits, id_text(jobs[i]).s);
	}
	assert_int_equal(string_array_encode(argv, 1, &command), OK);
	assert_int_equal(dependencies_encode(after, count, &packed), OK);
	s.spec.command = buffer_bytes(&command);
	s.spec.dependencies = buffer_bytes(&packed);
	err = submit_request_encode(&s, &b);
	request = ask(w, RPC_SUBMIT, 1000, err, &b);
	buffer_fini(&command);
	buffer_fini(&packed);
	return request;
}

static struct id after_one(struct world *w, struct id job, bool ok)
{
	return submitted_id(w, hand_in(w, &job, 1, ok, ID_TEXT_LEN));
}

static void act(struct world *w, struct id job, enum job_action act)
{
	struct job_action_request question = {.action = act};
	struct buffer b;
	enum err err;

	id_format(job, question.prefix);
	buffer_init(&b, 256);
	err = job_action_request_encode(&question, &b);
	assert_int_equal(answer_of(w, ask(w, RPC_JOB_ACTION, 0, err, &b))->code, EXIT_OK);
}

static void who_names_a_job_that_is_not_there_is_refused(void **state)
{
	struct world *w = upgraded();
	struct id none = world_id(0x77);
	struct heard_answer *a = answer_of(w, hand_in(w, &none, 1, false, 8));

	(void)state;
	assert_int_equal(a->code, EXIT_ERROR);
	assert_memory_equal(a->why, "no job ", 7);
	assert_int_equal(director_stats(w->director[0]).active, 0);
	world_close(w);
}

static void a_job_begins_when_all_have_ended_and_says_until_then_for_whom_it_waits(void **state)
{
	struct world *w = upgraded();
	struct id first[2], last;
	struct job_status n;
	char why[64];

	(void)state;
	world_connect(w, 0);
	for (int i = 0; i < 2; i++)
		first[i] = submit_good(w, ON_LOST_RESTART);
	world_connect(w, 1);
	last = submitted_id(w, hand_in(w, first, 2, false, 8));
	n = look(w, last);
	assert_int_equal(n.state, JOB_PENDING);
	snprintf(why, sizeof(why), "waits for job %.8s (executing) and 1 more",
		 id_text(first[0]).s);
	assert_string_equal(n.reason, why);
	end_job(w, 0, first[0], 3);
	n = look(w, last);
	assert_int_equal(n.state, JOB_PENDING);
	snprintf(why, sizeof(why), "waits for job %.8s (executing)", id_text(first[1]).s);
	assert_string_equal(n.reason, why);
	end_job(w, 0, first[1], 0);
	assert_int_equal(look(w, last).state, JOB_EXECUTING);
	world_close(w);
}

static void only_success_lets_go_who_asks_for_it(void **state)
{
	struct world *w = upgraded();
	struct id good, bad, after_good, after_bad, then;
	struct job_status n;
	char why[80];

	(void)state;
	world_connect(w, 0);
	good = submit_good(w, ON_LOST_RESTART);
	bad = submit_good(w, ON_LOST_RESTART);
	after_good = after_one(w, good, true);
	after_bad = after_one(w, bad, true);
	then = after_one(w, after_bad, false);
	end_job(w, 0, good, 0);
	assert_int_equal(look(w, after_good).state, JOB_EXECUTING);
	end_job(w, 0, bad, 1);
	n = look(w, after_bad);
	assert_int_equal(n.state, JOB_CANCELLED);
	snprintf(why, sizeof(why), "prerequisite job %.8s failed", id_text(bad).s);
	assert_string_equal(n.reason, why);
	assert_int_equal(look(w, then).state, JOB_EXECUTING); /* that has ended, however */
	world_close(w);
}

/* What is archived by a person looks done: it is known all the same how it went. */
static void what_ended_long_ago_counts_as_it_ended(void **state)
{
	struct world *w = upgraded();
	struct id good, bad;

	(void)state;
	good = submit_good(w, ON_LOST_RESTART);
	bad = submit_good(w, ON_LOST_RESTART);
	cancel(w, bad);
	act(w, bad, JOB_ACTION_ARCHIVE);
	assert_int_equal(look(w, bad).state, JOB_DONE);
	world_connect(w, 0);
	end_job(w, 0, good, 0);
	assert_int_equal(look(w, after_one(w, good, true)).state, JOB_EXECUTING);
	assert_int_equal(look(w, after_one(w, bad, false)).state, JOB_EXECUTING);
	assert_int_equal(look(w, after_one(w, bad, true)).state, JOB_CANCELLED);
	world_close(w);
}

static void a_retry_takes_nothing_back(void **state)
{
	struct world *w = upgraded();
	struct id first, then;

	(void)state;
	w->worker[0].slots = 1;
	world_connect(w, 0);
	first = submit_good(w, ON_LOST_RESTART);
	then = after_one(w, first, false);
	end_job(w, 0, first, 1);
	assert_int_equal(look(w, then).state, JOB_EXECUTING);
	act(w, first, JOB_ACTION_RETRY);
	assert_int_equal(look(w, first).state, JOB_QUEUED);
	assert_int_equal(look(w, then).state, JOB_EXECUTING);
	world_close(w);
}

static void who_is_stopped_while_he_waits_still_waits_when_he_is_resumed(void **state)
{
	struct world *w = upgraded();
	struct id first, then;

	(void)state;
	world_connect(w, 0);
	first = submit_good(w, ON_LOST_RESTART);
	then = after_one(w, first, false);
	act(w, then, JOB_ACTION_STOP);
	act(w, then, JOB_ACTION_RESUME);
	assert_int_equal(look(w, then).state, JOB_PENDING);
	act(w, then, JOB_ACTION_STOP);
	end_job(w, 0, first, 0);
	assert_int_equal(look(w, then).state, JOB_STOPPED);
	act(w, then, JOB_ACTION_RESUME);
	assert_int_equal(look(w, then).state, JOB_EXECUTING);
	world_close(w);
}

static void the_next_director_lets_go_whom_the_last_one_did_not(void **state)
{
	struct world *w = upgraded();
	struct id first, then;

	(void)state;
	world_connect(w, 0);
	first = submit_good(w, ON_LOST_RESTART);
	then = after_one(w, first, true);
	w->store = STORE_SLOW;
	end_job(w, 0, first, 0);
	assert_int_equal(w->slow_count, 1);
	world_commit(w, &w->slow[0], STORE_UNSURE); /* committed, and its director never knew */
	world_fail_over(w);
	world_connect(w, 1);
	assert_int_equal(look(w, first).state, JOB_DONE);
	assert_int_equal(look(w, then).state, JOB_EXECUTING);
	world_close(w);
}

static void history_keeps_whom_somebody_waits_for(void **state)
{
	struct world *w = upgraded(); /* keeps 20 */
	struct id two[2], then;

	(void)state;
	world_connect(w, 0);
	two[0] = submit_good(w, ON_LOST_RESTART);
	two[1] = submit_good(w, ON_LOST_RESTART);
	then = submitted_id(w, hand_in(w, two, 2, true, ID_TEXT_LEN));
	w->store = STORE_SLOW;
	end_job(w, 0, two[0], 0);
	world_release(w, STORE_GOOD);
	for (int i = 0; i < 40; i++)
		end_job(w, 0, submit_good(w, ON_LOST_RESTART), 0);
	assert_int_equal(director_stats(w->director[0]).ended, 20);
	assert_int_equal(look(w, then).state, JOB_PENDING);
	end_job(w, 0, two[1], 0);
	assert_int_equal(look(w, then).state, JOB_EXECUTING);
	world_close(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(who_names_a_job_that_is_not_there_is_refused),
		cmocka_unit_test(
			a_job_begins_when_all_have_ended_and_says_until_then_for_whom_it_waits),
		cmocka_unit_test(only_success_lets_go_who_asks_for_it),
		cmocka_unit_test(what_ended_long_ago_counts_as_it_ended),
		cmocka_unit_test(a_retry_takes_nothing_back),
		cmocka_unit_test(who_is_stopped_while_he_waits_still_waits_when_he_is_resumed),
		cmocka_unit_test(the_next_director_lets_go_whom_the_last_one_did_not),
		cmocka_unit_test(history_keeps_whom_somebody_waits_for),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
