/* Whole workloads on four workers of four slots, of which some fail every job. */
#define WORLD_WORKERS 4

#include <sys/param.h>

#include "sched/director/control/context.h"
#include "sched/director/control/jobs/wait_reason.h"
#include "test/unit/sched/director_talk.h"

#define MS     UINT64_C(1000)
#define MINUTE (60 * (uint64_t)SECOND)
#define HOUR   (60 * MINUTE)

enum { SLOTS = 4, ALICE = 1000, BOB = 1001, BROKEN = 3, RUNS_MAX = WORKERS * HELD_MAX };

struct workload {
	uint32_t uid, count, retries, backoff_ms, nodes;
	uint64_t run_us;
	bool separate;            /* jobs instead of an array */
	bool fails_everywhere;    /* after run_us */
	bool first_task_launches; /* it fails for a fault on any node, as with srun */
	bool lacks_room;          /* a broken worker refuses it instead */
	const char *affinity;
	uint32_t steps;
};

/* A process on a fake worker. */
struct run {
	bool is_used;
	int worker;
	struct attempt attempt;
	uint64_t started_wall_us, ends_us;
	int32_t code;
	bool has_ended, is_last_try, is_refused;
	uint32_t workload;
};

static struct {
	struct world *w;
	struct workload workloads[4];
	uint32_t workload_count;
	struct run runs[RUNS_MAX];
	uint32_t broken_for[WORKERS]; /* a uid, or 0 */
	uint64_t failure_us, renew_us;
	uint32_t succeeded[4], failed[4], starts[4][WORKERS];
	uint32_t most_preassigned;
} t;

static struct director *director(void)
{
	return t.w->director[t.w->leader];
}

static void restart_director(int i)
{
	director_close(t.w->director[i]);
	t.w->director[i] = world_director(t.w, (uint8_t)i, 2000);
}

static void start_workers(int count)
{
	for (int i = 0; i < count; i++) {
		t.w->worker[i].slots = SLOTS;
		world_member(t.w, i, MEMBER_ALIVE);
		world_connect(t.w, i);
	}
}

static int open_cluster(void **state)
{
	(void)state;
	memset(&t, 0, sizeof(t));
	t.w = world_open(2000);
	t.w->history_max = 2000;
	t.w->level = SCHEMA_LATEST;
	t.failure_us = 3 * MS;
	restart_director(0);
	restart_director(1);
	world_lead(t.w, 0);
	return 0;
}

static int close_cluster(void **state)
{
	(void)state;
	world_close(t.w);
	return 0;
}

/* The director that is lost comes back without its memory. */
static void fail_over(void)
{
	const int old = t.w->leader;

	world_fail_over(t.w);
	restart_director(old);
	for (int i = WORKERS; i-- > 0;) {
		world_member(t.w, i, MEMBER_ALIVE);
		world_connect(t.w, i);
	}
}

/* The job's name is the number of its workload. Returns the last job. */
static struct id start(struct workload load)
{
	const char *argv[] = {"true"};
	struct submit_request request = {.spec.nodes = load.nodes};
	struct buffer command, steps, body;
	struct id id = id_none;

	load.uid = load.uid ? load.uid : ALICE;
	request.spec.name[0] = (char)('0' + t.workload_count);
	t.workloads[t.workload_count++] = load;
	buffer_init(&command, JOB_TEXT_MAX);
	buffer_init(&steps, JOB_TEXT_MAX);
	assert_int_equal(string_array_encode(argv, 1, &command), OK);
	const struct job_step step = {.command = buffer_bytes(&command),
				      .retries = load.retries,
				      .backoff_ms = load.backoff_ms};
	assert_int_equal(
		job_steps_encode((struct job_step[]){step, step}, MAX(load.steps, 1), &steps), OK);
	request.spec.steps = buffer_bytes(&steps);
	snprintf(request.spec.affinity, sizeof(request.spec.affinity), "%s",
		 load.affinity ? load.affinity : "");
	if (!load.separate)
		request.spec.array = (struct job_array){.first = 1, .last = load.count, .step = 1};
	for (uint32_t i = 0; i < (load.separate ? load.count : 1); i++) {
		buffer_init(&body, JOB_TEXT_MAX);
		const enum err err = submit_request_encode(&request, &body);

		id = submitted_id(t.w, ask(t.w, RPC_SUBMIT, load.uid, err, &body));
	}
	buffer_fini(&command);
	buffer_fini(&steps);
	return id;
}

static void report(const struct run *run)
{
	struct fake *f = &t.w->worker[run->worker];
	const enum report_kind first = run->is_refused ? REPORT_ACCEPTED : REPORT_STARTED;
	const enum report_kind last = run->is_refused ? REPORT_REFUSED : REPORT_ENDED;
	const struct attempt_report message = {.node = f->id,
					       .attempt = run->attempt,
					       .kind = run->has_ended ? last : first,
					       .code = run->has_ended ? run->code : 0,
					       .started_wall_us = run->started_wall_us,
					       .ended_wall_us = run->has_ended ? t.w->wall_us : 0};
	struct buffer body;

	buffer_init(&body, FRAME_MAX);
	fake_say(t.w, f, FRAME_REPORT, attempt_report_encode(&message, &body), &body);
}

