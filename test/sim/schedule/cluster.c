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
#include "sched/shared/api/column_reader.h"
#include "sched/shared/api/job_columns.h"
#include "sched/shared/api/jobs.h"
#include "sched/shared/api/worker_columns.h"
#include "sched/shared/state/batch.h"
#include "sched/shared/state/schema_version.h"
#include "test/sim/schedule/requests.h"

#define LEASE_US     (240 * HOUR_US)
#define WALL_BASE_US UINT64_C(1700000000000000)
#define ROOT_UID     0u
/* The id of a submission is the index of its job, plus 1. Other requests have this one. */
#define CALL_ID UINT32_MAX
/* Node numbers, after those of the workers. */
#define CLIENT   WORKERS_MAX
#define DIRECTOR (WORKERS_MAX + 1)

static struct peer peer_of(uint32_t node)
{
	return (struct peer){.id = node_id(node), .link = node + 1};
}

static uint64_t cpu_time_us(void)
{
	struct timespec now;

	clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now);
	return (uint64_t)now.tv_sec * SECOND_US + (uint64_t)now.tv_nsec / 1000;
}

static void toggle_counting(const struct cluster *c)
{
	if (c->toggle_counting)
		c->toggle_counting();
}

static void step(struct cluster *c, struct event event)
{
	const uint64_t start_us = c->times_events ? cpu_time_us() : 0;

	event.now_us = SECOND_US + c->now_us;
	event.wall_us = WALL_BASE_US + c->now_us;
	toggle_counting(c);
	director_step(c->director, &event, c->outbox);
	toggle_counting(c);
	if (c->times_events)
		c->total_event_us += cpu_time_us() - start_us;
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
					 .request_id = type == FRAME_REQUEST ? c->request_id : 0,
					 .body = buffer_bytes(&c->body)}});
	buffer_clear(&c->body);
}

/* --- Workers --- */

static void report(struct cluster *c, const struct task *task, enum report_kind kind)
{
	const struct attempt_report body = {.node = peer_of(task->worker).id,
					    .attempt = task->attempt,
					    .kind = kind,
					    .code = task->was_killed ? 143 : 0,
					    .started_wall_us = WALL_BASE_US + task->start_us,
					    .ended_wall_us = WALL_BASE_US + c->now_us};

	send_frame(c, task->worker, FRAME_REPORT, attempt_report_encode(&body, &c->body));
}

static void record_start(struct cluster *c, struct workload_job *job, uint32_t worker)
{
	if (job->start_us != c->now_us)
		job->workers = job->spared = job->vacated = 0;
	job->start_us = c->now_us;
	if (c->workload->workers > WORKER_KINDS_MAX)
		return;
	for (uint32_t i = 0; i < c->running.count; i++)
		if (c->running.items[i].job->preemptible)
			job->spared |= 1u << c->running.items[i].worker;
	job->workers |= 1u << worker;
	for (uint32_t i = 0; i < WORKER_KINDS_MAX; i++) {
		if (c->killed_us[i] != c->now_us)
			continue;
		job->has_preempted = true;
		job->vacated |= 1u << i;
	}
}

static void start_task(struct cluster *c, uint32_t worker, struct bytes body)
{
	struct assignment assignment;

	must_ok(assignment_decode(body, &assignment));
	const uint32_t index = id_map_find(&c->job_indexes, assignment.attempt.job);

	if (index == ID_MAP_NONE)
		errx(EXIT_INVARIANT, "an unknown job was assigned");
	struct workload_job *job = &c->workload->jobs[index];
	const struct resource *gpus = resource_set_find(&assignment.resources, RESOURCE_GPU);
	const struct task task = {.job = job,
				  .attempt = assignment.attempt,
				  .worker = worker,
				  .gpu_devices = gpus ? gpus->devices : 0,
				  .start_us = c->now_us,
				  .end_us = job->run_us == NEVER
						    ? NEVER
						    : c->now_us + job->run_us / MAX(job->steps, 1)};
	const char *excess = room_find_excess(c->workload, &c->running, &task);

	if (excess)
		errx(EXIT_INVARIANT, "job %u starts on w%u at %.3f s, and %s", index, worker,
		     seconds(c->now_us), excess);
	if (!job->steps || task.attempt.step == 0)
		record_start(c, job, worker);
	GROW(c->running.items, c->running.capacity, c->running.count + 1, 64);
	c->running.items[c->running.count++] = task;
	report(c, &task, REPORT_STARTED);
}

