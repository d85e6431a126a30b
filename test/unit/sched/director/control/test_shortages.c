/* A job that its worker stops for a shortage is queued again, and fewer jobs start there. */
#include <signal.h>
#include <sys/param.h>

#include "sched/shared/job/end_cause.h"
#include "sched/shared/job/records/attempt_history.h"
#include "sched/shared/job/records/codec.h"
#include "test/unit/sched/director_queue.h"

#define SLOTS 8u

static struct job record_of(const struct world *w, struct id id)
{
	struct job job;

	assert_true(job_record_read(w->kv, id, &job));
	return job;
}

static void stop_for_shortage(struct world *w, const struct job_entry *job)
{
	struct fake *worker = &w->worker[0];
	const struct attempt_report report = {.node = worker->id,
					      .attempt = job_entry_attempt(job),
					      .kind = REPORT_ENDED,
					      .code = 128 + SIGKILL,
					      .signal = SIGKILL,
					      .end_reason = END_REASON_SHORTAGE,
					      .reason = "stopped: its worker ran out of memory",
					      .started_wall_us = w->wall_us,
					      .ended_wall_us = w->wall_us + SECOND};
	struct buffer body;

	assert_true(job_state_is_assigned(job->state));
	for (uint32_t i = 0; i < worker->count; i++)
		if (attempt_equal(worker->held[i].attempt, report.attempt))
			worker->held[i].state = HELD_ENDED;
	buffer_init(&body, FRAME_MAX);
	fake_say(w, worker, FRAME_REPORT, attempt_report_encode(&report, &body), &body);
	world_pump(w);
}

static const struct worker_entry *first_worker(const struct world *w)
{
	return worker_table_find(&w->director[w->leader]->workers, w->worker[0].id);
}

static void await_start(struct world *w, const struct job_entry *job)
{
	for (uint32_t s = 0; s < 2 * 3600 && job->state != JOB_EXECUTING; s++)
		advance(w, SECOND);
	assert_int_equal(job->state, JOB_EXECUTING);
}

static void stopped_job_waits_for_a_neighbour_and_keeps_its_retries(void **state)
{
	struct world *w = world_with_workers(state, 1, SLOTS);
	const struct job_entry *neighbour = SUBMIT(ALICE, .name = "neighbour");
	const struct job_entry *job = SUBMIT(ALICE, .name = "stopped");
	struct past_attempt attempt;

	stop_for_shortage(w, job);
	advance(w, 5 * SECOND);
	assert_int_equal(job->state, JOB_QUEUED);
	assert_true(
		says(why(w, job), "after a shortage of memory or disk, such jobs get only 1 of 8"));
	const struct job record = record_of(w, job->id);

	assert_int_equal(record.failed_tries + record.losses.count, 0);
	assert_true(attempt_history_last(record.history, &attempt));
	assert_int_equal(attempt.cause, ATTEMPT_SHORTAGE);
	report_exit(w, neighbour, 0);
	assert_int_equal(job->state, JOB_EXECUTING);
}

static void slots_return_in_time(void **state)
{
	struct world *w = world_with_workers(state, 1, SLOTS);
	const uint32_t expected[] = {1, 2, 4, 8};

	(void)SUBMIT(ALICE, .name = "neighbour");
	stop_for_shortage(w, SUBMIT(ALICE, .name = "stopped"));
	(void)SUBMIT(ALICE, .array = {.first = 1, .last = 16, .step = 1});
	advance(w, 5 * SECOND);
	for (size_t i = 0; i < sizeof(expected) / sizeof(*expected); i++) {
		assert_int_equal(first_worker(w)->used_slots, expected[i]);
		advance(w, 10 * SECOND);
	}
}

static void slots_return_once_the_owner_has_no_job_waiting(void **state)
{
	struct world *w = world_with_workers(state, 1, SLOTS);
	const struct job_entry *neighbour = SUBMIT(ALICE, .name = "neighbour");
	const struct job_entry *job = SUBMIT(ALICE, .name = "stopped");

	advance(w, 600 * (uint64_t)SECOND);
	stop_for_shortage(w, job);
	advance(w, 60 * SECOND);
	assert_non_null(first_worker(w)->slot_limit);
	report_exit(w, neighbour, 0);
	advance(w, 2 * SECOND);
	assert_int_equal(SUBMIT(ALICE, .name = "later")->state, JOB_EXECUTING);
	assert_null(first_worker(w)->slot_limit);
}