static bool has_broken_node(struct id job, uint32_t uid)
{
	for (int i = 0; i < WORKERS; i++)
		for (uint32_t k = 0; k < t.w->worker[i].count; k++)
			if (t.broken_for[i] == uid &&
			    id_equal(t.w->worker[i].held[k].attempt.job, job))
				return true;
	return false;
}

static void begin_run(int worker, struct attempt attempt)
{
	const struct state_key key = state_key_job(attempt.job);
	struct run *run = t.runs;
	struct bytes record;
	struct job job;

	for (uint32_t i = 0; i < RUNS_MAX; i++)
		if (t.runs[i].is_used && attempt_equal(t.runs[i].attempt, attempt))
			return;
	while (run->is_used)
		run++;
	assert_int_equal(kv_get(t.w->kv, state_key_bytes(&key), &record), OK);
	assert_int_equal(job_decode(record, &job), OK);
	const uint32_t number = (uint32_t)(job.spec.name[0] - '0');
	const struct workload *load = &t.workloads[number];
	const bool is_broken = load->first_task_launches ? has_broken_node(attempt.job, load->uid)
							 : t.broken_for[worker] == load->uid;

	*run = (struct run){.is_used = true,
			    .worker = worker,
			    .attempt = attempt,
			    .started_wall_us = t.w->wall_us,
			    .ends_us = t.w->now_us + (is_broken ? t.failure_us : load->run_us),
			    .code = is_broken || load->fails_everywhere,
			    .is_last_try = job.failed_tries == load->retries,
			    .workload = number};
	if (load->first_task_launches && attempt.step > 0) {
		run->code = 0;
		run->ends_us -= MS;
	}
	if (load->lacks_room && is_broken) {
		run->is_refused = true;
		run->code = REFUSAL_NO_ROOM;
		run->is_last_try = false;
	}
	t.starts[number][worker]++;
	report(run);
}

static void end_run(struct run *run, struct held_attempt *held)
{
	const struct workload *load = &t.workloads[run->workload];

	held->state = HELD_ENDED;
	run->has_ended = true;
	t.succeeded[run->workload] += run->code == 0 && run->attempt.step + 1 >= load->steps;
	t.failed[run->workload] += run->code != 0 && run->is_last_try;
	report(run);
}

/* Start and end the processes that are due. Returns when to look again. */
static uint64_t run_workers(void)
{
	uint64_t next_us = UINT64_MAX;

	for (struct run *run = t.runs; run < t.runs + RUNS_MAX; run++) {
		struct held_attempt *held =
			run->is_used ? fake_find(&t.w->worker[run->worker], run->attempt) : NULL;

		if (!held)
			run->is_used = false;
		else if (held->state == HELD_ENDED)
			report(&(struct run){.worker = run->worker,
					     .attempt = run->attempt,
					     .has_ended = true,
					     .code = run->has_ended ? run->code : 143,
					     .started_wall_us = run->started_wall_us});
		else if (run->ends_us <= t.w->now_us)
			end_run(run, held);
		if (held && run->has_ended)
			next_us = t.w->now_us; /* so that the caller sees the time of the end */
	}
	world_pump(t.w);
	for (int i = 0; i < WORKERS; i++)
		for (uint32_t k = 0; k < t.w->worker[i].count; k++)
			if (t.w->worker[i].held[k].state == HELD_RUNNING)
				begin_run(i, t.w->worker[i].held[k].attempt);
	for (const struct run *run = t.runs; run < t.runs + RUNS_MAX; run++)
		if (run->is_used && !run->has_ended)
			next_us = MIN(next_us, run->ends_us);
	return next_us;
}

static void step(uint64_t until_us)
{
	struct world *w = t.w;

	if (w->now_us >= t.renew_us) {
		t.renew_us = w->now_us + 4 * SECOND;
		for (int i = 0; i < WORKERS; i++)
			fake_ask(w, &w->worker[i]);
	}
	uint64_t next_us = run_workers();

	for (uint32_t i = 0; i < director()->workers.count; i++)
		t.most_preassigned =
			MAX(t.most_preassigned, director()->workers.entries[i]->preassigned);
	next_us = MIN(MIN(next_us, director_deadline_us(director())), MIN(until_us, t.renew_us));
	world_pass(w, next_us > w->now_us ? next_us - w->now_us : 1);
}

static void run_for(uint64_t us)
{
	for (const uint64_t end_us = t.w->now_us + us; t.w->now_us < end_us;)
		step(end_us);
}

/* Returns how long it took. */
static uint64_t run_until_ended(uint32_t workload, uint32_t count)
{
	const uint64_t from_us = t.w->now_us;

	while (t.succeeded[workload] + t.failed[workload] < count) {
		assert_true(t.w->now_us - from_us < 200 * HOUR);
		step(UINT64_MAX);
	}
	return t.w->now_us - from_us;
}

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

