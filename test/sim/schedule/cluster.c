/* The store, the workers and the client around one director. */
#include "test/sim/schedule/cluster.h"

#include <err.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <time.h>

#include "core/base/grow.h"
#include "core/base/must.h"
#include "sched/api/jobs.h"
#include "sched/state/batch.h"
#include "sched/state/schema_version.h"

#define LEASE_US     (240 * HOUR_US)
#define WALL_BASE_US UINT64_C(1700000000000000)
#define FIRST_UID    1000u
/* Node numbers, after those of the workers. */
#define CLIENT   WORKERS_MAX
#define DIRECTOR (WORKERS_MAX + 1)

static struct peer peer_of(uint32_t node)
{
	return (struct peer){.id = {{1, (uint8_t)(node >> 8), (uint8_t)node}}, .link = node + 1};
}

static void step(struct cluster *c, struct event event)
{
	event.now_us = SECOND_US + c->now_us;
	event.wall_us = WALL_BASE_US + c->now_us;
	director_step(c->director, &event, c->outbox);
}

static void notify(struct cluster *c, struct notification notification)
{
	step(c, (struct event){.kind = EVENT_NOTIFICATION, .notification = notification});
}

/* Send c->body, whose encoder returned `err`. */
static void send_frame(struct cluster *c, uint32_t node, uint8_t type, enum err err)
{
	must(err == OK);
	step(c, (struct event){.kind = EVENT_FRAME,
			       .frame = {.peer = peer_of(node),
					 .purpose = PURPOSE_RPC,
					 .type = type,
					 .request_id = type == FRAME_REQUEST ? c->submitted : 0,
					 .body = buffer_bytes(&c->body)}});
	buffer_clear(&c->body);
}

/* --- Workers --- */

uint32_t cluster_task_cores(const struct cluster *c, const struct workload_job *job)
{
	return job->exclusive ? c->workload->cores : MAX(job->cores, 1);
}

static void report(struct cluster *c, const struct task *task, enum report_kind kind)
{
	const struct attempt_report body = {.node = peer_of(task->worker).id,
					    .attempt = task->attempt,
					    .kind = kind,
					    .code = task->was_killed ? 143 : 0,
					    .started_wall_us = WALL_BASE_US + task->job->start_us,
					    .ended_wall_us = WALL_BASE_US + c->now_us};

	send_frame(c, task->worker, FRAME_REPORT, attempt_report_encode(&body, &c->body));
}

static void start_task(struct cluster *c, uint32_t worker, struct bytes body)
{
	struct assignment assignment;
	uint32_t cores = 0;
	const enum err err = assignment_decode(body, &assignment);

	must(err == OK);
	const uint32_t index = id_map_find(&c->job_indexes, assignment.attempt.job);

	if (index == ID_MAP_NONE)
		errx(1, "an unknown job was assigned");
	struct workload_job *job = &c->workload->jobs[index];

	job->start_us = c->now_us;
	GROW(c->tasks, c->task_capacity, c->task_count + 1, 64);
	c->tasks[c->task_count++] = (struct task){.job = job,
						  .attempt = assignment.attempt,
						  .worker = worker,
						  .end_us = c->now_us + job->run_us};
	for (uint32_t i = 0; i < c->task_count; i++)
		if (c->tasks[i].worker == worker)
			cores += cluster_task_cores(c, c->tasks[i].job);
	if (cores > c->workload->cores)
		errx(1, "job %u takes worker %u to %u cores", index, worker, cores);
	report(c, &c->tasks[c->task_count - 1], REPORT_STARTED);
}

/* A task takes a second to exit. */
static void kill_task(struct cluster *c, struct bytes body)
{
	struct kill_request request;
	const enum err err = kill_request_decode(body, &request);

	must(err == OK);
	for (struct task *task = c->tasks; task < c->tasks + c->task_count; task++) {
		if (!attempt_equal(task->attempt, request.attempt) || task->was_killed)
			continue;
		if (!task->job->preemptible)
			errx(1, "job %td is stopped, but is not preemptible",
			     task->job - c->workload->jobs);
		task->end_us = MIN(task->end_us, c->now_us + SECOND_US);
		task->was_killed = true;
		c->killed_tasks++;
	}
}