/* The job has run for so long that the limit's first rise is twenty minutes away. */
static const struct job_entry *crowd_worker(struct world *w, bool is_neighbour_preemptible)
{
	(void)SUBMIT(ALICE, .name = "neighbour", .preemptible = is_neighbour_preemptible);
	const struct job_entry *job = SUBMIT(ALICE, .name = "stopped");

	advance(w, 600 * (uint64_t)SECOND);
	stop_for_shortage(w, job);
	advance(w, 15 * SECOND);
	return job;
}

static void other_owners_get_the_remaining_slots(void **state)
{
	struct world *w = world_with_workers(state, 1, SLOTS);
	const struct job_entry *job = crowd_worker(w, false);

	(void)SUBMIT(ALICE, .array = {.first = 1, .last = 16, .step = 1});
	const struct job_entry *other = SUBMIT(BOB, .name = "other");

	assert_int_equal(other->state, JOB_EXECUTING);
	(void)SUBMIT(BOB, .array = {.first = 1, .last = 16, .step = 1});
	assert_int_equal(other->flow->submitter->owner->running.slots, SLOTS - 1);
	assert_int_equal(job->state, JOB_QUEUED);
}

static void one_stopped_job_does_not_delay_its_owners_other_jobs(void **state)
{
	struct world *w = world_with_workers(state, 1, SLOTS);
	const struct job_entry *job = crowd_worker(w, false);

	assert_int_equal(SUBMIT(ALICE, .name = "short")->state, JOB_EXECUTING);
	assert_int_equal(job->state, JOB_QUEUED);
}

static void two_stopped_jobs_delay_all_of_their_owners_but_exec(void **state)
{
	struct world *w = world_with_workers(state, 1, SLOTS);
	const struct job_entry *job = crowd_worker(w, false);

	stop_for_shortage(w, SUBMIT(ALICE, .name = "second"));
	assert_int_equal(SUBMIT(ALICE, .name = "third")->state, JOB_QUEUED);
	assert_int_equal(SUBMIT(ALICE, .is_exec = true)->state, JOB_EXECUTING);
	assert_int_equal(job->state, JOB_QUEUED);
}

static void later_jobs_of_others_do_not_keep_the_stopped_job_out(void **state)
{
	struct world *w = world_with_workers(state, 1, SLOTS);
	const struct job_entry *job = crowd_worker(w, false);
	const struct job_entry *neighbour = worker_jobs_first(first_worker(w));

	(void)SUBMIT(BOB, .array = {.first = 1, .last = 16, .step = 1});
	report_exit(w, neighbour, 0);
	assert_int_equal(job->state, JOB_EXECUTING);
}

static void stopped_job_preempts_the_neighbour_that_has_its_room(void **state)
{
	struct world *w = world_with_workers(state, 1, SLOTS);
	const struct job_entry *job = crowd_worker(w, true);

	assert_int_equal(job->state, JOB_EXECUTING);
	assert_int_equal(first_worker(w)->used_slots, 1);
}

static void two_owners_that_crowd_a_worker_share_one_limit(void **state)
{
	struct world *w = world_with_workers(state, 1, SLOTS);
	const struct worker_entry *worker = first_worker(w);

	(void)crowd_worker(w, false);
	(void)SUBMIT(ALICE, .array = {.first = 1, .last = 16, .step = 1});
	(void)SUBMIT(BOB, .array = {.first = 1, .last = 16, .step = 1});
	while (worker->used_slots > 2)
		stop_for_shortage(w, worker_jobs_first(worker));
	for (uint32_t i = 0; i < 8; i++) {
		report_exit(w, worker_jobs_first(worker), 0);
		assert_int_equal(worker->used_slots, 2);
	}
}

