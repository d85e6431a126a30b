/* Jobs whose victims do not exit within their kill_after. */
#include "test/unit/sched/director_queue.h"

#define KILL_AFTER_MS (3 * SECOND_MS)

struct scene {
	struct world *w;
	const struct job_entry *other, *job;
};

/* The job has preempted on w0, where nothing exits, and `other` has w1. */
static struct scene preempt_on_mute_worker(void **state)
{
	struct world *w = world_with_workers(state, 2, 1);
	const struct job_entry *victim = SUBMIT(ALICE, .preemptible = true, .constraints = ON_W0,
						.kill_after_ms = KILL_AFTER_MS);
	const struct job_entry *other = SUBMIT(ALICE, .timeout_ms = HOUR_MS, .constraints = ON_W1);

	w->worker[0].mute = true;
	const struct job_entry *job = SUBMIT(BOB, .timeout_ms = MINUTE_MS, .priority = 50);

	assert_int_equal(victim->state, JOB_ABORTING);
	return (struct scene){w, other, job};
}

static void expect_on_worker(const struct world *w, const struct job_entry *job, int worker)
{
	assert_int_equal(job->state, JOB_EXECUTING);
	assert_true(id_equal(job->worker_id, w->worker[worker].id));
}

static void job_takes_a_free_worker_after_kill_after(void **state)
{
	const struct scene s = preempt_on_mute_worker(state);

	report_exit(s.w, s.other, 0);
	advance(s.w, (KILL_AFTER_MS - 100) * 1000);
	assert_int_equal(s.job->state, JOB_QUEUED);
	advance(s.w, SECOND / 5);
	expect_on_worker(s.w, s.job, 1);
}

static void job_goes_before_later_ones_when_a_worker_comes_free(void **state)
{
	const struct scene s = preempt_on_mute_worker(state);
	struct world *w = s.w;
	const struct job_entry *later = SUBMIT(CAROL, .timeout_ms = MINUTE_MS, .priority = 50);

	advance(w, 2 * KILL_AFTER_MS * 1000);
	report_exit(w, s.other, 0);
	expect_on_worker(w, s.job, 1);
	assert_int_equal(later->state, JOB_QUEUED);
}

static void job_leaves_a_free_worker_to_a_higher_priority(void **state)
{
	const struct scene s = preempt_on_mute_worker(state);
	struct world *w = s.w;
	const struct job_entry *urgent = SUBMIT(CAROL, .timeout_ms = MINUTE_MS, .priority = 90);

	advance(w, 2 * KILL_AFTER_MS * 1000);
	report_exit(w, s.other, 0);
	expect_on_worker(w, urgent, 1);
	assert_int_equal(s.job->state, JOB_QUEUED);
}

static void job_stops_no_second_victim(void **state)
{
	const struct scene s = preempt_on_mute_worker(state);
	struct world *w = s.w;
	const struct job_entry *next = SUBMIT(CAROL, .preemptible = true);

	report_exit(w, s.other, 0);
	advance(w, 2 * KILL_AFTER_MS * 1000);
	expect_on_worker(w, next, 1);
	report_exit(w, next, 0);
	expect_on_worker(w, s.job, 1);
}

static void multi_node_job_replaces_the_worker_of_an_overdue_victim(void **state)
{
	struct world *w = world_with_workers(state, 3, 1);

	SUBMIT(ALICE, .preemptible = true, .constraints = ON_W0, .kill_after_ms = KILL_AFTER_MS);
	const struct job_entry *other = SUBMIT(ALICE, .constraints = ON_W1);

	w->worker[0].mute = true;
	const struct job_entry *job = SUBMIT(BOB, .timeout_ms = MINUTE_MS, .nodes = 2);

	report_exit(w, other, 0);
	assert_int_equal(job->state, JOB_QUEUED);
	advance(w, (KILL_AFTER_MS + 100) * 1000);
	assert_int_equal(job->state, JOB_EXECUTING);
}

/* Jobs avoid w1, which has a GPU. The victim on w0 never exits. */
static struct world *world_with_worse_worker(void **state, uint64_t victim_timeout_ms)
{
	struct world *w = world_with_workers(state, 1, 1);

