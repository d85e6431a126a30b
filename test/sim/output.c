/* Jobs print more than their workers' spool_max, while users follow them, read them later, or leave their
 * arrays unread. Readers stall and lose their connections. Agents, keepers, links, disks and machines fail,
 * and workers leave or are removed. output_client.h, output_model.h and unpacked.h say what must hold. */
#include "test/sim/output.h"

#include <inttypes.h>

#include "core/base/must.h"
#include "net/node/internal.h"
#include "sched/shared/state/schema_version.h"
#include "test/sim/database.h"
#include "test/sim/output_model.h"
#include "test/sim/printing.h"
#include "test/sim/retention_client.h"
#include "test/sim/unpacked.h"

#define HOSTS         6u /* the last submits the jobs, and never fails */
#define SCHEDULERS    3u
#define FIRST_WORKER  2u /* the last scheduler runs jobs too */
#define WORKERS       3u
#define USER_UID      1000u
#define ROUNDS        6u
#define KIB           UINT64_C(1024)
#define SPOOL_MAX     (1024 * KIB)
#define HUGE_SIZE     (8192 * KIB) /* three quarters exceed the smallest window, and its slack */
#define SHORT_TERM_S  100u
#define SHORT_HOLD_S  20u
#define BUSY_TICK_US  (SECOND_US / 50)
#define IDLE_TICK_US  (SECOND_US / 5)
#define WAIT_US       (400 * SECOND_US)
#define JOBS_IN_ROUND 8u

enum event_seen {
	SEEN_HELD_WRITER = READ_UNEXPLAINED,
	SEEN_RELEASE,
	SEEN_EVICTED_ELEMENT,
	SEEN_COPY_READ,
	SEEN_CACHE_COPY_READ,
	SEEN_DIRECTORY,
	SEEN_COUNT
};

static const char *const event_texts[SEEN_COUNT] = {
	[READ_WHOLE] = "readers got every byte",
	[READ_MAX_OUTPUT] = "failed at max_output",
	[READ_FULL_DISK] = "failed because a disk was full",
	[READ_FORFEITED] = "failed after a power loss or a forced removal",
	[READ_UNREACHABLE] = "failed because the worker was unreachable",
	[READ_WORKER_GONE] = "failed because cache had gone with its worker",
	[READ_CUT_EARLIER] = "came after the output was cut",
	[READ_EVICTED_EARLIER] = "came after the output was evicted",
	[READ_SILENT] = "were silent for too long",
	[READ_NO_JOB] = "came after the job had left the history",
	[READ_NOT_STARTED] = "failed for a job that was lost before it printed",
	[SEEN_HELD_WRITER] = "readers got every byte of output that was cut behind them",
	[SEEN_RELEASE] = "arrays were read or deleted",
	[SEEN_EVICTED_ELEMENT] = "elements' output went once it was cache",
	[SEEN_COPY_READ] = "elements' output was read after its worker had gone",
	[SEEN_CACHE_COPY_READ] = "other jobs' output was read after its worker had left",
	[SEEN_DIRECTORY] = "directories that could not be packed were fetched",
};

/* Without these, ten seeds would prove little. */
static const uint32_t required_events[] = {
	READ_WHOLE,           READ_MAX_OUTPUT, READ_EVICTED_EARLIER, SEEN_HELD_WRITER,
	SEEN_EVICTED_ELEMENT, SEEN_COPY_READ,  SEEN_DIRECTORY};

static uint64_t events_seen[SEEN_COUNT];

struct run {
	struct sim *s;
	struct rng rng;
	struct output_model model;
	struct unpacked_directory directory;
	struct id jobs[JOBS_IN_ROUND];
	uint32_t job_count;
	uint32_t active_clients;
	uint32_t upgraded_count; /* of the hosts, in their order */
};

static bool one_in(struct run *r, uint64_t count)
{
	return rng_below(&r->rng, count) == 0;
}

