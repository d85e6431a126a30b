/* Whole workloads on four workers of four slots, of which some fail every job. */
#define WORLD_WORKERS 4

#include "sched/director/control/queue/wait_reason.h"
#include "sched/director/control/workers/failing_workers.h"
#include "sched/shared/auth/records.h"
#include "test/unit/sched/director_workloads.h"

enum { BROKEN = 3 };

static void fill_first_worker_with_older_jobs(void)
{
	start_workers(1);
	start((struct workload){.count = SLOTS, .separate = true, .run_us = 100 * HOUR});
	run_for(5 * SECOND);
}

static const char *why(struct id job)
{
	static char reason[REASON_TEXT_MAX];

	return wait_reason_queued(director(), job_index_find(&director()->jobs, job), reason);
}

static void expect_text(const char *text, const char *part)
{
	if (!strstr(text, part))
		fail_msg("`%s` lacks `%s`", text, part);
}

/* --- One broken worker of four --- */

static uint32_t losses_of(struct workload load, bool with_failover)
{
	close_cluster(NULL);
	open_cluster(NULL);
	start_workers(WORKERS);
	t.broken_for[BROKEN] = ALICE;
	load.count = 1000;
	start(load);
	run_until_ended(0, 500);
	if (with_failover)
		fail_over();
	run_until_ended(0, load.count);
	return t.failed[0];
}

static void retries_lose_nothing_and_others_little(void **state)
{
	static const uint64_t lengths_us[] = {MS, 3 * SECOND, 10 * MINUTE};

	(void)state;
	for (uint32_t i = 0; i < 3 * 4; i++) {
		const struct workload load = {.run_us = lengths_us[i / 4], .separate = i & 1};
		struct workload retried = load;

		retried.retries = 1;
		retried.backoff_ms = i % 3 ? 1000 : 0;
		assert_in_range(losses_of(load, i & 2), 3, 30);
		assert_int_equal(losses_of(retried, i & 2), 0);
	}
}

static void earlier_faulty_jobs_do_not_hide_it(void **state)
{
	(void)state;
	for (int i = 0; i < 8; i++) {
		close_cluster(NULL);
		open_cluster(NULL);
		start_workers(WORKERS);
		t.broken_for[BROKEN] = ALICE;
		t.failure_us = 15 * MS;
		start((struct workload){.count = 60,
					.separate = i & 1,
					.run_us = 5 * MS,
					.fails_everywhere = true});
		if (i & 2)
			run_for(90 * SECOND);
		start((struct workload){.count = 1000, .separate = i & 4, .run_us = 20 * SECOND});
		run_until_ended(1, 1000);
		assert_in_range(t.failed[1], 1, 30);
	}
}

static void array_of_three_days_loses_little(void **state)
{
	(void)state;
	assert_in_range(losses_of((struct workload){.run_us = HOUR}, true), 3, 30);
}

static void worker_breaks_while_jobs_are_preassigned(void **state)
{
	(void)state;
	start_workers(WORKERS);
	start((struct workload){.count = 1000, .run_us = 5 * MS});
	run_until_ended(0, 200);
	assert_true(t.most_preassigned > 0);
	t.broken_for[BROKEN] = ALICE;
	run_until_ended(0, 1000);
	assert_in_range(t.failed[0], 3, 30);
}

static void worker_breaks_long_after_the_others_started(void **state)
{
	(void)state;
	start_workers(WORKERS);
	start((struct workload){.count = 100, .run_us = HOUR, .retries = 1});
	run_for(30 * MINUTE);
	t.broken_for[BROKEN] = ALICE;
	for (struct run *run = t.runs; run < t.runs + RUNS_MAX; run++)
		if (run->worker == BROKEN) {
			run->code = 1;
			run->ends_us = t.w->now_us;
		}
	run_until_ended(0, 100);
	assert_int_equal(t.failed[0], 0);
}

static void two_broken_workers_lose_no_retry(void **state)
{
	(void)state;
	start_workers(WORKERS);
	t.broken_for[1] = t.broken_for[BROKEN] = ALICE;
	start((struct workload){
		.count = 200, .run_us = 5 * MINUTE, .retries = 1, .backoff_ms = 1000});
	run_until_ended(0, 200);
	assert_int_equal(t.failed[0], 0);
}