static void stops_of_other_owners_prolong_the_limit_only_for_an_hour(void **state)
{
	struct world *w = world_with_workers(state, 1, SLOTS);
	const struct job_entry *job = crowd_worker(w, false);

	for (uint32_t i = 0; i < 4; i++) {
		const struct job_entry *other = SUBMIT(BOB + i, .name = "other");

		advance(w, 1000 * (uint64_t)SECOND);
		assert_int_equal(job->state, JOB_QUEUED);
		stop_for_shortage(w, other);
	}
	assert_int_equal(job->state, JOB_EXECUTING);
}

static void limit_holds_for_an_array_and_ends_with_it(void **state)
{
	struct world *w = world_with_workers(state, 1, SLOTS);
	const struct id array = SUBMIT(ALICE, .array = {.first = 1, .last = 16, .step = 1})->id;
	const struct worker_entry *worker = first_worker(w);

	for (uint32_t running = SLOTS; running > 2; running--) {
		assert_int_equal(worker->used_slots, running);
		stop_for_shortage(w, worker_jobs_first(worker));
	}
	for (uint32_t left = 16; left > 0; left--) {
		assert_int_equal(worker->used_slots, MIN(left, 2));
		report_exit(w, worker_jobs_first(worker), 0);
	}
	advance(w, 2 * SECOND);
	assert_int_equal(record_of(w, array).state, JOB_DONE);
	assert_null(worker->slot_limit);
}

static void job_that_must_not_be_repeated_fails_as_the_workers_error(void **state)
{
	struct world *w = world_with_workers(state, 1, SLOTS);
	const struct job_entry *job = SUBMIT(ALICE, .on_lost = ON_LOST_FAIL);

	stop_for_shortage(w, job);
	const struct job record = record_of(w, job->id);

	assert_int_equal(record.state, JOB_FAILED);
	assert_int_equal(job_end_cause(&record), END_CAUSE_WORKER);
}

static uint32_t count_stops_until_failure(struct world *w, const struct job_entry *job)
{
	uint32_t count = 0;

	while (job->state != JOB_FAILED && count <= SHORTAGES_MAX) {
		await_start(w, job);
		stop_for_shortage(w, job);
		count++;
	}
	return count;
}

static void job_outlasts_hours_beside_a_neighbour_but_not_for_ever(void **state)
{
	struct world *w = world_with_workers(state, 1, SLOTS);
	const uint64_t start_us = w->now_us;

	(void)SUBMIT(ALICE, .name = "neighbour");
	assert_int_equal(count_stops_until_failure(w, SUBMIT(ALICE, .name = "stopped")),
			 SHORTAGES_MAX);
	assert_true(w->now_us - start_us > 9 * HOUR_MS * 1000);
}

static void lone_job_waits_at_once_and_costs_no_slots(void **state)
{
	struct world *w = world_with_workers(state, 1, SLOTS);
	const struct job_entry *job = SUBMIT(ALICE, .name = "stopped");

	stop_for_shortage(w, job);
	advance(w, 5 * SECOND);
	assert_int_equal(job->state, JOB_SCHEDULED);
	assert_true(says(why(w, job), "after stop 1 for a shortage (stopped: its worker ran out"));
	assert_null(first_worker(w)->slot_limit);
}

static void lone_job_outlasts_an_hour_of_another_program_but_not_for_ever(void **state)
{
	struct world *w = world_with_workers(state, 1, SLOTS);
	const uint64_t start_us = w->now_us;

	assert_int_equal(count_stops_until_failure(w, SUBMIT(ALICE, .name = "stopped")),
			 LONE_SHORTAGES_MAX);
	assert_true(w->now_us - start_us > HOUR_MS * 1000);
}

static void job_that_needs_every_slot_starts_again(void **state)
{
	struct world *w = world_with_workers(state, 1, SLOTS);
	const struct job_entry *job = SUBMIT(ALICE, .nodes = 1, .tasks_per_node = SLOTS);

	stop_for_shortage(w, job->next_step);
	advance(w, 60 * SECOND);
	assert_int_equal(record_of(w, job->id).state, JOB_EXECUTING);
	assert_int_equal(record_of(w, job->id).attempt, 2);
}

