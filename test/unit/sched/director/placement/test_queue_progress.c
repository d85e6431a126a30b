/* Jobs that must start, or must not, whatever else waits. */
#define WORLD_WORKERS 100

#include "sched/director/control/queue/plan_request.h"
#include "test/unit/sched/director_queue.h"

static void no_job_is_preassigned_beside_an_exclusive_one(void **state)
{
	struct world *w = world_with_workers(state, 1, 2);

	w->brief = true;
	for (int i = 0; i < 2; i++)
		report_exit(w, SUBMIT(ALICE, .on_lost = ON_LOST_RESTART), 0);
	const struct job_entry *exclusive = SUBMIT(ALICE, .exclusive = true);

	assert_true(exclusive->worker->planned.state & WORKER_PREASSIGNS);
	assert_int_equal(SUBMIT(BOB, .on_lost = ON_LOST_RESTART)->state, JOB_QUEUED);
}

static void preassigned_job_takes_no_slot_of_a_job_that_awaits_a_preemption(void **state)
{
	struct world *w = world_with_workers(state, 2, 1);

	w->brief = true;
	report_exit(w, SUBMIT(ALICE, .constraints = ON_W0), 0);
	SUBMIT(ALICE, .preemptible = true, .constraints = ON_W1);
	w->worker[1].mute = true;
	assert_int_equal(SUBMIT(ALICE, .nodes = 2, .priority = 90)->state, JOB_QUEUED);
	assert_int_equal(w->ends, 1);
	assert_int_equal(SUBMIT(BOB, .on_lost = ON_LOST_RESTART)->state, JOB_QUEUED);
}

static void array_continues_when_an_element_is_cancelled_in_backoff(void **state)
{
	struct world *w = world_with_workers(state, 1, 2);
	const struct job_step step = {.command = COMMAND, .retries = 1, .backoff_ms = MINUTE_MS};
	AUTO_BUFFER encoded = BUFFER_INIT(JOB_TEXT_MAX);

	assert_int_equal(job_steps_encode(&step, 1, &encoded), OK);
	const struct id array =
		SUBMIT(ALICE, .steps = buffer_bytes(&encoded),
		       .array = {.first = 1, .last = 2, .step = 1, .max_parallel = 1})
			->id;
	const struct id first = job_array_element_id(array, 1);

	end_job(w, 0, first, 1);
	assert_int_equal(find_job(w, first)->state, JOB_SCHEDULED);
	assert_null(find_job(w, job_array_element_id(array, 2)));
	assert_int_equal(answer_of(w, cancel(w, first))->code, EXIT_OK);
	advance(w, SECOND);
	assert_non_null(find_job(w, job_array_element_id(array, 2)));
}

/* The array's next element can have the room of its running one. Each round uses five turns of the
 * rotation, so that one runs on either worker. */
static void expect_start_beside_limited_array(struct world *w, uint64_t timeout_ms)
{
	for (uint32_t round = 0; round < 4; round++) {
		const struct job_entry *earlier = SUBMIT(ALICE, .timeout_ms = timeout_ms);

		advance(w, 10 * SECOND);
		report_exit(w, earlier, 0);
		const struct id array =
			SUBMIT(ALICE, .timeout_ms = timeout_ms,
			       .array = {.first = 1, .last = 2, .step = 1, .max_parallel = 1})
				->id;

		advance(w, 9 * SECOND);
		const struct job_entry *longer = SUBMIT(BOB, .timeout_ms = 2 * timeout_ms);

		assert_int_equal(longer->state, JOB_EXECUTING);
		advance(w, SECOND);
		report_exit(w, find_job(w, job_array_element_id(array, 1)), 0);
		advance(w, 10 * SECOND);
		report_exit(w, find_job(w, job_array_element_id(array, 2)), 0);
		report_exit(w, longer, 0);
		report_exit(w, SUBMIT(CAROL, .timeout_ms = HOUR_MS), 0);
	}
}

static void job_that_waits_for_a_limit_keeps_no_other_worker_idle(void **state)
{
	expect_start_beside_limited_array(world_with_workers(state, 2, 1), HOUR_MS);
}

static void estimated_job_that_waits_for_a_limit_keeps_no_other_worker_idle(void **state)
{
	expect_start_beside_limited_array(world_with_workers(state, 2, 1), 0);
}

/* Both running elements end at once, and two more reserve for then. The earlier job has moved the
 * rotation on, so that the first worker is the idle one. */
static void expect_start_below_limited_array(struct world *w, uint64_t timeout_ms)
{
	const struct job_entry *earlier = SUBMIT(ALICE, .timeout_ms = timeout_ms);

	advance(w, 10 * SECOND);
	report_exit(w, earlier, 0);
	SUBMIT(ALICE, .priority = 90, .timeout_ms = timeout_ms,
	       .array = {.first = 1, .last = 4, .step = 1, .max_parallel = 2});
	advance(w, 9 * SECOND);
	const struct job_entry *lower = SUBMIT(BOB, .timeout_ms = 2 * HOUR_MS);

	assert_int_equal(lower->state, JOB_EXECUTING);
	assert_true(id_equal(lower->worker_id, w->worker[0].id));
}