static void last_retries_stay_away_after_a_failover(void **state)
{
	(void)state;
	start_workers(WORKERS);
	t.broken_for[BROKEN] = ALICE;
	start((struct workload){.count = 16, .run_us = 3 * HOUR, .retries = 1});
	run_for(5 * MINUTE);
	fail_over();
	run_until_ended(0, 16);
	assert_int_equal(t.failed[0], 0);
}

static void multi_node_jobs_avoid_it(void **state)
{
	(void)state;
	start_workers(WORKERS);
	t.broken_for[BROKEN] = ALICE;
	start((struct workload){
		.count = 60, .separate = true, .nodes = 2, .run_us = 5 * SECOND, .retries = 1});
	run_for(10 * MINUTE);
	assert_int_equal(t.failed[0], 0);
	assert_int_equal(director()->jobs.active.count, 0);
	assert_in_range(t.starts[0][BROKEN], 3, 15);
}

static void first_task_does_not_hide_the_broken_node(void **state)
{
	(void)state;
	for (int i = 0; i < 2 * WORKERS; i++) {
		close_cluster(NULL);
		open_cluster(NULL);
		start_workers(WORKERS);
		t.broken_for[i / 2] = ALICE;
		start((struct workload){.count = 200,
					.separate = true,
					.nodes = 2,
					.run_us = 5 * SECOND,
					.first_task_launches = true});
		run_for(MINUTE);
		if (i % 2)
			fail_over();
		run_for(4 * MINUTE);
		assert_int_equal(director()->jobs.active.count, 0);
		assert_in_range(t.failed[0], 3, 15);
	}
}

static void successive_multi_node_jobs_find_the_healthy_workers(void **state)
{
	const struct workload job = {.count = 1,
				     .separate = true,
				     .nodes = 2,
				     .run_us = SECOND,
				     .first_task_launches = true};

	(void)state;
	start_workers(3);
	t.broken_for[1] = ALICE;
	for (int i = 0; i < 4; i++) {
		start(job);
		run_for(2 * SECOND);
	}
	assert_int_equal(t.failed[0], 1);
	assert_int_equal(t.failed[2] + t.failed[3], 0);
}

static void faulty_multi_node_jobs_pause_no_worker(void **state)
{
	char text[WORKER_ENTRY_REASON_MAX];

	(void)state;
	start_workers(2);
	start((struct workload){.count = 3,
				.separate = true,
				.nodes = 2,
				.run_us = 5 * MS,
				.first_task_launches = true,
				.fails_everywhere = true});
	for (int round = 0; round < 2; round++) {
		run_for(SECOND);
		assert_int_equal(t.failed[0], 3);
		for (uint32_t i = 0; i < director()->workers.count; i++)
			assert_false(failing_workers_describe(
				director(), director()->workers.entries[i], text));
		fail_over();
	}
}

static void worker_without_room_for_the_input_costs_no_job(void **state)
{
	(void)state;
	start_workers(WORKERS);
	t.broken_for[BROKEN] = ALICE;
	t.failure_us = 30 * SECOND;
	start((struct workload){.count = 24, .run_us = HOUR, .lacks_room = true});
	run_for(30 * MINUTE);
	assert_in_range(t.w->worker[BROKEN].count, 0, 1); /* its slots are free for others */
	run_for(2 * HOUR);
	assert_int_equal(t.succeeded[0], 24);
}

static void job_that_needs_the_worker_fails_at_its_fifth_refusal(void **state)
{
	(void)state;
	start_workers(2);
	t.broken_for[1] = ALICE;
	start((struct workload){
		.count = 1, .separate = true, .nodes = 2, .run_us = HOUR, .lacks_room = true});
	run_for(MINUTE);
	assert_int_equal(director_stats(director()).failed, 1);
	assert_int_equal(t.starts[0][1], 5);
}

static void job_waits_for_the_only_worker_with_room(void **state)
{
	const struct workload large = {
		.count = SLOTS + 1, .separate = true, .run_us = 5 * MINUTE, .lacks_room = true};

	(void)state;
	start_workers(1);
	start(large);
	t.broken_for[1] = t.broken_for[2] = t.broken_for[3] = ALICE;
	start_workers(WORKERS);
	run_for(11 * MINUTE);
	assert_int_equal(t.succeeded[0], large.count);
}