static struct host *any_host(struct run *r, uint32_t first, uint32_t count)
{
	return &r->s->host[first + rng_below(&r->rng, count)];
}

static void narrate(const struct run *r, const char *event, const struct host *h)
{
	if (r->s->loud)
		printf("[%.3f] %u: %s\n", (double)r->s->now_us / SECOND_US, h->index, event);
}

/* --- Time --- */

static void tick(struct run *r)
{
	(void)sim_run(r->s, r->s->now_us + (r->active_clients > 0 ? BUSY_TICK_US : IDLE_TICK_US));
	output_model_check_disks(&r->model);
	unpacked_check(r->s, &r->directory);
	r->active_clients = output_clients_turn(r->s);
}

static void pass_time(struct run *r, uint64_t duration_us)
{
	for (const uint64_t end_us = r->s->now_us + duration_us;
	     r->s->now_us < end_us && !r->s->broken;)
		tick(r);
}

static void pass_up_to(struct run *r, uint64_t limit_s)
{
	pass_time(r, rng_below(&r->rng, limit_s * SECOND_US));
}

static void await(struct run *r, bool (*condition)(const struct run *r), const char *what)
{
	const uint64_t deadline_us = r->s->now_us + WAIT_US;

	do {
		if (r->s->now_us > deadline_us)
			sim_break(r->s, what, "%s", "");
		tick(r);
	} while (!r->s->broken && !condition(r));
}

static bool is_whole(const struct run *r)
{
	return check_director(r->s) && check_views_agree(r->s) == HOSTS;
}

static bool are_clients_done(const struct run *r)
{
	return r->active_clients == 0;
}

static bool have_jobs_ended(const struct run *r)
{
	struct job job;

	for (uint32_t i = 0; i < r->job_count; i++)
		if (truth_job(r->s, r->jobs[i], &job) && !job_state_is_ended(job.state))
			return false;
	return true;
}

static bool is_nobody_leaving(const struct run *r)
{
	for (uint32_t i = 0; i < HOSTS; i++)
		if (r->s->host[i].node && r->s->host[i].node->lifecycle.shutdown.leave)
			return false;
	return true;
}

/* --- Readers --- */

static void start_reader(struct run *r, struct id job, bool follows)
{
	(void)output_client_start(r->s, any_host(r, 0, HOSTS), job, follows,
				  one_in(r, 5) ? SHORT_HOLD_S : OUTPUT_HOLD_MAX_S);
}

/* Returns whether all of them got every byte. */
static bool finish_readers(struct run *r)
{
	bool are_whole = true;

	await(r, are_clients_done, "every reader ends");
	for (const struct output_client *c = r->s->output_clients; c && !r->s->broken;
	     c = c->next) {
		const enum read_outcome outcome = output_model_check_client(&r->model, c);
		const struct printer *last = printing_next(r->s, c->job, NULL);

		if (outcome != READ_UNEXPLAINED)
			events_seen[outcome]++;
		events_seen[SEEN_HELD_WRITER] += outcome == READ_WHOLE && last && last->cut_us != 0;
		are_whole &= outcome == READ_WHOLE;
	}
	output_clients_close(r->s);
	return are_whole;
}

static void disturb_readers(struct run *r)
{
	for (struct output_client *c = r->s->output_clients; c; c = c->next) {
		if (c->is_done || r->s->now_us < c->stalled_until_us)
			continue;
		if (one_in(r, 4))
			output_client_disconnect(c);
		if (one_in(r, 3))
			c->stalled_until_us = r->s->now_us + rng_below(&r->rng, 50 * SECOND_US);
	}
}

/* --- Jobs --- */

static struct id submit(struct run *r, const struct job_spec *spec)
{
	const struct id job = retention_client_submit(r->s, USER_UID, *spec);