static void kill_task(struct cluster *c, struct bytes body)
{
	struct kill_request request;

	must_ok(kill_request_decode(body, &request));
	for (uint32_t i = 0; i < c->running.count; i++) {
		struct task *task = &c->running.items[i];

		task->job->has_preempted |= task->job->start_us == c->now_us;
		if (!attempt_equal(task->attempt, request.attempt) || task->was_killed)
			continue;
		if (!task->job->preemptible)
			errx(EXIT_INVARIANT, "job %td is stopped, but is not preemptible",
			     task->job - c->workload->jobs);
		task->end_us = MIN(task->end_us, c->now_us + c->workload->exit_us);
		task->was_killed = true;
		if (task->worker < WORKER_KINDS_MAX)
			c->killed_us[task->worker] = c->now_us;
		if (c->observe_stop)
			c->observe_stop(c, task->job);
	}
}

static void attach(struct cluster *c, uint32_t worker)
{
	const uint32_t *capacity = room_capacity(c->workload, worker)->of;
	struct attach_request request = {.node = peer_of(worker).id,
					 .boot = 1,
					 .serial = c->term,
					 .slots = capacity[SLOTS],
					 .capacity.cpu_percent = UINT64_C(100) * capacity[CORES],
					 .capacity.memory = (uint64_t)capacity[MEMORY_GIB] << 30,
					 .capabilities = EXEC_CAPS_ALWAYS | EXEC_CAP_MEMORY |
							 EXEC_CAP_CPU | EXEC_CAP_PROCESSES,
					 .complete = true,
					 .schema_version = SCHEMA_LATEST};

	if (capacity[GPUS])
		request.capacity.named = (struct resource_set){
			1, {{RESOURCE_GPU, capacity[GPUS], (UINT64_C(1) << capacity[GPUS]) - 1}}};
	for (uint32_t i = 0; i < c->running.count; i++)
		if (c->running.items[i].worker == worker)
			request.held[request.held_count++] =
				(struct held_attempt){c->running.items[i].attempt, HELD_RUNNING};
	send_frame(c, worker, FRAME_ATTACH, attach_request_encode(&request, &c->body));
}

/* --- The director's effects --- */

static void record_ids(struct cluster *c, uint32_t first, struct bytes body)
{
	const uint32_t count = workload_array_size(c->workload, first);
	struct submit_response response;

	must_ok(submit_response_decode(body, &response));
	for (uint32_t i = 0; i < count; i++) {
		const struct id id = c->workload->jobs[first].array
					     ? job_array_element_id(response.job, i)
					     : response.job;

		c->job_ids[first + i] = response.job;
		must_ok(id_map_add(&c->job_indexes, id, first + i));
	}
}

static void accept_response(struct cluster *c, const struct effect *effect)
{
	struct rpc_response response;

	must_ok(rpc_response_decode(effect->frame.body, &response));
	if (effect->frame.request_id == CALL_ID && c->allows_busy &&
	    response.code == EXIT_NO_DIRECTOR)
		return;
	if (response.code != EXIT_OK)
		errx(EXIT_REFUSED, "a request was refused: %.*s", (int)response.error.len,
		     response.error.data);
	if (effect->frame.request_id == CALL_ID)
		must_ok(buffer_append(&c->response, response.body));
	else
		record_ids(c, (uint32_t)effect->frame.request_id - 1, response.body);
}