static void attach(struct cluster *c, uint32_t worker)
{
	struct attach_request request = {.node = peer_of(worker).id,
					 .boot = 1,
					 .serial = c->term,
					 .slots = c->workload->cores,
					 .capacity.cpu_percent = UINT64_C(100) * c->workload->cores,
					 .complete = true,
					 .schema_version = SCHEMA_LATEST};

	for (uint32_t i = 0; i < c->task_count; i++)
		if (c->tasks[i].worker == worker)
			request.held[request.held_count++] =
				(struct held_attempt){c->tasks[i].attempt, HELD_RUNNING};
	send_frame(c, worker, FRAME_ATTACH, attach_request_encode(&request, &c->body));
}

/* --- The director's effects --- */

static void accept_response(struct cluster *c, const struct effect *effect)
{
	struct rpc_response response;
	struct submit_response submitted;
	enum err err = rpc_response_decode(effect->frame.body, &response);

	must(err == OK);
	if (response.code != EXIT_OK)
		errx(1, "a job was refused: %.*s", (int)response.error.len, response.error.data);
	err = submit_response_decode(response.body, &submitted);
	must(err == OK);
	err = id_map_add(&c->job_indexes, submitted.job, (uint32_t)effect->frame.request_id - 1);
	must(err == OK);
}

static void run_store(struct cluster *c, struct notification request)
{
	if (request.kind == NOTIFY_FENCE) {
		request.kind = NOTIFY_FENCED;
		notify(c, request);
	} else if (request.kind == NOTIFY_COMMIT) {
		const enum err err = batch_apply(request.batch.batch, c->map);

		must(err == OK);
		request.batch.position = ++c->position;
		request.kind = NOTIFY_APPLIED;
		notify(c, request);
		request.kind = NOTIFY_COMMITTED;
		notify(c, request);
	}
}

static void deliver(struct cluster *c, const struct effect *effect)
{
	if (effect->kind == EFFECT_NOTIFY)
		run_store(c, effect->notification);
	else if (effect->kind != EFFECT_FRAME)
		return;
	else if (effect->frame.type == FRAME_RESPONSE)
		accept_response(c, effect);
	else if (effect->frame.type == FRAME_ASSIGNMENT)
		start_task(c, (uint32_t)effect->frame.peer.link - 1, effect->frame.body);
	else if (effect->frame.type == FRAME_KILL)
		kill_task(c, effect->frame.body);
}

static uint64_t cpu_time_us(void)
{
	struct timespec now;

	clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now);
	return (uint64_t)now.tv_sec * SECOND_US + (uint64_t)now.tv_nsec / 1000;
}

static void turn(struct cluster *c)
{
	const uint64_t start_us = cpu_time_us();

	director_turn(c->director, SECOND_US + c->now_us, WALL_BASE_US + c->now_us, c->outbox);
	const uint64_t took_us = cpu_time_us() - start_us;

	c->longest_turn_us = MAX(c->longest_turn_us, took_us);
	c->total_turn_us += took_us;
	c->turns++;
}

static uint64_t deadline_us(const struct cluster *c)
{
	return MAX(director_deadline_us(c->director), SECOND_US) - SECOND_US;
}

/* Run until nothing is left to do at this instant. */
static void settle(struct cluster *c)
{
	for (uint32_t i = 0; i < 100000; i++) {
		struct outbox *effects = c->outbox;

		turn(c);
		if (outbox_count(effects) == 0 && deadline_us(c) > c->now_us)
			return;
		c->outbox = c->delivering;
		c->delivering = effects;
		for (size_t k = 0; k < outbox_count(effects); k++)
			deliver(c, outbox_at(effects, k));
		outbox_clear(effects);
	}
	errx(1, "the director never becomes idle");
}

/* --- Events --- */

/* The new director has only the stored records, and the workers attach to it one by one. */
static void start_director(struct cluster *c)
{
	const struct director_config config = {.self = peer_of(DIRECTOR).id,
					       .boot = ++c->term,
					       .seed = c->term,
					       .lease_ms = LEASE_US / 1000};

	director_close(c->director);
	c->director = director_open(&config, c->map);
	for (uint32_t i = 0; i < c->workload->workers; i++) {
		struct node_info info = {.id = peer_of(i).id, .roles = ROLE_WORKER};

		snprintf(info.name, sizeof(info.name), "w%u", i);
		notify(c,
		       (struct notification){
			       .kind = NOTIFY_MEMBER,
			       .member = {.view = VIEW_ALL, .state = MEMBER_ALIVE, .info = &info}});
	}
	notify(c, (struct notification){.kind = NOTIFY_LEADER,
					.leader = {.epoch = {1, c->term},
						   .node_id = config.self,
						   .is_self = true,
						   .serving = true,
						   .store = config.self,
						   .schema_version = SCHEMA_LATEST}});
	for (uint32_t i = 0; i < c->workload->workers; i++) {
		settle(c);
		attach(c, i);
	}
	settle(c);
}