	if (id_is_none(job))
		sim_break(r->s, "a job is accepted", "%s", "");
	must(r->job_count < JOBS_IN_ROUND);
	r->jobs[r->job_count++] = job;
	return job;
}

static uint32_t choose_run_ms(struct run *r)
{
	return (uint32_t)rng_between(&r->rng, 8, one_in(r, 3) ? 100 : 4000);
}

/* It has one or two steps, whose first attempt may fail. */
static void submit_job(struct run *r, uint64_t size, bool is_followed)
{
	AUTO_BUFFER command = BUFFER_INIT(FRAME_MAX);
	AUTO_BUFFER encoded = BUFFER_INIT(FRAME_MAX);
	struct job_step steps[] = {{.name = "first", .retries = 1}, {.name = "second"}};
	const bool is_repeated = size < HUGE_SIZE && one_in(r, 2);
	struct job_spec spec = {.on_lost = one_in(r, 4) ? ON_LOST_FAIL : ON_LOST_RESTART};

	printing_encode_command(choose_run_ms(r), is_repeated && one_in(r, 2) ? 2 : 1, size,
				&command);
	steps[0].command = steps[1].command = buffer_bytes(&command);
	must_ok(job_steps_encode(steps, is_repeated && one_in(r, 2) ? 2 : 1, &encoded));
	spec.steps = buffer_bytes(&encoded);
	if (size < HUGE_SIZE && one_in(r, 6))
		spec.max_output = size / 4;
	const struct id job = submit(r, &spec);

	if (is_followed)
		start_reader(r, job, true);
}

/* The schedulers keep unread output only once all of them know the latest level. */
static void submit_array(struct run *r)
{
	AUTO_BUFFER command = BUFFER_INIT(FRAME_MAX);
	const uint32_t count = (uint32_t)rng_between(&r->rng, 2, 5);
	const uint64_t size = (one_in(r, 5) ? 360 : 24) * KIB;
	struct job_spec spec = {.array = {.first = 1, .last = count, .step = 1}};

	printing_encode_command(choose_run_ms(r), one_in(r, 4) ? 2 : 1, size, &command);
	spec.command = buffer_bytes(&command);
	if (one_in(r, 6))
		spec.max_output = size / 3;
	const struct id job = submit(r, &spec);

	if (r->upgraded_count == HOSTS)
		(void)output_model_add_array(&r->model, job, count);
}

static void submit_unpacked(struct run *r)
{
	unpacked_submit(r->s, USER_UID, &r->directory);
	r->jobs[r->job_count++] = r->directory.job;
}

/* Returns whether every byte arrived. */
static bool read_array(struct run *r, const struct model_array *array)
{
	for (uint32_t index = 1; index <= array->element_count; index++)
		start_reader(r, job_array_element_id(array->job, index), false);
	return finish_readers(r);
}

/* Only the owner's report of a whole read, and the owner's deletion, end the need. */
static void use_array(struct run *r, struct model_array *array)
{
	const uint32_t uid = one_in(r, 4) ? ADMIN_UID : USER_UID;
	const bool deletes = uid == USER_UID && one_in(r, 3);

	if (!deletes && (!read_array(r, array) || one_in(r, 4)))
		return;
	if (uid == USER_UID && array->released_us == 0) {
		array->released_us = r->s->now_us;
		events_seen[SEEN_RELEASE]++;
	}
	if (deletes)
		(void)retention_client_delete(r->s, uid, array->job);
	else
		(void)retention_client_release_output(r->s, uid, array->job);
}

/* --- Faults. Each returns once it is over. --- */

static void restart_agent(struct run *r, struct host *h)
{
	narrate(r, "the agent restarts", h);
	output_model_note_restart(&r->model, h);
	host_kill(r->s, h);
	pass_up_to(r, 3);
	host_start(r->s, h);
}

static void restart_director(struct run *r, struct host *h)
{
	struct host *director = check_director(r->s);

	restart_agent(r, director ? director : h);
}