static void job_waits_for_a_drained_worker_with_room(void **state)
{
	(void)state;
	start_workers(2);
	t.broken_for[1] = ALICE;
	assert_int_equal(decide(t.w, "drain", "w0")->code, EXIT_OK);
	const struct id job =
		start((struct workload){.count = 1, .separate = true, .lacks_room = true});

	run_for(10 * MINUTE - SECOND);
	assert_int_equal(t.starts[0][1], 10);
	expect_text(why(job), "the job's input does not fit there");
	assert_int_equal(decide(t.w, "enable", "w0")->code, EXIT_OK);
	run_for(MINUTE);
	assert_int_equal(t.succeeded[0], 1);
}

static void job_waits_for_a_restarting_worker_with_room(void **state)
{
	(void)state;
	start_workers(2);
	t.broken_for[1] = ALICE;
	world_cut(t.w, 0);
	world_member(t.w, 0, MEMBER_LEFT);
	start((struct workload){.count = 1, .separate = true, .fills_disk = true});
	run_for(SECOND);
	assert_int_equal(t.starts[0][1], 1);
	world_member(t.w, 0, MEMBER_ALIVE);
	world_connect(t.w, 0);
	run_for(MINUTE);
	assert_int_equal(t.succeeded[0], 1);
}

static void refused_job_asks_again_once_a_minute(void **state)
{
	(void)state;
	fill_first_worker_with_older_jobs();
	start_workers(2);
	t.broken_for[1] = ALICE;
	const struct id job =
		start((struct workload){.count = 1, .separate = true, .lacks_room = true});

	run_for(10 * MINUTE - SECOND);
	assert_int_equal(t.starts[1][1], 10);
	expect_text(why(job), "it avoids w1, because the job's input does not fit there");
	t.broken_for[1] = 0;
	run_for(MINUTE);
	assert_int_equal(t.succeeded[1], 1);
}

static void job_that_fills_a_disk_asks_again_less_and_less_often(void **state)
{
	(void)state;
	fill_first_worker_with_older_jobs();
	start_workers(2);
	t.broken_for[1] = ALICE;
	start((struct workload){.count = 1, .separate = true, .fills_disk = true});
	run_for(16 * MINUTE);
	assert_int_equal(t.starts[1][1], 5); /* after 0, 1, 3, 7 and 15 minutes */
	t.broken_for[1] = 0;
	run_for(16 * MINUTE);
	assert_int_equal(t.succeeded[1], 1);
	assert_int_equal(t.starts[1][1], 6);
}

static void enable_ends_the_waits_of_refused_jobs(void **state)
{
	(void)state;
	fill_first_worker_with_older_jobs();
	start_workers(2);
	t.broken_for[1] = ALICE;
	start((struct workload){.count = 2, .separate = true, .fills_disk = true});
	run_for(20 * MINUTE);
	t.broken_for[1] = 0;
	assert_int_equal(decide(t.w, "enable", "w1")->code, EXIT_OK);
	run_for(SECOND);
	assert_int_equal(t.succeeded[1], 2);
}

static void worker_is_not_its_own_reference(void **state)
{
	char text[WORKER_ENTRY_REASON_MAX];

	(void)state;
	start_workers(1);
	start((struct workload){.count = 3, .run_us = 5 * MS, .fails_everywhere = true});
	start((struct workload){.count = 1, .separate = true, .run_us = HOUR});
	run_for(100 * MS);
	assert_int_equal(t.failed[0], 3);
	assert_false(failing_workers_describe(director(), director()->workers.entries[0], text));
}

static void input_that_fits_nowhere_fails_its_jobs(void **state)
{
	(void)state;
	start_workers(WORKERS);
	for (int i = 0; i < WORKERS; i++)
		t.broken_for[i] = ALICE;
	t.failure_us = 30 * SECOND;
	start((struct workload){.count = 6, .separate = true, .lacks_room = true});
	run_for(10 * MINUTE);
	assert_int_equal(director_stats(director()).failed, 6);
}

static void job_with_layouts_remembers_its_refusals(void **state)
{
	(void)state;
	for (int i = 0; i < WORKERS; i++) {
		t.w->worker[i].capacity.cpu_percent = 400;
		t.broken_for[i] = ALICE;
	}
	start_workers(WORKERS);
	start((struct workload){.count = 1, .separate = true, .processes = 6, .lacks_room = true});
	run_for(10 * SECOND);
	assert_int_equal(director_stats(director()).failed, 1);
}