static void second_job_that_waits_for_a_limit_keeps_no_other_worker_idle(void **state)
{
	expect_start_below_limited_array(world_with_workers(state, 3, 1), HOUR_MS);
}

static void second_estimated_job_that_waits_for_a_limit_keeps_no_other_worker_idle(void **state)
{
	expect_start_below_limited_array(world_with_workers(state, 3, 1), 0);
}

/* Its second step can run only on the worker of the first. */
static struct job_entry *job_paused_after_one_step(struct world *w)
{
	const struct job_step steps[] = {
		{.name = "first", .command = COMMAND},
		{.name = "second", .command = COMMAND, .pause_before = true},
	};
	AUTO_BUFFER encoded = BUFFER_INIT(JOB_TEXT_MAX);

	assert_int_equal(job_steps_encode(steps, 2, &encoded), OK);
	struct job_entry *job = SUBMIT(ALICE, .steps = buffer_bytes(&encoded));

	report_exit(w, job, 0);
	return job;
}

static void step_on_a_draining_worker_keeps_its_turn_within_a_limit(void **state)
{
	struct world *w = world_with_workers(state, 2, 2);
	const struct job_entry *pinned = job_paused_after_one_step(w);

	assert_int_equal(set_group(w, GROUP_ALL, POLICY_ROUND_ROBIN, "", 1)->code, EXIT_OK);
	assert_int_equal(decide(w, "drain", "w0")->code, EXIT_OK);
	const struct job_entry *running = SUBMIT(ALICE, .timeout_ms = HOUR_MS);

	act_good(w, pinned->id, JOB_ACTION_RESUME, "");
	SUBMIT(ALICE, .timeout_ms = HOUR_MS);
	assert_true(pinned->pinned);
	report_exit(w, running, 0);
	assert_int_equal(pinned->state, JOB_EXECUTING);
}

/* The step waits for the job on its worker, and then needs the only place within its owner's limit. */
static void step_on_a_draining_worker_gets_a_reservation(void **state)
{
	struct world *w = world_with_workers(state, 2, 4);
	const struct job_entry *pinned = job_paused_after_one_step(w);
	const struct job_entry *running =
		SUBMIT(BOB, .constraints = ON_W0, .timeout_ms = MINUTE_MS);

	set_limit(w, "1000", LIMIT_RUNNING, 1);
	assert_int_equal(decide(w, "drain", "w0")->code, EXIT_OK);
	act_good(w, pinned->id, JOB_ACTION_RESUME, "");
	assert_true(says(why(w, pinned), "it holds a reservation; expected to start by"));
	assert_int_equal(SUBMIT(ALICE, .timeout_ms = HOUR_MS)->state, JOB_QUEUED);
	report_exit(w, running, 0);
	assert_int_equal(pinned->state, JOB_EXECUTING);
}

static void step_on_a_draining_worker_preempts(void **state)
{
	struct world *w = world_with_workers(state, 1, 4);
	const struct job_entry *pinned = job_paused_after_one_step(w);

	for (int i = 0; i < 2; i++)
		SUBMIT(BOB, .preemptible = true);
	assert_int_equal(decide(w, "drain", "w0")->code, EXIT_OK);
	act_good(w, pinned->id, JOB_ACTION_RESUME, "");
	advance(w, SECOND);
	assert_int_equal(pinned->state, JOB_EXECUTING);
}

static void waiting_exec_keeps_no_job_from_preempting(void **state)
{
	struct world *w = world_with_workers(state, 1, 1);
	const struct job_entry *victim = SUBMIT(ALICE, .preemptible = true);
	const struct job_entry *exec = SUBMIT(BOB, .is_exec = true, .priority = JOB_PRIORITY_MAX);

	assert_int_equal(victim->state, JOB_EXECUTING);
	const struct job_entry *job = SUBMIT(BOB, .timeout_ms = MINUTE_MS);

	advance(w, SECOND);
	assert_int_equal(job->state, JOB_EXECUTING);
	report_exit(w, job, 0);
	assert_int_equal(exec->state, JOB_EXECUTING);
}

/* In an hour, an urgent job takes three of the four cores. Two are free until then. */
static void estimates_pass_no_reservation_of_a_higher_priority(void **state)
{
	struct world *w = world_with_workers(state, 1, 4);

	report_exit(w, SUBMIT(BOB, .reserved_cpu_percent = 100), 0);
	SUBMIT(ALICE, .reserved_cpu_percent = 200, .timeout_ms = HOUR_MS);
	SUBMIT(ALICE, .reserved_cpu_percent = 300, .timeout_ms = HOUR_MS, .priority = 90);
	assert_int_equal(SUBMIT(BOB, .reserved_cpu_percent = 200)->state, JOB_QUEUED);
	assert_int_equal(SUBMIT(BOB, .reserved_cpu_percent = 100)->state, JOB_EXECUTING);
	assert_int_equal(SUBMIT(BOB, .reserved_cpu_percent = 100)->state, JOB_QUEUED);
	assert_int_equal(SUBMIT(BOB, .reserved_cpu_percent = 100, .priority = 90)->state,
			 JOB_EXECUTING);
}