static void kill_keeper(struct run *r, struct host *h)
{
	narrate(r, "the keeper is killed", h);
	keeper_kill(r->s, h);
}

static void cancel_job(struct run *r, struct host *h)
{
	narrate(r, "a job is cancelled", h);
	(void)retention_client_cancel(r->s, USER_UID, r->jobs[0]);
}

static void fill_disk(struct run *r, struct host *h)
{
	narrate(r, "the disk is full", h);
	disk_full(h, true);
	pass_up_to(r, one_in(r, 4) ? 80 : 10);
	disk_full(h, false);
}

static void end_outage(struct run *r, const struct host *h)
{
	await(r, is_whole, "the cluster recovers");
	output_model_note_outage(&r->model, h);
	for (struct output_client *c = r->s->output_clients; c; c = c->next)
		c->was_cut_off |= c->host == h;
}

static void cut_power(struct run *r, struct host *h)
{
	narrate(r, "the power fails", h);
	output_model_check_disks(&r->model);
	output_model_note_power_loss(&r->model, h);
	host_power(r->s, h);
	pass_up_to(r, 30);
	host_start(r->s, h);
	end_outage(r, h);
}

static void isolate(struct run *r, struct host *h)
{
	narrate(r, "the links are cut", h);
	for (uint32_t other = 1; other <= HOSTS; other++) {
		wire_cut(r->s, h->index, other, other != h->index);
		wire_cut(r->s, other, h->index, other != h->index);
	}
	pass_up_to(r, 50);
	chaos_mend(r->s);
	end_outage(r, h);
}

static void replace_machine(struct run *r, struct host *h)
{
	uint8_t seed[32];

	narrate(r, "the machine is replaced", h);
	rng_fill(&r->rng, seed, sizeof(seed));
	host_renew(r->s, h, seed);
	snprintf(h->config.name, sizeof(h->config.name), "h%u-%" PRIu64, h->index, r->s->now_us);
	h->away_until_us = 0;
	host_start(r->s, h);
}

/* sim --leaves covers the schedulers. */
static struct host *plain_worker(struct run *r, struct host *h)
{
	return h->index > SCHEDULERS ? h : any_host(r, SCHEDULERS, WORKERS - 1);
}

/* Returns output on the worker that a leave should copy as cache, or NULL. */
static const struct printer *print_unread_cache(struct run *r, const struct host *h)
{
	AUTO_BUFFER command = BUFFER_INIT(FRAME_MAX);
	AUTO_BUFFER constraints = BUFFER_INIT(FRAME_MAX);
	char constraint[sizeof("node=") + ID_TEXT_LEN];

	printing_encode_command(8, 1, 24 * KIB, &command);
	snprintf(constraint, sizeof(constraint), "node=%s", id_text(h->identity.id).s);
	must_ok(string_array_encode((const char *[]){constraint}, 1, &constraints));
	const struct id job = retention_client_submit(
		r->s, USER_UID,
		(struct job_spec){.command = buffer_bytes(&command),
				  .constraints = buffer_bytes(&constraints)});

	pass_time(r, SECOND_US / 2);
	const struct printer *p = printing_next(r->s, job, NULL);

	if (p && p->is_final)
		return p;
	(void)retention_client_cancel(r->s, USER_UID, job); /* the worker is busy */
	return NULL;
}

static void check_cache_copy(struct run *r, const struct printer *p)
{
	if (p->deleted_us != 0)
		return;
	const struct output_client *c = output_client_start(
		r->s, &r->s->host[HOSTS - 1], p->attempt.job, false, OUTPUT_HOLD_MAX_S);

	for (const uint64_t deadline_us = r->s->now_us + WAIT_US;
	     !c->is_done && !r->s->broken && r->s->now_us < deadline_us;)
		tick(r);
	if (output_model_check_client(&r->model, c) == READ_WORKER_GONE)
		sim_break(r->s, "with room, a leave copies unread output", "job %s: %s",
			  id_text(c->job).s, c->reason);
	events_seen[SEEN_CACHE_COPY_READ] +=
		!c->has_failed && p->printed[STREAM_OUT] > OUTPUT_TAIL_MAX;
}