static void repaired_worker_is_used_again(void **state)
{
	(void)state;
	start_workers(WORKERS);
	t.broken_for[BROKEN] = ALICE;
	const struct id array = start((struct workload){.count = 100, .run_us = HOUR});

	run_for(SECOND);
	expect_text(why(array), "it avoids w3, because the owner's jobs fail quickly there; every "
				"eligible worker is full");
	t.broken_for[BROKEN] = 0;
	run_for(10 * SECOND);
	assert_int_equal(t.w->worker[BROKEN].count, 1);
	run_for(70 * SECOND);
	assert_int_equal(t.w->worker[BROKEN].count, SLOTS);
}

static void enable_or_restart_ends_a_long_pause(void **state)
{
	(void)state;
	start_workers(WORKERS);
	t.broken_for[2] = t.broken_for[BROKEN] = ALICE;
	start((struct workload){.count = 100, .run_us = 10 * HOUR});
	run_for(2 * HOUR);
	t.broken_for[2] = t.broken_for[BROKEN] = 0;
	run_for(MINUTE);
	assert_int_equal(t.w->worker[2].count + t.w->worker[BROKEN].count, 0);
	assert_int_equal(decide(t.w, "enable", "w3")->code, EXIT_OK);
	t.w->worker[2].boot++;
	world_connect(t.w, 2);
	run_for(SECOND);
	assert_int_equal(t.w->worker[BROKEN].count, SLOTS);
	assert_int_equal(t.w->worker[2].count, 1);
	run_for(70 * SECOND);
	assert_int_equal(t.w->worker[2].count, SLOTS);
}

/* --- What must not wait --- */

static void other_owners_keep_the_worker(void **state)
{
	(void)state;
	start_workers(WORKERS);
	t.broken_for[BROKEN] = ALICE;
	start((struct workload){.count = 100, .run_us = HOUR});
	run_for(SECOND);
	start((struct workload){.uid = BOB, .count = 40, .run_us = 100 * MS});
	assert_true(run_until_ended(1, 40) < 2 * SECOND);
	assert_int_equal(t.starts[1][BROKEN], 40);
}

static void array_that_fails_everywhere_uses_every_slot(void **state)
{
	(void)state;
	start_workers(WORKERS);
	start((struct workload){
		.count = 800, .run_us = SECOND, .fails_everywhere = true, .retries = 1});
	assert_true(run_until_ended(0, 800) < (2 * 800 / (WORKERS * SLOTS) + 3) * SECOND);
}

/* After each verdict the count starts again, so its last failures may be on only one or two workers. */
static void array_that_fails_everywhere_leaves_no_pause(void **state)
{
	char text[WORKER_ENTRY_REASON_MAX];

	(void)state;
	for (uint32_t count = 40; count < 40 + WORKERS * SLOTS; count++) {
		close_cluster(NULL);
		open_cluster(NULL);
		start_workers(WORKERS);
		start((struct workload){.count = count,
					.run_us = 5 * MS,
					.fails_everywhere = true,
					.affinity = "cache"});
		run_until_ended(0, count);
		run_for(11 * SECOND); /* until the next sweep */
		for (uint32_t i = 0; i < WORKERS; i++)
			assert_false(failing_workers_describe(
				director(), director()->workers.entries[i], text));
	}
}

/* It cannot be told from two broken workers until one of the others has room. */
static void failing_array_leaves_its_owner_the_workers(void **state)
{
	(void)state;
	start_workers(2);
	start((struct workload){.count = 2 * SLOTS, .run_us = HOUR});
	run_for(MINUTE);
	start_workers(WORKERS);
	start((struct workload){.count = 500, .run_us = 5 * MS, .fails_everywhere = true});
	run_for(30 * MINUTE);
	assert_in_range(t.failed[1], 6, 30);
	start((struct workload){.count = 2 * SLOTS, .run_us = SECOND});
	assert_true(run_until_ended(2, 2 * SLOTS) < 15 * SECOND);
	assert_true(run_until_ended(1, 500) < 30 * MINUTE);
}