static void run_store(struct cluster *c, struct notification request)
{
	if (request.kind == NOTIFY_FENCE) {
		request.kind = NOTIFY_FENCED;
		notify(c, request);
	} else if (request.kind == NOTIFY_COMMIT) {
		toggle_counting(c);
		const enum err err = batch_apply(request.batch.batch, c->map);

		toggle_counting(c);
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

static void turn(struct cluster *c)
{
	const uint64_t start_us = cpu_time_us();

	toggle_counting(c);
	director_turn(c->director, SECOND_US + c->now_us, WALL_BASE_US + c->now_us, c->outbox);
	toggle_counting(c);
	const uint64_t took_us = cpu_time_us() - start_us;

	c->longest_turn_us = MAX(c->longest_turn_us, took_us);
	c->total_turn_us += took_us;
	c->turns++;
}

static uint64_t deadline_us(const struct cluster *c)
{
	toggle_counting(c);
	const uint64_t due_us = director_deadline_us(c->director);

	toggle_counting(c);
	return MAX(due_us, SECOND_US) - SECOND_US;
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
	errx(EXIT_INVARIANT, "the director never becomes idle");
}

/* --- The client --- */

static void send_request(struct cluster *c, uint8_t method, uint32_t uid, struct buffer *arguments)
{
	const struct rpc_request request = {.method = method,
					    .uid = uid,
					    .arguments = buffer_bytes(arguments),
					    .typed_cells = true};

	send_frame(c, CLIENT, FRAME_REQUEST, rpc_request_encode(&request, &c->body));
	buffer_clear(arguments);
}

/* Leaves the body of the response in c->response. */
static void call(struct cluster *c, uint8_t method, struct buffer *arguments)
{
	buffer_clear(&c->response);
	c->request_id = CALL_ID;
	send_request(c, method, ROOT_UID, arguments);
	settle(c);
}

static void set_groups_and_limits(struct cluster *c)
{
	const struct workload *workload = c->workload;
	AUTO_BUFFER arguments = BUFFER_INIT(FRAME_MAX);

	for (uint32_t i = 0; i < WORKLOAD_GROUPS_MAX; i++) {
		if (!workload->groups[i].members && !workload->groups[i].max_active)
			continue;
		request_group(workload, i, &arguments);
		call(c, RPC_GROUP_SET, &arguments);
	}
	for (uint32_t i = 0; i < LIMITED_OWNERS_MAX; i++) {
		if (!amounts_any(workload->limits[i]))
			continue;
		request_limits(workload, i, &arguments);
		call(c, RPC_LIMIT_SET, &arguments);
	}
	if (workload->fair_share) {
		request_fair_share(&arguments);
		call(c, RPC_LIMIT_SET, &arguments);
	}
}

static void add_windows(struct cluster *c)
{
	AUTO_BUFFER arguments = BUFFER_INIT(FRAME_MAX);

	for (uint32_t i = 0; i < WORKLOAD_WINDOWS_MAX; i++) {
		if (c->workload->windows[i].end_us == 0)
			continue;
		request_window(c->workload, i, WALL_BASE_US, &arguments);
		call(c, RPC_WINDOW_CHANGE, &arguments);
	}
}

static void submit_next(struct cluster *c)
{
	const uint32_t first = c->submitted;
	AUTO_BUFFER arguments = BUFFER_INIT(FRAME_MAX);

	c->submitted += workload_array_size(c->workload, first);
	c->request_id = first + 1;
	request_submit(c->workload, first, &arguments);
	send_request(c, RPC_SUBMIT, FIRST_UID + c->workload->jobs[first].owner, &arguments);
}

/* The first row's cell. It borrows from c->response, and is nil if the director was busy. */
static struct listing_cell ask(struct cluster *c, uint8_t method, uint32_t job,
			       const struct column *column)
{
	AUTO_BUFFER arguments = BUFFER_INIT(FRAME_MAX);
	AUTO_TABLE table = {0};

	must_ok(job_request_encode(id_text(c->job_ids[job]).s, &arguments));
	call(c, method, &arguments);
	if (c->response.len == 0)
		return cell_nil();
	must_ok(table_decode(buffer_bytes(&c->response), &table));
	return column_read(&table, 0, column);
}

bool cluster_try_why(struct cluster *c, uint32_t job, const char *text, bool *says)
{
	c->allows_busy = true;
	const struct listing_cell answer =
		ask(c, RPC_JOB_EXPLAIN, job, &worker_columns[CANDIDATE_ANSWER]);

	c->allows_busy = false;
	if (c->response.len == 0)
		return false;
	*says = memmem(answer.text.data, answer.text.len, text, strlen(text)) != NULL;
	return true;
}

bool cluster_why_says(struct cluster *c, uint32_t job, const char *text)
{
	bool says;

	if (!cluster_try_why(c, job, text, &says))
		errx(EXIT_REFUSED, "the director is too busy to explain job %u", job);
	return says;
}

uint64_t cluster_expected_start_us(struct cluster *c, uint32_t job)
{
	const struct listing_cell cell =
		ask(c, RPC_JOB, job, &job_columns[JOB_COLUMN_EXPECTED_START]);

	if (cell.kind == CELL_NIL)
		return NEVER;
	/* The director's time stamps are unique, and so may be some microseconds off. */
	return (cell.number - WALL_BASE_US + 500) / 1000 * 1000;
}

bool cluster_start_is_estimate(struct cluster *c, uint32_t job)
{
	return ask(c, RPC_JOB, job, &job_columns[JOB_COLUMN_START_IS_ESTIMATE]).number != 0;
}

/* --- Events --- */

/* The new director has only the stored records, and the workers attach to it one by one. */
static void start_director(struct cluster *c)
{
	const struct director_config config = {.self = peer_of(DIRECTOR).id,
					       .boot = ++c->term,
					       .seed = c->term,
					       .lease_ms = LEASE_US / 1000,
					       .long_running_after_s =
						       c->workload->long_running_after_s};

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

static uint64_t next_submit_us(const struct cluster *c)
{
	return c->submitted < c->workload->count ? c->workload->jobs[c->submitted].submit_us
						 : NEVER;
}

static void submit_due_jobs(struct cluster *c)
{
	while (next_submit_us(c) <= c->now_us) {
		submit_next(c);
		if (c->submitted % 64 == 0 && !c->workload->is_batched)
			settle(c);
	}
	settle(c);
}

/* With real workers, the director usually takes a turn after each report. */
static void end_due_tasks(struct cluster *c)
{
	for (uint32_t i = 0; i < c->running.count;) {
		const struct task task = c->running.items[i];

		if (task.end_us > c->now_us) {
			i++;
			continue;
		}
		REMOVE_AT(c->running.items, c->running.count, i);
		report(c, &task, REPORT_ENDED);
		if (!c->workload->is_batched)
			settle(c);
	}
}

static uint64_t next_job_event_us(const struct cluster *c)
{
	uint64_t next_us = next_submit_us(c);

	for (uint32_t i = 0; i < c->running.count; i++)
		next_us = MIN(next_us, c->running.items[i].end_us);
	return next_us;
}

static uint64_t next_extra_event_us(const struct cluster *c)
{
	return c->extra_events_us ? *c->extra_events_us : NEVER;
}

static void cause_plan(struct cluster *c)
{
	AUTO_BUFFER arguments = BUFFER_INIT(FRAME_MAX);

	request_unused_limit((uint32_t)c->position, &arguments);
	c->request_id = CALL_ID;
	send_request(c, RPC_LIMIT_SET, ROOT_UID, &arguments);
}

static bool has_window_ahead(const struct cluster *c)
{
	for (uint32_t i = 0; i < WORKLOAD_WINDOWS_MAX; i++)
		if (c->workload->windows[i].end_us >= c->now_us)
			return true;
	return false;
}

static void run_events(struct cluster *c)
{
	const struct workload *workload = c->workload;
	const uint64_t until_us = workload->until_us ? workload->until_us : NEVER;
	uint64_t renewal_us = 0, busy_us = 0;

	c->next_failover_us =
		workload->failover_interval_us ? workload->failover_interval_us : NEVER;
	while (!c->is_finished && c->now_us < until_us) {
		const uint64_t event_us = next_job_event_us(c);
		const uint32_t queued = director_stats(c->director).queued;

		if (event_us == NEVER && queued == 0)
			return;
		const uint64_t timer_us =
			MIN(deadline_us(c), MIN(until_us, next_extra_event_us(c)));

		c->now_us = MIN(MIN(event_us, timer_us), MIN(renewal_us, c->next_failover_us));
		if (c->running.count > 0 || queued == 0 || has_window_ahead(c))
			busy_us = c->now_us;
		if (c->now_us > busy_us + 2 * SECOND_US)
			errx(EXIT_INVARIANT, "%u jobs wait in an idle cluster at %.3f s", queued,
			     seconds(busy_us));
		if (c->now_us == c->next_failover_us) {
			start_director(c);
			c->next_failover_us += workload->failover_interval_us;
		}
		if (c->now_us == renewal_us) {
			renew_leases(c);
			renewal_us += LEASE_US / 4;
		}
		if (c->now_us == next_extra_event_us(c))
			c->extra_events_us++;
		if (c->always_plans)
			cause_plan(c);
		do { /* a stopped task may exit at once */
			end_due_tasks(c);
			submit_due_jobs(c);
		} while (next_job_event_us(c) <= c->now_us);
		if (c->observe)
			c->observe(c);
	}
}

void cluster_run(struct cluster *c)
{
	for (uint32_t i = 0; i < c->workload->count; i++) {
		c->workload->jobs[i].start_us = NEVER;
		c->workload->jobs[i].workers = 0;
		c->workload->jobs[i].has_preempted = false;
	}
	for (uint32_t i = 0; i < WORKER_KINDS_MAX; i++)
		c->killed_us[i] = NEVER;
	c->map = kv_open(STATE_MAX);
	c->outbox = outbox_open();
	c->delivering = outbox_open();
	c->job_ids = grow_resize(NULL, c->workload->count, sizeof(*c->job_ids));
	buffer_init(&c->body, FRAME_MAX);
	buffer_init(&c->response, FRAME_MAX);
	id_map_init(&c->job_indexes, c->workload->count);
	start_director(c);
	set_groups_and_limits(c);
	add_windows(c);
	run_events(c);
	director_close(c->director);
	id_map_fini(&c->job_indexes);
	buffer_fini(&c->response);
	buffer_fini(&c->body);
	outbox_close(c->delivering);
	outbox_close(c->outbox);
	kv_close(c->map);
	free(c->job_ids);
	free(c->running.items);
}