static void let_leave(struct run *r, struct host *h)
{
	h = plain_worker(r, h);
	const bool keeps_cache = r->upgraded_count == HOSTS && r->model.term_us == 0;
	const struct printer *cache = keeps_cache ? print_unread_cache(r, h) : NULL;

	narrate(r, "the node is told to leave", h);
	leave(r->s, h);
	await(r, is_nobody_leaving, "a leave ends");
	const bool has_left = h->away_until_us == UINT64_MAX;

	if (has_left)
		replace_machine(r, h);
	await(r, is_whole, "the cluster recovers");
	if (has_left && cache)
		check_cache_copy(r, cache);
}

static void crash_and_remove(struct run *r, struct host *h)
{
	const bool is_forced = one_in(r, 4);

	h = plain_worker(r, h);
	narrate(r, "the node crashes", h);
	keeper_kill(r->s, h);
	host_kill(r->s, h);
	pass_time(r, 40 * SECOND_US);
	if (retention_client_administer(r->s, h, "remove", is_forced)) {
		if (is_forced)
			output_model_note_forced_removal(&r->model, h);
		if (is_forced && r->directory.worker == h)
			r->directory = (struct unpacked_directory){0};
		replace_machine(r, h);
	} else {
		host_start(r->s, h);
	}
	end_outage(r, h);
}

static void upgrade_next_host(struct run *r)
{
	struct host *h = &r->s->host[r->upgraded_count++];

	h->level = 0;
	restart_agent(r, h);
	await(r, is_whole, "the cluster recovers");
}

static void inject_fault(struct run *r)
{
	static void (*const faults[])(struct run *, struct host *) = {
		restart_agent, restart_agent, restart_director, kill_keeper, cancel_job,
		fill_disk,     cut_power,     isolate,          let_leave,   crash_and_remove};
	const struct printer *latest = r->s->printers;
	struct host *h = latest && one_in(r, 2) ? latest->host : any_host(r, FIRST_WORKER, WORKERS);

	if (r->upgraded_count < HOSTS - 1 && one_in(r, 2))
		upgrade_next_host(r);
	else
		faults[rng_below(&r->rng, sizeof(faults) / sizeof(faults[0]))](r, h);
}

/* --- Histories --- */

static void run_round(struct run *r, uint32_t round)
{
	r->job_count = 0;
	submit_job(r, round % 3 == 1 ? HUGE_SIZE : 800 * KIB, true);
	submit_job(r, 400 * KIB, one_in(r, 2));
	submit_array(r);
	if (r->upgraded_count == HOSTS && r->model.term_us == 0 && one_in(r, 3))
		submit_unpacked(r);
	for (uint64_t i = rng_between(&r->rng, 1, 3); i > 0 && !r->s->broken; i--) {
		pass_up_to(r, 2);
		start_reader(r, r->jobs[rng_below(&r->rng, 2)], one_in(r, 2));
		pass_time(r, rng_below(&r->rng, SECOND_US / 4));
		disturb_readers(r);
		/* Its output displaces what the stalled readers have yet to get. */
		submit_job(r, 1200 * KIB, false);
		if (!one_in(r, 4))
			inject_fault(r);
	}
	await(r, is_whole, "the cluster recovers");
	await(r, have_jobs_ended, "every job ends");
	start_reader(r, r->jobs[rng_below(&r->rng, 2)], false);
	(void)finish_readers(r);
	events_seen[SEEN_DIRECTORY] += r->directory.worker != NULL;
	unpacked_fetch(r->s, USER_UID, &r->directory);
	if (r->model.array_count > 0 && !r->s->broken && one_in(r, 2))
		use_array(r, &r->model.arrays[rng_below(&r->rng, r->model.array_count)]);
}