static void job_that_is_stopped_during_a_pull_pulls_again(void **state)
{
	struct world *w = empty_world(state);

	w->worker[0].can_hold = EXEC_CAPS_IMAGE;
	add_worker(w, 0, SLOTS, SLOTS);
	const struct job_entry *job =
		SUBMIT(ALICE, .exec_options.image.reference = "registry.test/app:1");

	assert_true(job->resolves_image);
	stop_for_shortage(w, job);
	await_start(w, job);
	assert_true(job->resolves_image);
	assert_int_equal(record_of(w, job->id).attempt, 2);
	assert_int_equal(record_of(w, job->id).failed_tries, 0);
}

static void stop_is_a_plain_failure_below_the_level(void **state)
{
	struct world *w = *state = world_open(100);
	struct past_attempt attempt;

	world_lead(w, 0);
	add_worker(w, 0, SLOTS, SLOTS);
	(void)SUBMIT(ALICE, .name = "neighbour");
	const struct job_entry *job = SUBMIT(ALICE, .name = "stopped");

	stop_for_shortage(w, job);
	const struct job record = record_of(w, job->id);

	assert_int_equal(record.state, JOB_FAILED);
	assert_int_equal(record.end_reason, END_REASON_OTHER);
	assert_int_equal(record.shortages.count, 0);
	assert_true(attempt_history_last(record.history, &attempt));
	assert_int_equal(attempt.cause, ATTEMPT_SIGNAL);
}

static void multi_node_job_restarts_even_if_another_task_fails_first(void **state)
{
	struct world *w = world_with_workers(state, 2, SLOTS);
	const struct job_entry *job = SUBMIT(ALICE, .nodes = 2);
	const struct job_entry *stopped = worker_jobs_first(first_worker(w));

	mute_workers(w);
	report_exit(w, stopped == job->next_step ? stopped->next_step : job->next_step, 1);
	stop_for_shortage(w, stopped);
	assert_int_equal(record_of(w, job->id).state, JOB_EXECUTING);
	assert_int_equal(record_of(w, job->id).attempt, 2);
}

static void multi_node_job_waits_and_counts_one_stop_for_all_tasks(void **state)
{
	struct world *w = world_with_workers(state, 1, SLOTS);
	const struct job_entry *job = SUBMIT(ALICE, .nodes = 1, .tasks_per_node = 3);
	const uint32_t attempt = record_of(w, job->id).attempt;

	mute_workers(w);
	for (uint32_t stops = 1; stops <= 3; stops++) {
		await_start(w, job);
		while (worker_jobs_first(first_worker(w)) &&
		       record_of(w, job->id).attempt < attempt + stops)
			stop_for_shortage(w, worker_jobs_first(first_worker(w)));
		assert_int_equal(record_of(w, job->id).shortages.count, stops);
	}
	assert_int_equal(record_of(w, job->id).state, JOB_SCHEDULED);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		trace_test(stopped_job_waits_for_a_neighbour_and_keeps_its_retries),
		trace_test(slots_return_in_time),
		trace_test(other_owners_get_the_remaining_slots),
		trace_test(one_stopped_job_does_not_delay_its_owners_other_jobs),
		trace_test(two_stopped_jobs_delay_all_of_their_owners_but_exec),
		trace_test(later_jobs_of_others_do_not_keep_the_stopped_job_out),
		trace_test(stopped_job_preempts_the_neighbour_that_has_its_room),
		trace_test(two_owners_that_crowd_a_worker_share_one_limit),
		trace_test(stops_of_other_owners_prolong_the_limit_only_for_an_hour),
		trace_test(limit_holds_for_an_array_and_ends_with_it),
		trace_test(job_that_must_not_be_repeated_fails_as_the_workers_error),
		trace_test(job_outlasts_hours_beside_a_neighbour_but_not_for_ever),
		trace_test(lone_job_waits_at_once_and_costs_no_slots),
		trace_test(lone_job_outlasts_an_hour_of_another_program_but_not_for_ever),
		trace_test(slots_return_once_the_owner_has_no_job_waiting),
		trace_test(job_that_needs_every_slot_starts_again),
		trace_test(job_that_is_stopped_during_a_pull_pulls_again),
		trace_test(stop_is_a_plain_failure_below_the_level),
		trace_test(multi_node_job_restarts_even_if_another_task_fails_first),
		trace_test(multi_node_job_waits_and_counts_one_stop_for_all_tasks),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
