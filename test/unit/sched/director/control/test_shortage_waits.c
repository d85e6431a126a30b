/* A job that a shortage stops again and again is repeated rarely, until one of its neighbours ends. */
#include <signal.h>

#include "test/unit/sched/director_queue.h"

#define SLOTS 8u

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

/* Stops the job whenever it runs, as a worker stops a leak. Returns how often. */
static uint32_t leak_for(struct world *w, const struct job_entry *job, uint32_t seconds)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < seconds; i++) {
		if (job->state == JOB_EXECUTING) {
			stop_for_shortage(w, job);
			count++;
		}
		advance(w, SECOND);
	}
	return count;
}

static void leak_beside_a_steady_job_is_repeated_rarely(void **state)
{
	struct world *w = world_with_workers(state, 1, SLOTS);

	(void)SUBMIT(ALICE, .name = "steady");
	const struct job_entry *leak = SUBMIT(ALICE, .name = "leak");

	assert_int_equal(leak_for(w, leak, 300), 3);
	report_exit(w, SUBMIT(ALICE, .name = "later"), 0); /* it had no part in the shortage */
	assert_int_equal(leak_for(w, leak, 20), 0);
	assert_int_equal(leak_for(w, leak, 3280), 3);
}

static void job_starts_again_once_a_neighbour_has_ended(void **state)
{
	struct world *w = world_with_workers(state, 1, SLOTS);
	const struct job_entry *neighbour = SUBMIT(ALICE, .name = "neighbour");

	(void)SUBMIT(ALICE, .name = "steady");
	const struct job_entry *job = SUBMIT(ALICE, .name = "stopped");

	assert_int_equal(leak_for(w, job, 100), 3);
	assert_int_equal(job->state, JOB_SCHEDULED);
	report_exit(w, neighbour, 0);
	advance(w, 3 * SECOND);
	assert_int_equal(job->state, JOB_EXECUTING);
}

static void job_starts_again_on_an_idle_worker(void **state)
{
	struct world *w = world_with_workers(state, 1, SLOTS);

	(void)SUBMIT(ALICE, .name = "steady");
	const struct job_entry *job = SUBMIT(ALICE, .name = "stopped");

	assert_int_equal(leak_for(w, job, 100), 3);
	add_worker(w, 1, SLOTS, SLOTS);
	advance(w, 3 * SECOND);
	assert_int_equal(job->state, JOB_EXECUTING);
	assert_true(id_equal(job->worker->id, w->worker[1].id));
}

static void neighbours_that_end_quickly_do_not_use_up_its_stops(void **state)
{
	struct world *w = world_with_workers(state, 1, SLOTS);

	(void)SUBMIT(ALICE, .name = "steady");
	const struct job_entry *job = SUBMIT(ALICE, .name = "stopped");

	assert_int_equal(leak_for(w, job, 20), 2);
	for (uint32_t i = 0; i < 60 && job->state != JOB_EXECUTING; i++)
		advance(w, SECOND);
	const struct job_entry *neighbour = SUBMIT(BOB, .name = "short");

	stop_for_shortage(w, job);
	report_exit(w, neighbour, 0);
	advance(w, 8 * SECOND);
	assert_int_equal(job->state, JOB_SCHEDULED);
	advance(w, 4 * SECOND);
	assert_int_not_equal(job->state, JOB_SCHEDULED);
}

static void new_director_waits_only_for_the_least_delay(void **state)
{
	struct world *w = world_with_workers(state, 1, SLOTS);

	(void)SUBMIT(ALICE, .name = "steady");
	const struct job_entry *job = SUBMIT(ALICE, .name = "stopped");
	const struct id id = job->id;

	assert_int_equal(leak_for(w, job, 60), 3);
	world_fail_over(w);
	advance(w, 30 * SECOND);
	job = job_index_find(&w->director[w->leader]->jobs, id);
	assert_int_not_equal(job->state, JOB_SCHEDULED);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		trace_test(leak_beside_a_steady_job_is_repeated_rarely),
		trace_test(job_starts_again_once_a_neighbour_has_ended),
		trace_test(job_starts_again_on_an_idle_worker),
		trace_test(neighbours_that_end_quickly_do_not_use_up_its_stops),
		trace_test(new_director_waits_only_for_the_least_delay),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