/* The job would be the second of three, but it is the cores that are kept. */
static void why_names_the_limit_within_which_room_is_kept(void **state)
{
	struct world *w = world_with_workers(state, 1, 16);

	set_limit(w, "1000", LIMIT_RUNNING, 3);
	set_limit(w, "1000", LIMIT_CPU, 1000);
	SUBMIT(ALICE, .reserved_cpu_percent = 100, .timeout_ms = MINUTE_MS);
	SUBMIT(ALICE, .reserved_cpu_percent = 1000, .timeout_ms = HOUR_MS);
	const struct job_entry *job =
		SUBMIT(ALICE, .reserved_cpu_percent = 100, .timeout_ms = DAY_MS);

	assert_true(says(why(w, job), "has the limit cpu=10, with 1 in use; keeping room for job"));
}

/* Each has a constraint of its own, so the planner learns nothing from one about the next. They need
 * a worker that is unreachable. If it did not exist, plans would leave them out. */
static void submit_jobs_that_never_fit(struct world *w, uint32_t count)
{
	world_cut(w, 0);
	w->director[w->leader]->config.jobs_max = JOBS_MAX;
	for (uint32_t i = 0; i < count; i++) {
		char text[32];
		const char *const constraint = text;
		AUTO_BUFFER encoded = BUFFER_INIT(JOB_TEXT_MAX);

		snprintf(text, sizeof(text), "rack!=%u", i);
		assert_int_equal(string_array_encode(&constraint, 1, &encoded), OK);
		SUBMIT(ALICE, .nodes = WORKERS, .constraints = buffer_bytes(&encoded));
	}
}

static void one_owner_cannot_use_up_the_work_of_a_plan(void **state)
{
	struct world *w = world_with_workers(state, WORKERS, 1);

	submit_jobs_that_never_fit(w, 12000);
	const struct job_entry *job = SUBMIT(BOB, .timeout_ms = MINUTE_MS);

	for (int i = 0; i < 15 && job->state == JOB_QUEUED; i++)
		advance(w, SECOND);
	assert_int_equal(job->state, JOB_EXECUTING);
}

static void one_owner_cannot_use_up_the_checks_of_constraints(void **state)
{
	struct world *w = world_with_workers(state, WORKERS, 1);
	struct director *d = w->director[w->leader];
	struct snapshot snapshot;

	submit_jobs_that_never_fit(w, 6000);
	SUBMIT(BOB, .nodes = WORKERS);
	d->workers.version++; /* as when a worker joins */
	const struct plan_request request = plan_request_of(d);

	snapshot_take(&snapshot, &request);
	assert_true(snapshot.lacks_flows);
	assert_int_equal(snapshot.submitter_count, 2);
	assert_int_equal(snapshot.submitters[1].flow_count, 1);
	snapshot_fini(&snapshot);
}

static uint8_t ask_for_plan(struct world *w)
{
	return PLAN(BOB, 0)->code;
}

static void explanations_take_a_bounded_share_of_the_time(void **state)
{
	struct world *w = world_with_workers(state, WORKERS, 1);
	uint32_t answered = 0;

	submit_jobs_that_never_fit(w, 1000);
	while (answered < 100 && ask_for_plan(w) == EXIT_OK)
		answered++;
	assert_in_range(answered, 2, 99);
	assert_int_equal(ask_for_plan(w), EXIT_NO_DIRECTOR);
	advance(w, SECOND);
	assert_int_equal(ask_for_plan(w), EXIT_OK);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		trace_test(no_job_is_preassigned_beside_an_exclusive_one),
		trace_test(preassigned_job_takes_no_slot_of_a_job_that_awaits_a_preemption),
		trace_test(array_continues_when_an_element_is_cancelled_in_backoff),
		trace_test(step_on_a_draining_worker_keeps_its_turn_within_a_limit),
		trace_test(step_on_a_draining_worker_gets_a_reservation),
		trace_test(step_on_a_draining_worker_preempts),
		trace_test(waiting_exec_keeps_no_job_from_preempting),
		trace_test(estimates_pass_no_reservation_of_a_higher_priority),
		trace_test(why_names_the_limit_within_which_room_is_kept),
		trace_test(one_owner_cannot_use_up_the_work_of_a_plan),
		trace_test(one_owner_cannot_use_up_the_checks_of_constraints),
		trace_test(explanations_take_a_bounded_share_of_the_time),
		trace_test(job_that_waits_for_a_limit_keeps_no_other_worker_idle),
		trace_test(estimated_job_that_waits_for_a_limit_keeps_no_other_worker_idle),
		trace_test(second_job_that_waits_for_a_limit_keeps_no_other_worker_idle),
		trace_test(second_estimated_job_that_waits_for_a_limit_keeps_no_other_worker_idle),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