/* Each `enable` ends the streak, as the success of a smaller job would. */
static void refusals_that_start_no_pause_are_limited(void **state)
{
	(void)state;
	fill_first_worker_with_older_jobs();
	start_workers(2);
	t.broken_for[1] = ALICE;
	start((struct workload){.count = 1, .separate = true, .lacks_room = true});
	for (int i = 0; i < 30; i++) {
		run_for(SECOND);
		assert_int_equal(decide(t.w, "enable", "w1")->code, EXIT_OK);
	}
	assert_int_equal(director_stats(director()).failed, 1);
	assert_int_equal(t.starts[1][1], 15);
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
	run_for(20 * SECOND);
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
	run_for(5 * SECOND);
	assert_int_equal(t.w->worker[2].count + t.w->worker[BROKEN].count, 2 * SLOTS);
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

static void failing_array_leaves_its_owner_the_workers(void **state)
{
	(void)state;
	start_workers(2);
	start((struct workload){.count = 2 * SLOTS, .run_us = HOUR});
	run_for(MINUTE);
	start_workers(WORKERS);
	start((struct workload){.count = 500, .run_us = 5 * MS, .fails_everywhere = true});
	assert_true(run_until_ended(1, 500) < SECOND);
	start((struct workload){.count = 2 * SLOTS, .run_us = SECOND});
	assert_true(run_until_ended(2, 2 * SLOTS) < 2 * SECOND);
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

static void older_jobs_justify_only_short_pauses(void **state)
{
	(void)state;
	fill_first_worker_with_older_jobs();
	start_workers(2);
	start((struct workload){
		.count = 30, .separate = true, .run_us = 5 * MS, .fails_everywhere = true});
	assert_true(run_until_ended(1, 20) > 10 * MINUTE);
	fail_over();
	assert_true(run_until_ended(1, 30) < 11 * MINUTE);
}

/* The pause began before the new director's monotonic clock did. */
static void short_pause_ends_after_a_reboot(void **state)
{
	(void)state;
	fill_first_worker_with_older_jobs();
	start_workers(2);
	start((struct workload){
		.count = 30, .separate = true, .run_us = 5 * MS, .fails_everywhere = true});
	(void)run_until_ended(1, 20);
	t.w->now_us = SECOND;
	t.w->wall_us += 2 * MINUTE;
	t.renew_us = 0;
	restart_director(1);
	world_fail_over(t.w);
	start_workers(2);
	run_for(2 * MINUTE);
	assert_true(t.failed[1] > 20);
}

static void pauses_stay_short_while_most_workers_fail(void **state)
{
	(void)state;
	start_workers(1);
	start((struct workload){.count = SLOTS, .separate = true, .run_us = 100 * HOUR});
	start_workers(WORKERS);
	start((struct workload){
		.count = 60, .separate = true, .run_us = 5 * MS, .fails_everywhere = true});
	assert_true(run_until_ended(1, 60) < 20 * MINUTE);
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
static void failed_retries_do_not_lengthen_the_pause(void **state)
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

static void retries_that_alternate_do_not_lengthen_the_pause(void **state)
{
	(void)state;
	start_workers(1);
	start((struct workload){.count = SLOTS, .separate = true, .run_us = 100 * HOUR});
	start_workers(3);
	start((struct workload){.count = 3,
				.separate = true,
				.retries = 20,
				.run_us = 5 * MS,
				.fails_everywhere = true});
	run_for(20 * MINUTE);
	/* Only their last retries are left. */
	assert_int_equal(t.starts[1][1] + t.starts[1][2], 3 * 20);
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
static void lost_jobs_lengthen_the_pause(void **state)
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
	assert_in_range(t.failed[0], 3, 15);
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
		cluster_test(refusals_that_start_no_pause_are_limited),
		cluster_test(worker_is_not_its_own_reference),
		cluster_test(input_that_fits_nowhere_fails_its_jobs),
		cluster_test(repaired_worker_is_used_again),
		cluster_test(enable_or_restart_ends_a_long_pause),
		cluster_test(other_owners_keep_the_worker),
		cluster_test(array_that_fails_everywhere_uses_every_slot),
		cluster_test(failing_array_leaves_its_owner_the_workers),
		cluster_test(faulty_jobs_beside_older_ones_fail_promptly),
		cluster_test(older_jobs_justify_only_short_pauses),
		cluster_test(short_pause_ends_after_a_reboot),
		cluster_test(retries_from_elsewhere_lengthen_the_pause),
		cluster_test(lost_jobs_lengthen_the_pause),
		cluster_test(failed_retries_do_not_lengthen_the_pause),
		cluster_test(retries_that_alternate_do_not_lengthen_the_pause),
		cluster_test(pauses_stay_short_while_most_workers_fail),
		cluster_test(pause_grows_with_failures_and_not_with_time),
		cluster_test(retry_with_tries_left_tests_a_repaired_worker),
		cluster_test(only_worker_is_not_avoided),
		cluster_test(waiting_ends_when_the_other_workers_are_disabled),
		cluster_test(retry_waits_for_a_busy_worker),
		cluster_test(retry_returns_after_a_minute),
		cluster_test(affinity_ties_a_retry),
		cluster_test(steps_tie_a_retry),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
