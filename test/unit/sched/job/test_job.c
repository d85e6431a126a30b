#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "core/proto/rpc.h"
#include "sched/shared/job/job.h"

/* The life of a job once more, written down independently: a row for each state, `x` where it may go. */
static const struct {
	const char *name;
	const char *to; /* in the order of the enum */
} life[JOB_STATE_COUNT] = {
	/*                            n p s q e S S f F a A x d c C */
	[JOB_NONE] = {"none", "..............."},
	[JOB_PENDING] = {"pending", "..xx..x....x..x"},
	[JOB_SCHEDULED] = {"scheduled", "...x..x....x..x"},
	[JOB_QUEUED] = {"queued", "..x.x.xxx..x..x"},
	[JOB_EXECUTING] = {"executing", "..xx.xxxxx.x.x."},
	[JOB_STOPPING] = {"stopping", "....x.xxxx.x.x."},
	[JOB_STOPPED] = {"stopped", ".xxx...xx..x..x"},
	[JOB_FAILING] = {"failing", "...x....xx...x."},
	[JOB_FAILED] = {"failed", "...x.......xx.."},
	[JOB_ABORTING] = {"aborting", "..........xx.x."},
	[JOB_ABORTED] = {"aborted", "...x.......xx.."},
	[JOB_EXECUTED] = {"executed", "............x.x"},
	[JOB_DONE] = {"done", "..............."},
	[JOB_CANCELLING] = {"cancelling", "..............x"},
	[JOB_CANCELLED] = {"cancelled", "............x.."},
};

static void the_table_of_moves_is_walked_whole(void **state)
{
	(void)state;
	for (int from = 0; from < JOB_STATE_COUNT; from++) {
		assert_string_equal(job_state_name((enum job_state)from), life[from].name);
		for (int to = 0; to < JOB_STATE_COUNT; to++) {
			bool may = life[from].to[to] == 'x';

			assert_int_equal(
				job_can_transition((enum job_state)from, (enum job_state)to), may);
		}
	}
}

static void a_state_is_ended_or_held_or_neither_and_never_both(void **state)
{
	uint32_t ended = 0, held = 0;

	(void)state;
	for (int s = 0; s < JOB_STATE_COUNT; s++) {
		assert_false(job_state_is_ended((enum job_state)s) &&
			     job_state_is_assigned((enum job_state)s));
		ended += job_state_is_ended((enum job_state)s);
		held += job_state_is_assigned((enum job_state)s);
	}
	assert_int_equal(ended, 5);
	assert_int_equal(held, 5);
}

/* Every held state leads to an ended one, or a job could never end. */
static void every_state_leads_to_an_end(void **state)
{
	(void)state;
	for (int from = JOB_PENDING; from < JOB_STATE_COUNT; from++) {
		bool reached[JOB_STATE_COUNT] = {false}, ends = false;

		reached[from] = true;
		for (int round = 0; round < JOB_STATE_COUNT; round++)
			for (int a = 0; a < JOB_STATE_COUNT; a++)
				for (int b = 0; b < JOB_STATE_COUNT; b++)
					reached[b] |=
						reached[a] && job_can_transition((enum job_state)a,
										 (enum job_state)b);
		for (int s = 0; s < JOB_STATE_COUNT; s++)
			ends |= reached[s] && job_state_is_ended((enum job_state)s);
		assert_true(ends);
	}
}

static struct job queued(void)
{
	return (struct job){.id = {{1}}, .state = JOB_QUEUED};
}

static struct job running(void)
{
	struct job job = queued();

	job_assign(&job, (struct id){{2}}, 5, 100);
	return job;
}

static struct attempt_report ended(const struct job *job, int32_t code)
{
	return (struct attempt_report){
		.attempt = job_attempt(job), .kind = REPORT_ENDED, .code = code};
}

static void every_assignment_is_a_new_attempt(void **state)
{
	struct job job = running();

	(void)state;
	assert_int_equal(job.attempt, 1);
	assert_int_equal(job.worker_boot, 5);
	job_requeue(&job, "lost");
	assert_int_equal(job.state, JOB_QUEUED);
	assert_true(id_is_none(job.worker));
	assert_string_equal(job.reason, "lost");
	job_assign(&job, (struct id){{3}}, 6, 200);
	assert_int_equal(job.attempt, 2);
	assert_string_equal(job.reason, "");
}

static void a_good_end_archives_itself_and_a_bad_one_stays(void **state)
{
	struct job good = running(), bad = running(), killed = running();
	struct attempt_report r = ended(&good, 0);

	(void)state;
	job_finish_attempt(&good, &r, 7, NULL);
	assert_int_equal(good.state, JOB_DONE);
	assert_int_equal(good.ended_us, 7);
	r = ended(&bad, 3);
	job_finish_attempt(&bad, &r, 7, NULL);
	assert_int_equal(bad.state, JOB_FAILED);
	assert_int_equal(bad.exit_code, 3);
	r = ended(&killed, 0);
	r.signal = 9;
	job_finish_attempt(&killed, &r, 7, NULL);
	assert_int_equal(killed.state, JOB_FAILED);
}