static void faulty_jobs_beside_older_ones_fail_promptly(void **state)
{
	(void)state;
	fill_first_worker_with_older_jobs();
	start_workers(WORKERS);
	start((struct workload){
		.count = 100, .separate = true, .run_us = 5 * MS, .fails_everywhere = true});
	assert_true(run_until_ended(1, 100) < SECOND);
}

static void pause_continues_after_a_reboot_with_an_earlier_clock(void **state)
{
	(void)state;
	start_workers(2);
	t.broken_for[1] = ALICE;
	start((struct workload){.count = 30, .run_us = 100 * HOUR});
	run_for(20 * SECOND);
	const uint32_t failed = t.failed[0];

	t.w->now_us = SECOND;
	t.w->wall_us -= HOUR;
	t.renew_us = 0;
	restart_director(1);
	world_fail_over(t.w);
	start_workers(2);
	run_for(MINUTE);
	assert_in_range(t.failed[0] - failed, 1, 3); /* the array seems to be a later job */
}

static void three_broken_workers_stay_paused_while_the_fourth_runs_the_jobs(void **state)
{
	(void)state;
	for (int i = 0; i < 4; i++) {
		close_cluster(NULL);
		open_cluster(NULL);
		start_workers(WORKERS);
		t.broken_for[1] = t.broken_for[2] = t.broken_for[3] = ALICE;
		start((struct workload){
			.count = 200, .separate = i & 1, .run_us = i & 2 ? MS : 2 * MINUTE});
		run_until_ended(0, 200);
		assert_in_range(t.failed[0], 9, 40);
	}
}

static void pause_grows_with_failures_and_not_with_time(void **state)
{
	const struct workload faulty = {
		.count = 3, .separate = true, .run_us = 5 * MS, .fails_everywhere = true};

	(void)state;
	start_workers(1);
	start((struct workload){.count = SLOTS, .separate = true, .run_us = 100 * HOUR});
	start_workers(2);
	start(faulty);
	run_for(50 * MINUTE);
	start(faulty);
	assert_in_range(run_until_ended(2, 2), 29 * SECOND, 31 * SECOND);
}

/* Three faulty jobs keep returning to w1, where their last attempt failed. */
static void later_job_does_not_wait_behind_failing_retries(void **state)
{
	(void)state;
	start_workers(1);
	start((struct workload){.count = SLOTS, .separate = true, .run_us = 100 * HOUR});
	start_workers(2);
	start((struct workload){.count = 3,
				.separate = true,
				.retries = 5,
				.run_us = 5 * MS,
				.fails_everywhere = true});
	run_for(20 * MINUTE);
	start((struct workload){.count = 1, .separate = true, .run_us = MS});
	assert_true(run_until_ended(2, 1) < 15 * SECOND);
}

/* The jobs have failed once on w0, which is then repaired and full. */
static void retries_from_elsewhere_lengthen_the_pause(void **state)
{
	(void)state;
	start_workers(1);
	t.broken_for[0] = t.broken_for[1] = ALICE;
	start((struct workload){
		.count = 100, .separate = true, .retries = 1, .backoff_ms = 30000, .run_us = MS});
	run_for(5 * SECOND);
	t.broken_for[0] = 0;
	start((struct workload){.count = SLOTS, .separate = true, .run_us = 100 * HOUR});
	start_workers(2);
	run_for(HOUR);
	assert_in_range(t.failed[0], 3, 15);
}

/* The jobs have failed on both workers. Then w0 is repaired and full. */
static void trials_spare_last_retries(void **state)
{
	(void)state;
	start_workers(2);
	t.broken_for[0] = t.broken_for[1] = ALICE;
	start((struct workload){
		.count = 100, .separate = true, .retries = 2, .backoff_ms = 30000, .run_us = MS});
	run_for(45 * SECOND);
	t.broken_for[0] = 0;
	start((struct workload){.count = 2 * SLOTS, .separate = true, .run_us = 100 * HOUR});
	run_for(HOUR);
	assert_int_equal(t.failed[0], 0);
}

static void retry_with_tries_left_tests_a_repaired_worker(void **state)
{
	(void)state;
	fill_first_worker_with_older_jobs();
	start_workers(2);
	t.broken_for[1] = ALICE;
	start((struct workload){.count = 3, .separate = true, .retries = 3, .run_us = MS});
	run_for(4 * SECOND);
	t.broken_for[1] = 0;
	assert_true(run_until_ended(1, 3) < MINUTE);
}