static void renew_leases(struct cluster *c)
{
	for (uint32_t i = 0; i < c->workload->workers; i++) {
		const struct lease_request request = {.node = peer_of(i).id, .sent_us = c->now_us};

		send_frame(c, i, FRAME_LEASE_REQUEST, lease_request_encode(&request, &c->body));
		settle(c);
	}
}

static void submit(struct cluster *c, const struct workload_job *job)
{
	const struct submit_request request = {.spec = {.command = BYTES("\x91\xa4true"),
							.timeout_ms = (job->limit_us + 999) / 1000,
							.nodes = job->nodes > 1 ? job->nodes : 0,
							.reserved_cpu_percent = 100 * job->cores,
							.preemptible = job->preemptible,
							.exclusive = job->exclusive}};
	struct buffer arguments;

	buffer_init(&arguments, FRAME_MAX);
	const enum err err = submit_request_encode(&request, &arguments);
	const struct rpc_request call = {.method = RPC_SUBMIT,
					 .uid = FIRST_UID + job->owner,
					 .arguments = buffer_bytes(&arguments)};

	must(err == OK);
	send_frame(c, CLIENT, FRAME_REQUEST, rpc_request_encode(&call, &c->body));
	buffer_fini(&arguments);
}

static uint64_t next_submit_us(const struct cluster *c)
{
	return c->submitted < c->workload->count ? c->workload->jobs[c->submitted].submit_us
						 : NEVER;
}

static void submit_due_jobs(struct cluster *c)
{
	while (next_submit_us(c) <= c->now_us) {
		submit(c, &c->workload->jobs[c->submitted++]);
		if (c->submitted % 64 == 0)
			settle(c);
	}
	settle(c);
}

/* The director takes a turn after each report, as it does when they come from real workers. */
static void end_due_tasks(struct cluster *c)
{
	for (uint32_t i = c->task_count; i-- > 0;) {
		if (c->tasks[i].end_us > c->now_us)
			continue;
		const struct task task = c->tasks[i];

		c->tasks[i] = c->tasks[--c->task_count];
		report(c, &task, REPORT_ENDED);
		settle(c);
	}
}

static uint64_t next_job_event_us(const struct cluster *c)
{
	uint64_t next_us = next_submit_us(c);

	for (uint32_t i = 0; i < c->task_count; i++)
		next_us = MIN(next_us, c->tasks[i].end_us);
	return next_us;
}

static void run_events(struct cluster *c)
{
	uint64_t renewal_us = 0, busy_us = 0;
	uint64_t failover_us = c->failover_interval_us ? c->failover_interval_us : NEVER;

	while (!c->until_us || c->now_us < c->until_us) {
		const uint64_t event_us = next_job_event_us(c);
		const uint32_t queued = director_stats(c->director).queued;

		if (event_us == NEVER && queued == 0)
			return;
		const uint64_t timer_us = deadline_us(c);

		c->now_us = MIN(MIN(event_us, timer_us), MIN(renewal_us, failover_us));
		if (c->task_count > 0 || queued == 0)
			busy_us = c->now_us;
		if (c->now_us > busy_us + 2 * SECOND_US)
			errx(1, "%u jobs wait in an idle cluster", queued);
		if (c->now_us == failover_us) {
			start_director(c);
			failover_us += c->failover_interval_us;
		}
		if (c->now_us == renewal_us) {
			renew_leases(c);
			renewal_us += LEASE_US / 4;
		}
		end_due_tasks(c);
		submit_due_jobs(c);
		if (c->observe)
			c->observe(c);
	}
}

void cluster_run(struct cluster *c)
{
	for (uint32_t i = 0; i < c->workload->count; i++)
		c->workload->jobs[i].start_us = NEVER;
	c->map = kv_open(STATE_MAX);
	c->outbox = outbox_open();
	c->delivering = outbox_open();
	buffer_init(&c->body, FRAME_MAX);
	id_map_init(&c->job_indexes, c->workload->count);
	start_director(c);
	run_events(c);
	director_close(c->director);
	id_map_fini(&c->job_indexes);
	buffer_fini(&c->body);
	outbox_close(c->delivering);
	outbox_close(c->outbox);
	kv_close(c->map);
	free(c->tasks);
}