	w->worker[1].capacity.named =
		(struct resource_set){.items = {{.name = RESOURCE_GPU, .count = 1}}, .count = 1};
	add_worker(w, 1, 1, 1);
	const struct job_entry *victim =
		SUBMIT(ALICE, .preemptible = true, .constraints = ON_W0,
		       .kill_after_ms = KILL_AFTER_MS, .timeout_ms = victim_timeout_ms);

	fake_report(w, &w->worker[0], job_entry_attempt(victim), REPORT_STARTED, 0);
	world_pump(w);
	w->worker[0].mute = true;
	return w;
}

static void jobs_take_a_worse_worker_once_the_victim_is_overdue(void **state)
{
	struct world *w = world_with_worse_worker(state, 0);
	const struct job_entry *job = SUBMIT(BOB, .timeout_ms = MINUTE_MS);

	assert_int_equal(job->state, JOB_QUEUED);
	advance(w, (KILL_AFTER_MS + 100) * 1000);
	expect_on_worker(w, job, 1);
	report_exit(w, job, 0);
	expect_on_worker(w, SUBMIT(BOB, .timeout_ms = MINUTE_MS), 1);
}

static void kill_after_counts_from_the_timeout_of_a_victim(void **state)
{
	struct world *w = world_with_worse_worker(state, 5 * SECOND_MS);

	advance(w, 6 * SECOND);
	const struct job_entry *job = SUBMIT(BOB, .timeout_ms = MINUTE_MS);

	advance(w, 2 * SECOND - SECOND / 10);
	assert_int_equal(job->state, JOB_QUEUED);
	advance(w, SECOND / 5);
	expect_on_worker(w, job, 1);
}

static void new_director_does_not_wait_again(void **state)
{
	const struct scene s = preempt_on_mute_worker(state);
	struct world *w = s.w;
	const struct id id = s.job->id, other = s.other->id;

	advance(w, KILL_AFTER_MS * 1000);
	world_fail_over(w);
	world_connect(w, 0);
	world_connect(w, 1);
	advance(w, SECOND);
	assert_true(says(why(w, find_job(w, id)), "it starts once preemptible jobs have exited"));
	report_exit(w, find_job(w, other), 0);
	expect_on_worker(w, find_job(w, id), 1);
}

/* It is not preempted, because its step is being stopped, so no kill_after begins. */
static void victim_in_a_timed_out_step_causes_no_stream_of_plans(void **state)
{
	struct world *w = world_with_workers(state, 1, 1);
	const struct job_step steps[] = {{.name = "a", .command = COMMAND, .timeout_ms = SECOND_MS},
					 {.name = "b", .command = COMMAND, .timeout_ms = HOUR_MS}};
	AUTO_BUFFER encoded = BUFFER_INIT(FRAME_MAX);

	assert_int_equal(job_steps_encode(steps, 2, &encoded), OK);
	const struct job_entry *victim = SUBMIT(ALICE, .steps = buffer_bytes(&encoded),
						.preemptible = true, .kill_after_ms = 1);

	fake_report(w, &w->worker[0], job_entry_attempt(victim), REPORT_STARTED, 0);
	world_pump(w);
	w->worker[0].mute = true;
	advance(w, 2 * SECOND);
	assert_int_equal(SUBMIT(BOB, .timeout_ms = MINUTE_MS)->state, JOB_QUEUED);
	assert_int_equal(victim->state, JOB_EXECUTING);
	const struct fair_queue *queue = &w->director[w->leader]->jobs.fair_queue;
	const uint64_t plans = queue->plan_serial;

	for (int i = 0; i < 100; i++)
		advance(w, SECOND / 100);
	assert_in_range(queue->plan_serial - plans, 0, 2);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		trace_test(job_takes_a_free_worker_after_kill_after),
		trace_test(job_goes_before_later_ones_when_a_worker_comes_free),
		trace_test(job_leaves_a_free_worker_to_a_higher_priority),
		trace_test(job_stops_no_second_victim),
		trace_test(multi_node_job_replaces_the_worker_of_an_overdue_victim),
		trace_test(jobs_take_a_worse_worker_once_the_victim_is_overdue),
		trace_test(kill_after_counts_from_the_timeout_of_a_victim),
		trace_test(new_director_does_not_wait_again),
		trace_test(victim_in_a_timed_out_step_causes_no_stream_of_plans),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
