/* Runs whole workloads on the production director, with workers of which some fail an owner's jobs. */
#pragma once

#include <sys/param.h>

#include "sched/director/control/context.h"
#include "test/unit/sched/director_talk.h"

#define MS     UINT64_C(1000)
#define MINUTE (60 * (uint64_t)SECOND)
#define HOUR   (60 * MINUTE)

enum { SLOTS = 4, ALICE = 1000, BOB = 1001, WORKLOADS_MAX = 8, RUNS_MAX = WORKERS * HELD_MAX };

struct workload {
	uint32_t uid, count, retries, backoff_ms, nodes;
	uint64_t run_us;
	bool separate;            /* jobs instead of an array */
	bool fails_everywhere;    /* after run_us */
	bool first_task_launches; /* it fails for a fault on any node, as with srun */
	bool lacks_room;          /* a broken worker refuses it instead */
	bool fills_disk;          /* a broken worker has no room to unpack its files */
	bool runs_anywhere;       /* also on a broken worker */
	const char *affinity;
	uint32_t steps;
	uint32_t processes; /* of one core each, on one to three nodes */
	enum on_lost on_lost;
};

/* A process on a fake worker. */
struct run {
	bool is_used;
	int worker;
	struct attempt attempt;
	uint64_t started_wall_us, ends_us;
	int32_t code;
	bool has_ended, is_refused, has_filled_disk;
	uint32_t workload;
};

static struct {
	struct world *w;
	struct workload workloads[WORKLOADS_MAX];
	uint32_t workload_count;
	struct run runs[RUNS_MAX];
	uint32_t broken_for[WORKERS]; /* a uid, or 0 */
	uint64_t failure_us, renew_us;
	uint32_t succeeded[WORKLOADS_MAX], failed[WORKLOADS_MAX], starts[WORKLOADS_MAX][WORKERS];
	uint32_t most_attempts[WORKLOADS_MAX]; /* of one job */
	uint32_t most_preassigned;
	struct id unsettled[2 * RUNS_MAX]; /* jobs whose failed attempt may have been their last */
	uint32_t unsettled_count;
	int worker_count;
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
	t.worker_count = count;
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
	for (int i = t.worker_count; i-- > 0;) {
		world_member(t.w, i, MEMBER_ALIVE);
		world_connect(t.w, i);
	}
}

/* The job's name is the number of its workload. Returns the last job. */
static struct id start(struct workload load)
{
	const char *argv[] = {"true"};
	struct submit_request request = {.spec.nodes = load.nodes, .spec.on_lost = load.on_lost};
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
	if (load.processes > 0) {
		request.spec.steps = (struct bytes){0};
		request.spec.command = buffer_bytes(&command);
		request.spec.layouts = (struct job_layouts){load.processes, 1, 3, false};
		request.spec.reserved_cpu_percent = 100 * load.processes;
	}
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
	struct attempt_report message = {.node = f->id,
					 .attempt = run->attempt,
					 .kind = run->has_ended ? last : first,
					 .code = run->has_ended ? run->code : 0,
					 .started_wall_us = run->started_wall_us,
					 .ended_wall_us = run->has_ended ? t.w->wall_us : 0};
	struct buffer body;

	if (run->has_ended && run->has_filled_disk)
		snprintf(message.reason, sizeof(message.reason), "%s",
			 end_reason_wire_text(END_REASON_NO_ROOM));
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

static struct job stored_job(struct id id)
{
	struct bytes record;
	struct job job;

	assert_true(state_find(t.w->kv, state_key_job(id), &record));
	assert_int_equal(job_decode(record, &job), OK);
	return job;
}

static void note_failed_attempt(struct id job)
{
	for (uint32_t i = 0; i < t.unsettled_count; i++)
		if (id_equal(t.unsettled[i], job))
			return;
	t.unsettled[t.unsettled_count++] = job;
}

static void count_failed_jobs(void)
{
	for (uint32_t i = t.unsettled_count; i-- > 0;) {
		const struct job job = stored_job(t.unsettled[i]);

		if (job_state_is_assigned(job.state))
			continue;
		t.failed[job.spec.name[0] - '0'] += job.state == JOB_FAILED;
		t.unsettled[i] = t.unsettled[--t.unsettled_count];
	}
}

static void begin_run(int worker, struct attempt attempt)
{
	struct run *run = t.runs;

	for (uint32_t i = 0; i < RUNS_MAX; i++)
		if (t.runs[i].is_used && attempt_equal(t.runs[i].attempt, attempt))
			return;
	while (run->is_used)
		run++;
	const struct job job = stored_job(attempt.job);
	const uint32_t number = (uint32_t)(job.spec.name[0] - '0');
	const struct workload *load = &t.workloads[number];
	const bool is_broken = load->first_task_launches
				       ? has_broken_node(attempt.job, load->uid)
				       : t.broken_for[worker] == load->uid && !load->runs_anywhere;

	*run = (struct run){.is_used = true,
			    .worker = worker,
			    .attempt = attempt,
			    .started_wall_us = t.w->wall_us,
			    .ends_us = t.w->now_us + (is_broken ? t.failure_us : load->run_us),
			    .code = is_broken || load->fails_everywhere,
			    .workload = number};
	if (load->first_task_launches && attempt.step > 0) {
		run->code = 0;
		run->ends_us -= MS;
	}
	if (load->lacks_room && is_broken) {
		run->is_refused = true;
		run->code = REFUSAL_NO_ROOM;
	}
	run->has_filled_disk = load->fills_disk && is_broken;
	t.starts[number][worker]++;
	t.most_attempts[number] = MAX(t.most_attempts[number], attempt.number);
	report(run);
}

static void end_run(struct run *run, struct held_attempt *held)
{
	const struct workload *load = &t.workloads[run->workload];

	held->state = HELD_ENDED;
	run->has_ended = true;
	t.succeeded[run->workload] += run->code == 0 && run->attempt.step + 1 >= load->steps;
	if (run->code != 0)
		note_failed_attempt(run->attempt.job);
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
	count_failed_jobs();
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
		for (int i = 0; i < t.worker_count; i++)
			fake_ask(w, &w->worker[i]);
	}
	uint64_t next_us = run_workers();
	uint64_t slots = 0;

	for (uint32_t i = 0; i < director()->workers.count; i++) {
		t.most_preassigned =
			MAX(t.most_preassigned, director()->workers.entries[i]->preassigned);
		slots += director()->workers.entries[i]->slots;
	}
	assert_true(job_stats_gauges(&director()->jobs).running <= slots);
	assert_true(director_stats(director()).running <= slots);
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