static void trial_spares_the_last_retry_of_a_multi_node_job(void **state)
{
	(void)state;
	fill_first_worker_with_older_jobs();
	start_workers(3);
	t.broken_for[2] = ALICE;
	start((struct workload){
		.count = 5, .separate = true, .nodes = 2, .retries = 1, .run_us = MINUTE});
	run_for(HOUR);
	assert_int_equal(t.failed[1], 0);
	assert_true(t.most_attempts[1] > 2);
}

static void trials_spare_a_job_ten_times(void **state)
{
	struct job job = {.attempt = 2, .failed_tries = 1};
	const char *argv[] = {"false"};
	AUTO_BUFFER command = BUFFER_INIT(JOB_TEXT_MAX);
	AUTO_BUFFER steps = BUFFER_INIT(JOB_TEXT_MAX);

	(void)state;
	assert_int_equal(string_array_encode(argv, 1, &command), OK);
	const struct job_step step = {.command = buffer_bytes(&command), .retries = 1};

	assert_int_equal(job_steps_encode(&step, 1, &steps), OK);
	job.spec.steps = buffer_bytes(&steps);
	for (job_spare_last_retry(&job); job.failed_tries == 0; job_spare_last_retry(&job)) {
		job.failed_tries++;
		job.attempt++;
	}
	assert_int_equal(job.attempt, 2 + 10);
}

static void cancelled_trial_is_replaced(void **state)
{
	(void)state;
	start_workers(2);
	t.broken_for[1] = ALICE;
	start((struct workload){.count = 30, .separate = true, .run_us = HOUR});
	run_for(SECOND);
	t.broken_for[1] = 0;
	run_for(10 * SECOND);
	const struct id trial = t.w->worker[1].held[0].attempt.job;

	assert_int_equal(answer_of(t.w, cancel(t.w, trial))->code, EXIT_OK);
	run_for(11 * SECOND);
	assert_int_equal(t.w->worker[1].count, 1);
	assert_false(id_equal(t.w->worker[1].held[0].attempt.job, trial));
}

static void unused_pause_is_forgotten(void **state)
{
	struct state_key cursor = {0};
	struct bytes name, value;
	char text[WORKER_ENTRY_REASON_MAX];

	(void)state;
	start_workers(2);
	t.broken_for[1] = ALICE;
	start((struct workload){.count = 20, .run_us = SECOND});
	run_for(59 * MINUTE);
	assert_true(failing_workers_describe(director(), director()->workers.entries[1], text));
	run_for(2 * MINUTE);
	assert_false(failing_workers_describe(director(), director()->workers.entries[1], text));
	assert_false(records_next(t.w->kv, STATE_PAUSE, &cursor, &name, &value));
}

static void only_worker_is_not_avoided(void **state)
{
	(void)state;
	start_workers(1);
	t.broken_for[0] = ALICE;
	start((struct workload){.count = 100, .retries = 2});
	assert_true(run_until_ended(0, 100) < SECOND);
}

static void waiting_ends_when_the_other_workers_are_disabled(void **state)
{
	(void)state;
	start_workers(2);
	t.broken_for[1] = ALICE;
	start((struct workload){.count = 50, .run_us = HOUR, .retries = 1});
	run_for(SECOND);
	assert_int_equal(t.failed[0], 0);
	assert_int_equal(decide(t.w, "disable", "w0")->code, EXIT_OK);
	assert_true(run_until_ended(0, 50 - SLOTS) < SECOND);
}

/* --- Retries --- */

/* w0 is full, and a job has just failed on w1. */
static struct id fail_beside_busy_worker(struct workload load, uint64_t busy_us)
{
	start_workers(1);
	start((struct workload){.uid = BOB, .count = SLOTS, .run_us = busy_us});
	start_workers(2);
	t.broken_for[1] = ALICE;
	load.count = load.retries = 1;
	load.separate = true;
	const struct id job = start(load);

	run_for(SECOND);
	return job;
}