static void a_cancel_ends_what_waits_and_asks_what_runs(void **state)
{
	struct job waits = queued(), runs = running(), lost = running();
	struct attempt_report r;

	(void)state;
	job_cancel(&waits, "cancelled", 7);
	assert_int_equal(waits.state, JOB_CANCELLED);
	job_cancel(&runs, "cancelled by uid 7", 7);
	assert_int_equal(runs.state, JOB_CANCELLING);
	assert_int_equal(runs.ended_us, 0);
	r = ended(&runs, 0); /* it ended well before the word reached it: still cancelled */
	job_finish_attempt(&runs, &r, 8, NULL);
	assert_int_equal(runs.state, JOB_CANCELLED);
	assert_string_equal(runs.reason, "cancelled by uid 7");
	job_cancel(&lost, "cancelled", 7);
	job_force_cancel(&lost, "lost", 9);
	assert_int_equal(lost.state, JOB_CANCELLED);
	assert_string_equal(lost.reason, "lost");
}

static void a_failure_without_a_result_says_why(void **state)
{
	struct job job = running();

	(void)state;
	job_fail(&job, "its worker was lost", 7);
	assert_int_equal(job.state, JOB_FAILED);
	assert_int_equal(job.exit_code, EXIT_RUN_FAILED);
	assert_string_equal(job.reason, "its worker was lost");
}

/* What a person may do, written down independently: a column for each act; `x` it is done, `=` it is so already, `-` it is
 * refused with the reason. */
static const char *const may[JOB_STATE_COUNT] = {
	/* cancel stop abort resume retry skip archive */
	[JOB_NONE] = "-------",     [JOB_PENDING] = "xx-==x-",    [JOB_SCHEDULED] = "xx-==x-",
	[JOB_QUEUED] = "xx-==x-",   [JOB_EXECUTING] = "xxx==x-",  [JOB_STOPPING] = "x=xx-x-",
	[JOB_STOPPED] = "x=-x-x-",  [JOB_FAILING] = "x-x----",    [JOB_FAILED] = "----xxx",
	[JOB_ABORTING] = "x-=----", [JOB_ABORTED] = "--=-xxx",    [JOB_EXECUTED] = "x-----x",
	[JOB_DONE] = "------=",     [JOB_CANCELLING] = "=------", [JOB_CANCELLED] = "=-----x",
};

/* One step, in that state as if it had come there. */
static struct job in_state(enum job_state state)
{
	struct job job = {.id = {{1}}, .state = state, .attempt = 1, .worker = {{2}}};

	job.due_us = state == JOB_SCHEDULED ? 5 : 0;
	return job;
}

static void act(struct job *job, enum job_action act, struct buffer *room)
{
	switch (act) {
	case JOB_ACTION_CANCEL:
		job_cancel(job, "cancelled", 9);
		break;
	case JOB_ACTION_STOP:
		job_stop(job);
		break;
	case JOB_ACTION_ABORT:
		job_abort(job);
		break;
	case JOB_ACTION_RESUME:
		job_resume(job);
		break;
	case JOB_ACTION_RETRY:
		job_retry(job);
		break;
	case JOB_ACTION_SKIP:
		(void)job_skip(job, 0, 9, room);
		break;
	case JOB_ACTION_ARCHIVE:
		job_archive(job);
		break;
	case JOB_ACTION_COUNT:
		fail();
	}
}

static void every_act_in_every_state_is_done_or_is_so_or_is_refused(void **state)
{
	struct buffer room;

	(void)state;
	buffer_init(&room, STEP_RESULTS_SIZE_MAX);
	for (int s = JOB_NONE; s < JOB_STATE_COUNT; s++)
		for (int a = 0; a < JOB_ACTION_COUNT; a++) {
			const char *why = job_action_check((enum job_action)a, (enum job_state)s);
			struct job job = in_state((enum job_state)s);

			assert_int_equal(!why ? 'x' : !why[0] ? '=' : '-', may[s][a]);
			if (!why)
				act(&job, (enum job_action)a,
				    &room); /* each move is in the table */
		}
	buffer_fini(&room);
}

static void what_waited_for_its_time_does_so_again_after_a_stop(void **state)
{
	struct job job = in_state(JOB_SCHEDULED);

	(void)state;
	job_stop(&job);
	assert_int_equal(job.state, JOB_STOPPED);
	job_resume(&job);
	assert_int_equal(job.state, JOB_SCHEDULED);
	job_mark_due(&job);
	assert_int_equal(job.state, JOB_QUEUED);
}

static void who_resumes_a_job_between_two_tries_has_waited_long_enough(void **state)
{
	struct job job = in_state(JOB_SCHEDULED);

	(void)state;
	job.failed_tries = 1;
	job_stop(&job);
	job_resume(&job);
	assert_int_equal(job.state, JOB_QUEUED);
	assert_int_equal(job.due_us, 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_table_of_moves_is_walked_whole),
		cmocka_unit_test(a_state_is_ended_or_held_or_neither_and_never_both),
		cmocka_unit_test(every_state_leads_to_an_end),
		cmocka_unit_test(every_assignment_is_a_new_attempt),
		cmocka_unit_test(a_good_end_archives_itself_and_a_bad_one_stays),
		cmocka_unit_test(a_cancel_ends_what_waits_and_asks_what_runs),
		cmocka_unit_test(a_failure_without_a_result_says_why),
		cmocka_unit_test(every_act_in_every_state_is_done_or_is_so_or_is_refused),
		cmocka_unit_test(what_waited_for_its_time_does_so_again_after_a_stop),
		cmocka_unit_test(who_resumes_a_job_between_two_tries_has_waited_long_enough),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