static void finish_upgrade(struct run *r)
{
	while (r->upgraded_count < HOSTS - 1 && !r->s->broken)
		upgrade_next_host(r);
	pass_time(r, 15 * SECOND_US);
	r->upgraded_count = HOSTS;
}

/* Of three seeds, one has a short history, one a short output_keep_s, and one begins with an upgrade. */
static void start_cluster(struct run *r)
{
	struct sim *s = r->s;

	r->upgraded_count = s->seed % 3 == 0 ? 0 : HOSTS;
	r->model = (struct output_model){
		.s = s, .term_us = s->seed % 3 == 2 ? SHORT_TERM_S * SECOND_US : 0};
	for (uint32_t i = 0; i < HOSTS; i++) {
		struct host *h = &s->host[i];

		h->config.spool_max = SPOOL_MAX;
		if (r->model.term_us > 0)
			h->config.output_keep_s = SHORT_TERM_S;
		if (s->seed % 3 == 1)
			h->config.history_jobs = h->config.history_failed_jobs = JOBS_IN_ROUND;
		if (r->upgraded_count == 0 && i < HOSTS - 1)
			h->level = SCHEMA_OLDEST;
		host_start(s, h);
	}
	await(r, is_whole, "the cluster forms");
	retention_client_open(s, ARCHIVES_SMALL);
	pass_time(r, 5 * SECOND_US);
	for (uint32_t i = 0; i < HOSTS; i++)
		if (i < FIRST_WORKER || i >= FIRST_WORKER + WORKERS)
			(void)retention_client_administer(s, &s->host[i], "disable", false);
}

static bool run_seed(uint64_t seed, const char *store, bool loud)
{
	struct run r = {.s = sim_open(seed, HOSTS, SCHEDULERS)};
	struct sim *s = r.s;

	s->loud = loud;
	s->checks_retention = true;
	if (store && !sim_database_open(s, store))
		sim_break(s, "the store is known", "%s", store);
	rng_init(&r.rng, ~seed);
	start_cluster(&r);
	for (uint32_t round = 0; round < ROUNDS && !s->broken; round++) {
		if (round == ROUNDS / 2 && r.upgraded_count < HOSTS)
			finish_upgrade(&r);
		run_round(&r, round);
	}
	for (uint32_t i = 0; i < r.model.array_count && !s->broken; i++)
		(void)read_array(&r, &r.model.arrays[i]);
	retention_client_close();
	events_seen[SEEN_EVICTED_ELEMENT] += r.model.evicted_count;
	events_seen[SEEN_COPY_READ] += r.model.copy_read_count;

	const bool passed = !s->broken;

	printf("seed %" PRIu64 ": at %.0f s: %s %s\n", seed, (double)s->now_us / SECOND_US,
	       passed ? "every reader got every byte, or failed with cause" : s->broken,
	       s->broken_text);
	sim_close(s);
	return passed;
}

bool output_run(uint64_t first_seed, uint64_t seed_count, const char *store, bool loud)
{
	uint64_t failed = 0;
	bool lacks_events = false;

	for (uint64_t i = 0; i < seed_count; i++)
		failed += !run_seed(first_seed + i, store, loud);
	for (uint32_t i = 0; i < SEEN_COUNT && seed_count > 1; i++)
		printf("%8" PRIu64 " %s\n", events_seen[i], event_texts[i]);
	for (size_t i = 0; i < sizeof(required_events) / sizeof(required_events[0]); i++)
		lacks_events |= events_seen[required_events[i]] == 0 && seed_count >= 10;
	printf("sim: %" PRIu64 " passed, %" PRIu64 " failed%s\n", seed_count - failed, failed,
	       lacks_events ? ", but some events never occurred" : "");
	return failed == 0 && !lacks_events;
}
