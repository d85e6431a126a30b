/* How a job has ended is stored, and does not follow from the text of its reason. */
#include "sched/shared/job/cause_rules.h"
#include "sched/shared/job/records/codec.h"
#include "sched/shared/job/spec/dependency.h"
#include "test/unit/sched/director_queue.h"

static struct job stored(const struct world *w, struct id id)
{
	struct job job;

	assert_true(job_record_read(w->kv, id, &job));
	return job;
}

static enum end_cause stored_cause(const struct world *w, struct id id)
{
	const struct job job = stored(w, id);

	return job_end_cause(&job);
}

static void archiving_keeps(struct world *w, struct id id, enum end_cause cause)
{
	assert_int_equal(stored_cause(w, id), cause);
	act_good(w, id, JOB_ACTION_ARCHIVE, "");
	assert_int_equal(stored(w, id).state, JOB_DONE);
	assert_int_equal(stored_cause(w, id), cause);
}

static void report_end(struct world *w, const struct job_entry *job, int32_t code,
		       enum end_reason reason, const char *text)
{
	struct attempt_report report = {.node = w->worker[0].id,
					.attempt = job_entry_attempt(job),
					.kind = REPORT_ENDED,
					.code = code,
					.signal = code > 128 ? code - 128 : 0,
					.end_reason = reason};
	struct buffer body = BUFFER_INIT(FRAME_MAX);

	snprintf(report.reason, sizeof(report.reason), "%s", text);
	fake_find(&w->worker[0], report.attempt)->state = HELD_ENDED;
	fake_say(w, &w->worker[0], FRAME_REPORT, attempt_report_encode(&report, &body), &body);
	world_pump(w);
}

static struct world *world_with_worker(void **state)
{
	struct world *w = *state = world_open(100);

	memset(&trace, 0, sizeof(trace));
	add_worker(w, 0, 4, 4);
	return w;
}

static void job_cancelled_by_its_prerequisite_stays_cancelled(void **state)
{
	struct world *w = world_with_worker(state);
	const struct job_entry *first = SUBMIT(ALICE, .name = "first");
	struct job_dependency dependency = {.condition = DEPENDENCY_SUCCEEDED};
	AUTO_BUFFER encoded = BUFFER_INIT(JOB_TEXT_MAX);

	id_format(first->id, dependency.job);
	assert_int_equal(dependencies_encode(&dependency, 1, &encoded), OK);
	const struct id second = SUBMIT(ALICE, .dependencies = buffer_bytes(&encoded))->id;

	report_exit(w, first, 1);
	advance(w, SECOND);
	assert_int_equal(stored(w, second).end_reason, END_REASON_UNMET_DEPENDENCY);
	archiving_keeps(w, second, END_CAUSE_CANCELLED);
	archiving_keeps(w, first->id, END_CAUSE_EXIT_CODE);
}

static void aborted_job_with_two_tasks_stays_aborted(void **state)
{
	struct world *w = world_with_worker(state);
	const struct id id = SUBMIT(ALICE, .nodes = 1, .tasks_per_node = 2)->id;

	act_good(w, id, JOB_ACTION_ABORT, "");
	advance(w, 2 * SECOND);
	archiving_keeps(w, id, END_CAUSE_ABORTED);
}

static void any_reason_may_come_without_a_text(void **state)
{
	for (enum end_reason reason = END_REASON_NONE; reason <= END_REASON_COUNT; reason++) {
		if (reason != END_REASON_NONE)
			world_close(*state);
		struct world *w = world_with_worker(state);
		const struct job_entry *job = SUBMIT(ALICE, .name = "terse");

		add_worker(w, 1, 4, 4);
		report_end(w, job, CODE_LOST, reason, "");
		assert_true(job->state == JOB_FAILED || job->attempt == 2);
		assert_false(end_reason_is_unmet_dependency(stored(w, job->id).end_reason));
	}
}

/* As when a script passes on the code of a program that was killed. */
static void code_of_a_loss_is_no_loss_for_another_reason(void **state)
{
	assert_int_equal(cause_of_failure(END_REASON_OUTPUT_LOST, CODE_LOST, 0), ATTEMPT_EXIT_CODE);
	assert_int_equal(cause_of_failure(END_REASON_NO_RESULT, CODE_LOST, 0), ATTEMPT_LOST);
	(void)state;
}

static void steps_outlast_a_leave_that_is_refused(void **state)
{
	struct world *w = world_with_worker(state);
	const struct job_entry *job = find_job(w, three_steps(w, ON_LOST_RESTART));

	report_exit(w, job, 0);
	report_end(w, job, 143, END_REASON_LEFT, "its worker is drained");
	assert_int_equal(stored(w, job->id).attempt, 2);
	assert_int_equal(stored(w, job->id).step, 1);
	assert_int_equal(stored(w, job->id).losses.count, 0);
}

static void reworded_timeout_is_a_timeout(void **state)
{
	struct world *w = world_with_worker(state);
	const struct job_entry *job = SUBMIT(ALICE, .name = "slow");

	report_end(w, job, 143, END_REASON_TIMEOUT, "it took too long");
	archiving_keeps(w, job->id, END_CAUSE_TIMEOUT);
}

/* Such as the last message of a tool. */
static void text_cannot_imitate_a_cause(void **state)
{
	static const char *const texts[] = {"timeout", "cancelled", "aborted",
					    "prerequisite job 1"};
	struct world *w = world_with_worker(state);

	for (size_t i = 0; i < sizeof(texts) / sizeof(*texts); i++) {
		const struct job_entry *job = SUBMIT(ALICE, .name = "odd");

		report_end(w, job, 2, END_REASON_OTHER, texts[i]);
		assert_int_equal(stored(w, job->id).end_reason, END_REASON_OTHER);
		archiving_keeps(w, job->id, END_CAUSE_EXIT_CODE);
	}
}

static void why_names_the_timeout_before_a_retry(void **state)
{
	const struct job_step step = {.retries = 1, .backoff_ms = 60000};
	struct world *w = world_with_worker(state);
	const struct job_entry *job =
		submitted(w, hand_in(w, (struct plan){.step = &step, .steps = 1}));

	report_end(w, job, 143, END_REASON_TIMEOUT, "timeout");
	assert_true(says(why(w, job), "try 1 of 2 ended with code 143 (timeout)"));
}

static void why_gives_the_exit_code_or_the_signal(void **state)
{
	struct world *w = world_with_worker(state);
	const struct job_entry *exits = SUBMIT(ALICE, .name = "exits");
	const struct job_entry *crashes = SUBMIT(ALICE, .name = "crashes");

	report_end(w, exits, 37, END_REASON_NONE, "");
	report_end(w, crashes, 139, END_REASON_NONE, "");
	assert_true(says(why(w, exits), "it has failed, exit code 37"));
	assert_true(says(why(w, crashes), "it has failed, killed by signal 11 (SIGSEGV)"));
	act_good(w, exits->id, JOB_ACTION_ARCHIVE, "");
	assert_true(says(why(w, exits), "exit code 37"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		trace_test(job_cancelled_by_its_prerequisite_stays_cancelled),
		trace_test(aborted_job_with_two_tasks_stays_aborted),
		trace_test(any_reason_may_come_without_a_text),
		cmocka_unit_test(code_of_a_loss_is_no_loss_for_another_reason),
		trace_test(steps_outlast_a_leave_that_is_refused),
		trace_test(reworded_timeout_is_a_timeout),
		trace_test(text_cannot_imitate_a_cause),
		trace_test(why_names_the_timeout_before_a_retry),
		trace_test(why_gives_the_exit_code_or_the_signal),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