static void retry_waits_for_a_busy_worker(void **state)
{
	(void)state;
	const struct id job = fail_beside_busy_worker((struct workload){0}, 50 * SECOND);

	expect_text(why(job), "it avoids w1, because the job's last attempt failed there");
	t.broken_for[1] = 0;
	start((struct workload){.count = 1, .separate = true});
	assert_true(run_until_ended(2, 1) < SECOND); /* it does not wait behind the retry */
	run_until_ended(1, 1);
	assert_int_equal(t.starts[1][0], 1);
}

static void retry_returns_after_a_minute(void **state)
{
	(void)state;
	fail_beside_busy_worker((struct workload){0}, HOUR);
	assert_in_range(run_until_ended(1, 1), 58 * SECOND, 60 * SECOND);
	assert_int_equal(t.starts[1][1], 2);
}

static void affinity_ties_a_retry(void **state)
{
	(void)state;
	fail_beside_busy_worker((struct workload){.affinity = "cache", .backoff_ms = 100}, HOUR);
	assert_int_equal(t.starts[1][1], 2);
}

static void steps_tie_a_retry(void **state)
{
	(void)state;
	fail_beside_busy_worker((struct workload){.steps = 2, .backoff_ms = 100}, HOUR);
	assert_int_equal(t.starts[1][1], 2);
}

#define cluster_test(name) cmocka_unit_test_setup_teardown(name, open_cluster, close_cluster)

int main(void)
{
	const struct CMUnitTest tests[] = {
		cluster_test(retries_lose_nothing_and_others_little),
		cluster_test(earlier_faulty_jobs_do_not_hide_it),
		cluster_test(array_of_three_days_loses_little),
		cluster_test(worker_breaks_while_jobs_are_preassigned),
		cluster_test(worker_breaks_long_after_the_others_started),
		cluster_test(two_broken_workers_lose_no_retry),
		cluster_test(last_retries_stay_away_after_a_failover),
		cluster_test(multi_node_jobs_avoid_it),
		cluster_test(first_task_does_not_hide_the_broken_node),
		cluster_test(successive_multi_node_jobs_find_the_healthy_workers),
		cluster_test(faulty_multi_node_jobs_pause_no_worker),
		cluster_test(worker_without_room_for_the_input_costs_no_job),
		cluster_test(job_that_needs_the_worker_fails_at_its_fifth_refusal),
		cluster_test(job_waits_for_the_only_worker_with_room),
		cluster_test(job_waits_for_a_drained_worker_with_room),
		cluster_test(job_waits_for_a_restarting_worker_with_room),
		cluster_test(refused_job_asks_again_once_a_minute),
		cluster_test(enable_ends_the_waits_of_refused_jobs),
		cluster_test(job_that_fills_a_disk_asks_again_less_and_less_often),
		cluster_test(worker_is_not_its_own_reference),
		cluster_test(input_that_fits_nowhere_fails_its_jobs),
		cluster_test(job_with_layouts_remembers_its_refusals),
		cluster_test(repaired_worker_is_used_again),
		cluster_test(enable_or_restart_ends_a_long_pause),
		cluster_test(other_owners_keep_the_worker),
		cluster_test(array_that_fails_everywhere_uses_every_slot),
		cluster_test(array_that_fails_everywhere_leaves_no_pause),
		cluster_test(failing_array_leaves_its_owner_the_workers),
		cluster_test(faulty_jobs_beside_older_ones_fail_promptly),
		cluster_test(pause_continues_after_a_reboot_with_an_earlier_clock),
		cluster_test(retries_from_elsewhere_lengthen_the_pause),
		cluster_test(trials_spare_last_retries),
		cluster_test(later_job_does_not_wait_behind_failing_retries),
		cluster_test(three_broken_workers_stay_paused_while_the_fourth_runs_the_jobs),
		cluster_test(pause_grows_with_failures_and_not_with_time),
		cluster_test(retry_with_tries_left_tests_a_repaired_worker),
		cluster_test(trial_spares_the_last_retry_of_a_multi_node_job),
		cluster_test(trials_spare_a_job_ten_times),
		cluster_test(cancelled_trial_is_replaced),
		cluster_test(unused_pause_is_forgotten),
		cluster_test(only_worker_is_not_avoided),
		cluster_test(waiting_ends_when_the_other_workers_are_disabled),
		cluster_test(retry_waits_for_a_busy_worker),
		cluster_test(retry_returns_after_a_minute),
		cluster_test(affinity_ties_a_retry),
		cluster_test(steps_tie_a_retry),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
